package journal

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// endless is a producer of batches of one record, and a broker that accepts them all. It
// allocates nothing for a request.
type endless struct {
	req    wire.Request
	resp   *kmsg.ProduceResponse
	reply  wire.Reply
	offset int64
}

func newEndless(topic string, producerID int64) *endless {
	b := by(producerID, 0, "value")
	body := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: topic}: b.raw()})
	e := &endless{req: wire.Request{Conn: &wire.Conn{ID: 1}, Client: "bench", Body: body, Batches: wire.AppendBatches(nil, body)}}
	e.resp = body.ResponseKind().(*kmsg.ProduceResponse)
	e.resp.Topics = []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: make([]kmsg.ProduceResponseTopicPartition, 1)}}
	e.reply = wire.Reply{Result: e.resp, Response: e.resp}
	return e
}

func (e *endless) Handle(context.Context, *wire.Request) wire.Reply {
	e.resp.Topics[0].Partitions[0].BaseOffset = e.offset
	e.offset++
	return e.reply
}

func (e *endless) next() *wire.Request {
	h := &e.req.Batches[0].Header
	if h.ProducerID >= 0 {
		h.FirstSequence = producer.NextSequence(h.FirstSequence)
	} else {
		h.CRC++
	}
	return &e.req
}

// BenchmarkHandle measures what the journal adds to a batch that is accepted at
// its first delivery and confirmed.
func BenchmarkHandle(b *testing.B) {
	for _, bb := range []struct {
		name     string
		producer int64
	}{{"idempotent", 1000}, {"plain", -1}} {
		b.Run(bb.name, func(b *testing.B) {
			e := newEndless("orders", bb.producer)
			j := New(e, Options{})
			for range 2 * maxNonidempotent { // until nothing grows any more
				j.Handle(b.Context(), e.next())
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if i%1000 == 0 {
					e.req.Arrived = time.Now() // a connection sets it anyway, for the metrics
				}
				j.Handle(b.Context(), e.next())
			}
			if got := j.Counts()["orders"].Batches; got != uint64(e.offset) {
				b.Fatalf("%d of %d batches accepted", got, e.offset)
			}
		})
	}
}

func TestHandleAllocations(t *testing.T) {
	for _, id := range []int64{1000, -1} {
		t.Run(fmt.Sprintf("producer %d", id), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // so that no response is late on a busy machine
				e := newEndless("orders", id)
				j := New(e, Options{})
				ctx := t.Context()
				handle := func() { j.Handle(ctx, e.next()) }
				for range 3 * maxNonidempotent { // until the oldest are forgotten
					handle()
				}
				if allocs := testing.AllocsPerRun(1000, handle); allocs != 0 {
					t.Errorf("%v allocations, want none", allocs)
				}
			})
		})
	}
}

// fill writes distinct records in batches of 1,000.
func fill(s *setup, records int) {
	p := s.peer("bench")
	values := make([]string, 1000)
	for at := 0; at < records; at += len(values) {
		for i := range values {
			values[i] = strconv.Itoa(at + i)
		}
		p.send(by(1000, int32(at), values...))
	}
}

// BenchmarkVerdict measures the verdict on five million records of which one
// batch is unconfirmed, with and without an identity.
func BenchmarkVerdict(b *testing.B) {
	for _, id := range []string{"", "value"} {
		b.Run("identity="+string(id), func(b *testing.B) {
			set, err := identity.Set{}.With(string(id))
			if err != nil {
				b.Fatal(err)
			}
			s := newSetup(b, Options{Criteria: verdict.Criteria{Identity: set}}, "disconnect after produce sequence=5000")
			fill(s, 5_000_000)
			b.ReportAllocs()
			for b.Loop() {
				if v := s.verdict(); v.Totals[verdict.Unconfirmed] != 1000 {
					b.Fatal(v)
				}
			}
		})
	}
}
