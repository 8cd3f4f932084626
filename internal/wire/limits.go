package wire

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
)

// Limits are the limits that a user can change. They have to be set before the first
// connection.
type Limits struct {
	// MaxConnections is the most connections that are open at a time. Further ones are
	// closed at once.
	MaxConnections int
	// IdleTimeout is how long a connection may be idle; 0 for no limit.
	IdleTimeout time.Duration
	// MaxRequest is the largest request in bytes (socket.request.max.bytes). A larger one closes its connection. It can only
	// lower MaxFrame and MaxSmallFrame.
	MaxRequest int
}

// Default limits.
const (
	DefaultMaxConnections = 10_000           // Kafka has no limit (max.connections)
	DefaultIdleTimeout    = 10 * time.Minute // as in Kafka (connections.max.idle.ms)
)

// DefaultLimits returns the limits of a new Server.
func DefaultLimits() Limits {
	return Limits{MaxConnections: DefaultMaxConnections, IdleTimeout: DefaultIdleTimeout, MaxRequest: MaxFrame}
}

// Sizes of requests.
const (
	// MaxFrame is the largest Produce request in bytes, 100 MiB as in Kafka
	// (socket.request.max.bytes).
	MaxFrame = 100 << 20
	// MaxSmallFrame is the largest other request in bytes, 1 MiB. It also bounds what a
	// false array length costs: the decoder allocates dozens of bytes for every byte of
	// the frame.
	MaxSmallFrame = 1 << 20
	// MaxTopics and MaxPartitions are the most entries of one Produce request.
	MaxTopics     = 10_000
	MaxPartitions = 100_000
	// MaxTopicName is the longest topic name in a Produce request in bytes. A topic can
	// have 249, but the journal also records rejected batches by name.
	MaxTopicName = 1000
	// MaxClientID is the most bytes of a client id that handlers see. Longer ones are cut
	// off.
	MaxClientID = 256
	// MaxTags is the most tagged fields of one Produce request. No served version defines
	// any, and each takes forty times its bytes when it is decoded.
	MaxTags = 10_000
)

// MaxResponse is the largest response of a real cluster in bytes, without the records of a Fetch response. A Metadata
// response with 700,000 partitions has that size. The decoder allocates dozens of bytes for some of these bytes.
const MaxResponse = 32 << 20

// Time limits.
const (
	// ReadTimeout is how long a request may take from its first to its last byte. A large
	// request has one more second for each MinReadRate bytes of the buffer allocated so
	// far. So MaxFrame may take 27 minutes, and a client that sends one byte a second is
	// disconnected after 31 seconds.
	ReadTimeout = 30 * time.Second
	// MinReadRate is in bytes per second.
	MinReadRate = 64 << 10
	// WriteTimeout is how long a client may take to read about the next MiB of its responses.
	WriteTimeout = 30 * time.Second
	// StallTimeout is how long a client may hold shared memory without progress once that
	// memory is exhausted: because it has not sent the rest of a large request, or has not
	// read a large response.
	StallTimeout = 250 * time.Millisecond
	// keepBufferTime is how long an idle connection keeps its buffers.
	keepBufferTime = time.Second
	// shutdownGrace is how long Shutdown waits for handlers after it has closed their
	// connections.
	shutdownGrace = 100 * time.Millisecond
)

// Memory and processor time that all connections share.
const (
	// MaxRequestMemory is the most bytes that large requests take while they are read and
	// handled, 256 MiB. The first 64 KiB of each request are not counted.
	MaxRequestMemory = 256 << 20
	// MaxResponseMemory is the most bytes that large responses take until they are read,
	// 256 MiB. The first 64 KiB of each connection are not counted.
	MaxResponseMemory = 256 << 20
	// MaxExpensiveRequests is how many expensive requests are handled at a time, such as a
	// Metadata for all topics or a Produce to thousands of partitions. Others wait, so that
	// cheap requests are still handled.
	MaxExpensiveRequests = 2
	// ConnectionOverhead is the most bytes that a connection takes besides: read buffer,
	// the first 64 KiB of a request and of its responses, and a small decoded request.
	ConnectionOverhead = 512 << 10
)

// MaxMemory returns the most bytes that requests and responses take, without
// ConnectionOverhead for each connection. Responses count twice, because they may keep as
// much memory of a log that was trimmed since.
func MaxMemory() int64 {
	return MaxRequestMemory + queueMemory + 2*MaxResponseMemory + recordbatch.MaxDecompressMemory()
}
