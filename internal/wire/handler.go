package wire

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"
	"time"
	"unsafe"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Handler handles requests. It gets the requests of one connection one after the other,
// in the order in which the client sent them, and the requests of different connections
// concurrently. The context ends when the server shuts down or the connection is closed.
type Handler interface {
	Handle(ctx context.Context, req *Request) Reply
}

// A HandlerFunc is a function that is a Handler.
type HandlerFunc func(ctx context.Context, req *Request) Reply

// Handle calls f.
func (f HandlerFunc) Handle(ctx context.Context, req *Request) Reply { return f(ctx, req) }

// A Request is a decoded request of a client.
//
// It is valid until the outermost Handler returns, or until Reply.Later returns if that is set, because the connection reuses its memory.
// The byte slices in Body and Batches alias the read buffer; see TakeBuffer and OverwriteRequests. Strings may be
// kept.
type Request struct {
	Conn     *Conn        // never nil
	Client   string       // the client id; "" if it was null
	Software string       // the name and the version of the client library (KIP-511); "" if it is old
	Body     kmsg.Request // with its version set

	// Batches has an entry for each partition of a Produce request, in the order of Body.
	// It is empty for other APIs.
	Batches []Batch

	Mode Mode

	// Access is nil unless ACLs restrict the client.
	Access Access

	// Arrived is when the request arrived, even if it then waited for an earlier
	// request that a handler delayed with Conn.Wait.
	Arrived time.Time

	// Estimated means that the request may have arrived after Arrived, because too many others were waiting.
	Estimated bool

	// Unreplicated marks a Produce request whose broker crashes before a follower has its batches. The broker does not store a
	// batch whose partition has a follower. With acks=1 it acknowledges the batch all the same.
	Unreplicated bool

	// Frame is a pipelined request as it was sent, without its length. It is nil if a handler has changed the Body.
	Frame []byte

	checked         recordbatch.Batch // the result of CheckBatch
	produceResponse *produceResponse  // memory for NewProduceResponse; nil to allocate it
}

// A Mode is how a request has to be handled.
type Mode uint8

const (
	// Ordinary requests are handled one after the other.
	Ordinary Mode = iota
	// Pipelined marks a request that does not wait for the earlier requests of its connection. No fault rule
	// applies to it. Its Reply may have Later.
	Pipelined
	// Internal marks a request that this process makes itself, for example to read the log
	// for the verdict. No fault applies to it, and the journal does not record it.
	Internal
	// Dropped marks a Produce request that no broker handles, because a fault rule drops all requests
	// of the connection; see Conn.DroppedBy. The journal records it and does not pass it on.
	Dropped
	// Unread marks a dropped Produce request that had arrived when the connection was closed. It does
	// not count as an attempt, because no broker has read it.
	Unread
)

// IsDropped reports whether no broker handles the request.
func (m Mode) IsDropped() bool { return m == Dropped || m == Unread }

// Node returns the id of the broker that the client sent the request to. It is 0 for a request of
// this process, which any broker serves.
func (r *Request) Node() int32 { return r.Conn.Node }

// A Batch is the part of a Produce request for one partition.
type Batch struct {
	Topic     string // "" if the request has an unknown topic ID
	Partition int32
	Raw       []byte // the records field as it was sent

	// Header is the header of the first record batch in Raw. It has not been validated. It is
	// valid only if Err is nil. A handler that changes Raw has to change it as well.
	Header kmsg.RecordBatch
	Err    error // why Raw does not begin with a batch header

	// Attempt counts how often the client has sent this batch, beginning with 1. The journal
	// sets it; it is 0 without a journal.
	Attempt int
	// WasAcknowledged means that the batch has no producer id, and the client has got a success for the last attempt with the same
	// bytes. So the program has written equal records again. The journal sets it.
	WasAcknowledged bool
	// WasStored means that the batch has a producer id, and the broker has stored an earlier attempt. The journal sets it.
	WasStored bool
	// RepeatsRecords means that the client has sent one of the records before, without an acknowledgement.
	// The fault injector sets it, and only if a rule needs it.
	RepeatsRecords bool
}

// Clone returns a copy of a Produce request that stays valid. It has no Body.
func (r *Request) Clone() *Request {
	c := &Request{Conn: r.Conn, Client: r.Client, Arrived: r.Arrived, Batches: slices.Clone(r.Batches)}
	for i := range c.Batches {
		b := &c.Batches[i]
		b.Raw, b.Header.Records = bytes.Clone(b.Raw), nil
	}
	return c
}

