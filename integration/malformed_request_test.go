package integration

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// A malformedRequest is a request that the broker must survive. Its limit is a row of a table in docs/apis.md#limits.
type malformedRequest struct {
	name       string
	bytes      []byte
	pause      time.Duration // after each byte; 0 sends all at once
	neverReads bool          // the client reads no response
	result     string        // "closed: REASON" or "error: CODE"
	limit      string        // the limit that the request exceeds, if any
}

func closedWith(r wire.CloseReason) string { return "closed: " + r.String() }

func errorResponse(err *kerr.Error) string { return "error: " + err.Message }

func malformedRequests() []malformedRequest {
	length := func(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
	metadata := request(kmsg.NewPtrMetadataRequest(), 9)
	return []malformedRequest{
		{name: "a length of -1", bytes: length(1<<32 - 1), result: closedWith(wire.ReasonFrameTooSmall)},
		{name: "four bytes of nonsense as a frame", bytes: append(length(4), 0xde, 0xad, 0xbe, 0xef), result: closedWith(wire.ReasonFrameTooSmall)},
		{name: "an ApiVersions request whose client id exceeds the frame", bytes: append(length(10), 0, 18, 0, 3, 0, 0, 0, 1, 0x7f, 0xff), result: closedWith(wire.ReasonBadHeader)},
		{name: "an HTTP request", bytes: []byte("GET / HTTP/1.1\r\n\r\n"), result: closedWith(wire.ReasonFrameTooLarge), limit: "a Produce: 100 MiB"},
		{name: "a TLS handshake", bytes: []byte{0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3}, result: closedWith(wire.ReasonUnexpectedTLS)},
		{name: "a Metadata that announces 2 MiB", bytes: append(length(2<<20), 0, 3), result: closedWith(wire.ReasonFrameTooLarge), limit: "any other request: 1 MiB"},
		{name: "an API that is not served", bytes: append(length(10), 0x7f, 0xff, 0, 0, 0, 0, 0, 1, 0, 0), result: closedWith(wire.ReasonUnknownAPI)},
		{name: "a version of Produce that is not served", bytes: append(length(10), 0, 0, 0, 99, 0, 0, 0, 1, 0, 0), result: closedWith(wire.ReasonUnknownVersion)},
		{name: "a version of ApiVersions that is not served", bytes: append(length(10), 0, 18, 0, 99, 0, 0, 0, 1, 0, 0), result: errorResponse(kerr.UnsupportedVersion)},
		{name: "a Metadata that ends too early", bytes: truncated(metadata), result: closedWith(wire.ReasonBadBody)},
		{name: "a Metadata that announces 2147483647 topics", bytes: tooManyTopicsAnnounced(), result: closedWith(wire.ReasonBadBody)},
		{name: "a Produce for 100,001 partitions", bytes: produceRequest("orders", make([][]byte, wire.MaxPartitions+1)...), result: closedWith(wire.ReasonBadBody), limit: "partitions of a Produce: 100,000"},
		{name: "a Produce for 10,001 topics", bytes: manyTopics(wire.MaxTopics + 1), result: closedWith(wire.ReasonBadBody), limit: "topics of a Produce: 10,000"},
		{name: "a Produce for a topic whose name has 1001 bytes", bytes: produceRequest(strings.Repeat("t", wire.MaxTopicName+1), oneRecordBatch()), result: closedWith(wire.ReasonBadBody), limit: "a topic's name in a Produce: 1000 bytes"},
		{name: "a topic whose name has 250 bytes", bytes: createTopicsRequest(strings.Repeat("t", 250), 1), result: errorResponse(kerr.InvalidTopicException), limit: "a topic's name: 249 bytes"},
		{name: "a topic of 10,001 partitions", bytes: createTopicsRequest("wide", 10_001), result: errorResponse(kerr.PolicyViolation), limit: "partitions of a topic: 10,000"},

		{name: "a batch with a negative number of records", bytes: produceRequest("orders", oneRecordBatch(func(b *kmsg.RecordBatch) { b.NumRecords = -2 })), result: errorResponse(kerr.InvalidRecord)},
		{name: "a batch that announces 2147483647 records", bytes: produceRequest("orders", oneRecordBatch(func(b *kmsg.RecordBatch) { b.NumRecords = math.MaxInt32 })), result: errorResponse(kerr.InvalidRecord)},
		{name: "a batch whose length exceeds the request", bytes: produceRequest("orders", fixture.Patch(oneRecordBatch(), 8, 0x7f, 0xff, 0xff, 0xff)), result: errorResponse(kerr.InvalidRecord)},
		{name: "a batch of magic 0", bytes: produceRequest("orders", oneRecordBatch(func(b *kmsg.RecordBatch) { b.Magic = 0 })), result: errorResponse(kerr.InvalidRecord)},
		{name: "a batch with a wrong checksum", bytes: produceRequest("orders", corruptBatch()), result: errorResponse(kerr.CorruptMessage)},
		{name: "a null record set", bytes: produceRequest("orders", nil), result: errorResponse(kerr.InvalidRecord)},
		{name: "a gzip batch of 300 kB that decompresses to 300 MB", bytes: produceRequest("orders", gzipBomb()), result: errorResponse(kerr.InvalidRecord), limit: "a batch decompressed: 64 MiB"},
		{name: "a batch of 2 MB", bytes: produceRequest("orders", fixture.NewRawBatch(1, make([]byte, 2<<20))), result: errorResponse(kerr.MessageTooLarge), limit: "max.message.bytes of the topic"},

		{name: "a length and nothing else", bytes: length(100), result: closedWith(wire.ReasonSlowRequest), limit: "a complete request: 30 s, and 1 s for each 64 KiB"},
		{name: "a request with one byte every two seconds", bytes: metadata, pause: 2 * time.Second, result: closedWith(wire.ReasonSlowRequest), limit: "a complete request: 30 s, and 1 s for each 64 KiB"},
		{name: "a client that does not read its responses", bytes: bytes.Repeat(metadata, 3), neverReads: true, result: closedWith(wire.ReasonSlowReader), limit: "reading the next MiB of responses: 30 s"},
		{name: "a client that sends nothing", result: closedWith(wire.ReasonIdle), limit: "--idle-timeout: 10 minutes"},
	}
}

// TestMalformedRequest sends each one in virtual time, and checks the result. Other clients
// are served before and after that.
func TestMalformedRequest(t *testing.T) {
	for _, tt := range malformedRequests() {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { tt.test(t) })
		})
	}
}

