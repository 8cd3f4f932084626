package wire

import (
	"bytes"
	"context"
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func BenchmarkDecodeProduce(b *testing.B) {
	for name, records := range map[string][]byte{"100 x 1 kB": fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0)), "1 x 100 B": fixture.NewBatch(fixture.SizedRecords(1, 100))} {
		b.Run(name, func(b *testing.B) {
			req := kmsg.NewPtrProduceRequest()
			req.Topics = produceOf("orders", records)
			frame := frameOf(req, 9, 1)[lengthBytes:]
			b.SetBytes(int64(len(frame)))
			b.ReportAllocs()
			var d decoder
			for b.Loop() {
				if _, _, f := d.decode(frame, reserveAll); f != nil {
					b.Fatal(f.err)
				}
				d.reset()
			}
		})
	}
}

func BenchmarkEncodeProduceResponse(b *testing.B) {
	resp := ErrorResponse(produceTwo(), 0, "")
	c := &Conn{}
	b.ReportAllocs()
	for b.Loop() {
		c.out.buf = c.out.buf[:0]
		c.respond(header{correlation: 1}, resp)
	}
}

// BenchmarkServeProduce measures everything that this package does for a Produce request,
// without a socket: it reads and decodes the frame, calls the handler, and encodes the
// response.
func BenchmarkServeProduce(b *testing.B) {
	for name, records := range map[string][]byte{"100 x 1 kB": fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0)), "1 x 100 B": fixture.NewBatch(fixture.SizedRecords(1, 100))} {
		b.Run(name, func(b *testing.B) {
			req := kmsg.NewPtrProduceRequest()
			req.Topics = produceOf("orders", records)
			frame := frameOf(req, 9, 1)
			const requests = 100
			var sent []byte
			for range requests {
				sent = append(sent, frame...)
			}
			reply := replyWith(ErrorResponse(req, 0, ""))
			handler := func(context.Context, *Request) Reply { return reply }
			b.SetBytes(int64(len(sent)))
			b.ReportAllocs()
			for b.Loop() {
				serveBytes(handler, nil, sent)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/requests, "ns/request")
		})
	}
}

// BenchmarkServeFetch measures the same for Fetch requests whose records are not copied.
func BenchmarkServeFetch(b *testing.B) {
	const requests = 100
	sent := bytes.Repeat(frameOf(kmsg.NewPtrFetchRequest(), 12, 1), requests)
	chunk := make([]byte, 100_000)
	for _, partitions := range []int{1, 100} {
		b.Run(fmt.Sprintf("%d partitions", partitions), func(b *testing.B) {
			handler := func(_ context.Context, req *Request) Reply {
				resp := req.Body.ResponseKind().(*kmsg.FetchResponse)
				topic := kmsg.FetchResponseTopic{Topic: "orders", Partitions: make([]kmsg.FetchResponseTopicPartition, partitions)}
				for i := range topic.Partitions {
					topic.Partitions[i].Default()
					topic.Partitions[i].RecordBatches = chunk[i:]
					req.Conn.AttachRecords(chunk[i:], [][]byte{chunk, chunk})
				}
				resp.Topics = append(resp.Topics, topic)
				return replyWith(resp)
			}
			b.ReportAllocs()
			for b.Loop() {
				serveBytes(handler, nil, sent)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/requests, "ns/request")
		})
	}
}