// CheckBatch validates the records that a Produce request has for one partition, see
// recordbatch.Batch.Validate. The result is valid until the next call, or until the
// outermost Handler returns.
func (r *Request) CheckBatch(raw []byte, o recordbatch.Options) (*recordbatch.Batch, *recordbatch.Error) {
	var header *kmsg.RecordBatch
	if r.startsOnlyBatch(raw) && len(raw) == len(r.Batches[0].Raw) && r.Batches[0].Err == nil {
		header = &r.Batches[0].Header
	}
	return &r.checked, r.checked.Validate(raw, header, o)
}

// TakeBuffer transfers ownership of the read buffer to the caller, so that it can keep raw,
// the only batch of a Produce request, without a copy. It returns false if the caller has to
// copy, because raw is small or not in the buffer, or because the buffer is much larger.
func (r *Request) TakeBuffer(raw []byte) bool {
	if r == nil || len(raw) < minDetachedSize || !r.startsOnlyBatch(raw) {
		return false
	}
	return r.Conn.in.detachFrame(len(raw))
}

// startsOnlyBatch reports whether raw begins where the only batch of the request begins.
func (r *Request) startsOnlyBatch(raw []byte) bool {
	return len(r.Batches) == 1 && len(raw) > 0 && unsafe.SliceData(raw) == unsafe.SliceData(r.Batches[0].Raw)
}

// A Reply is the result of a request.
type Reply struct {
	// Result is the response of the broker, which says what really happened. It is nil if a
	// fault rule kept the request from the broker. With acks=0 it is set, although the client
	// gets no response.
	Result kmsg.Response

	// Later is set if the reply to a pipelined request comes later. It returns the other fields, and is called when
	// Conn.FinishNext is called for the request.
	Later func() Reply

	// FindResult is set if it is unknown whether a real cluster has stored the batches of a request. It returns the Result, which
	// may take long. The argument is a Clone of the request.
	FindResult func(*Request) kmsg.Response

	// Response is what the client gets, nil for nothing. A fault rule can make it differ from
	// Result.
	Response kmsg.Response

	// Action is what happens to the response and to the connection.
	Action Action

	// Fired lists the fault rules that applied to the request, in this order.
	Fired []Firing

	// Mute is called after the response has been written. The connection reads its next request
	// when Mute returns. It may be nil.
	Mute func()

	// Reason and Detail are logged if Action is Disconnect. Detail may be empty.
	Reason CloseReason
	Detail string
}

// Then calls f with the reply and returns its result. If the reply comes later, so does the call.
func (r Reply) Then(f func(Reply) Reply) Reply {
	if r.Later == nil {
		return f(r)
	}
	return Reply{Later: func() Reply { return f(r.Later()) }}
}

// UnknownResult is the error code in the Result of a Produce request if it is unknown whether the batch is stored.
const UnknownResult = math.MinInt16

// A Firing is one application of a fault rule.
type Firing struct {
	Rule       string           // the rule in its canonical form
	Name       string           // the rule's name, "" if it has none
	After      bool             // it fired after the request was handled
	Partitions []TopicPartition // the partitions it applied to, nil for the whole request
}

// A TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns topic-partition, as in Kafka's tools.
func (tp TopicPartition) String() string { return fmt.Sprintf("%s-%d", tp.Topic, tp.Partition) }

// An Action is what happens to a response and to its connection.
type Action uint8

const (
	// Respond sends Reply.Response to the client.
	Respond Action = iota
	// NoResponse sends nothing, as for a Produce request with acks=0.
	NoResponse
	// DropResponses drops this and all later responses of the connection. The connection stays
	// open, and later requests are still handled.
	DropResponses
	// DropAll also drops all later requests. The connection stays open.
	DropAll
	// Disconnect closes the connection after Reply.Response, which is mostly nil.
	Disconnect
)

// HasOnlyRetries reports whether the request is a Produce in which no batch arrives for the first time.
func (r *Request) HasOnlyRetries() bool {
	return r.Body.Key() == int16(kmsg.Produce) && !slices.ContainsFunc(r.Batches, func(b Batch) bool { return b.Attempt == 1 })
}