func (tt malformedRequest) test(t *testing.T) {
	core, logs := observer.New(zapcore.DebugLevel)
	b, err := kafkatest.Run(kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.Log(zap.New(core)))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	other, malformed := connect(t, b), connect(t, b)
	defer other.Close()
	var sending sync.WaitGroup
	defer sending.Wait()
	defer malformed.Close()
	sending.Go(func() { writeSlowly(malformed, tt.bytes, tt.pause) })
	synctest.Wait()
	checkServes(t, other)
	result := ""
	if !tt.neverReads {
		result = readResult(malformed)
	}
	if result == "" {
		result = closeReason(logs)
	}
	if result != tt.result {
		t.Errorf("%s; want %s", result, tt.result)
	}
	last := connect(t, b)
	defer last.Close()
	checkServes(t, last)
}

func writeSlowly(conn net.Conn, raw []byte, pause time.Duration) {
	if pause == 0 {
		conn.Write(raw) // the broker may close before it has read all
		return
	}
	for i := range raw {
		if _, err := conn.Write(raw[i : i+1]); err != nil {
			return
		}
		<-time.After(pause)
	}
}

// readResult returns the error code of the response, or "" if the connection is closed. It
// decodes only the responses to malformedRequests, which have no tagged fields.
func readResult(conn net.Conn) string {
	frame, err := readFrame(conn)
	if err != nil {
		return ""
	}
	for _, resp := range []kmsg.Response{kmsg.NewPtrProduceResponse(), kmsg.NewPtrCreateTopicsResponse(), kmsg.NewPtrApiVersionsResponse()} {
		resp.SetVersion(map[int16]int16{0: produceVersion, 19: createTopicsVersion, 18: 0}[resp.Key()])
		if resp.ReadFrom(frame[4:]) == nil && bytes.Equal(resp.AppendTo(nil), frame[4:]) {
			return errorResponse(kerr.TypedErrorForCode(errorCode(resp)))
		}
	}
	return fmt.Sprintf("response %x", frame)
}

func errorCode(resp kmsg.Response) int16 {
	switch r := resp.(type) {
	case *kmsg.ProduceResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.CreateTopicsResponse:
		return r.Topics[0].ErrorCode
	}
	return resp.(*kmsg.ApiVersionsResponse).ErrorCode
}

// closeReason waits until the broker logs that it closed a connection, and returns the reason.
func closeReason(logs *observer.ObservedLogs) string {
	for range 1000 { // of virtual seconds
		if all := logs.FilterMessage("connection closed").All(); len(all) > 0 {
			return fmt.Sprint("closed: ", all[0].ContextMap()["reason"])
		}
		<-time.After(time.Second)
	}
	return "no response, and the connection stays open"
}

// truncated removes the last byte of a request, and corrects its length.
func truncated(frame []byte) []byte {
	frame = slices.Clone(frame[:len(frame)-1])
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// tooManyTopicsAnnounced returns a Metadata request that announces more topics than it has bytes.
func tooManyTopicsAnnounced() []byte {
	frame := request(kmsg.NewPtrMetadataRequest(), 1)
	binary.BigEndian.PutUint32(frame[len(frame)-4:], 1<<31-1)
	return frame
}

func manyTopics(n int) []byte {
	req := kmsg.NewPtrProduceRequest()
	req.Topics = make([]kmsg.ProduceRequestTopic, n)
	return request(req, produceVersion)
}

func createTopicsRequest(name string, partitions int32) []byte {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, partitions, 1
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, t)
	return request(req, createTopicsVersion)
}

// corruptBatch returns a batch with a wrong checksum.
func corruptBatch() []byte {
	raw := oneRecordBatch()
	raw[len(raw)-1] ^= 1
	return raw
}

// gzipBomb returns a batch of 300 kB that decompresses to 300 MB.
func gzipBomb() []byte {
	return fixture.NewRawBatch(1, make([]byte, 300<<20), fixture.WithCodec(fixture.Gzip))
}

// TestMalformedRequestPage compares the table in docs/apis.md#limits with malformedRequests.
func TestMalformedRequestPage(t *testing.T) {
	want := "| limit | if it is exceeded |\n|---|---|\n"
	for _, tt := range malformedRequests() {
		if row := fmt.Sprintf("| %s | %s |\n", tt.limit, tt.result); tt.limit != "" && !strings.Contains(want, row) {
			want += row
		}
	}
	if err := fixture.CheckGenerated("../docs/apis.md", "malformed requests", want, *savedtext.Update); err != nil {
		t.Error(err)
	}
}

// checkServes sends a request and fails the test if no response comes.
func checkServes(t *testing.T, conn net.Conn) {
	t.Helper()
	if _, err := conn.Write(request(kmsg.NewPtrApiVersionsRequest(), 0)); err != nil {
		t.Fatalf("another client is not served: %v", err)
	}
	if _, err := readFrame(conn); err != nil {
		t.Fatalf("another client is not served: %v", err)
	}
}
