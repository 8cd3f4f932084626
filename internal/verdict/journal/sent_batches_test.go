package journal

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// attempts sends batches and returns the Attempt of each.
func attempts(s *setup, batches ...batch) (seen []int) {
	p := s.peer("client")
	for _, b := range batches {
		p.send(b)
		events := s.journal.Events()
		seen = append(seen, events[len(events)-1].Attempt)
	}
	return seen
}

func TestAttempt(t *testing.T) {
	one := func(first int32) batch { return by(1000, first, "v") }
	many := func(first, n int32) batch { return by(1000, first, make([]string, n)...) }
	for _, tt := range []struct {
		name    string
		batches []batch
		want    []int
	}{
		{"batches in order are each delivered once", []batch{one(0), one(1), one(2)}, []int{1, 1, 1}},
		{"a replay counts on", []batch{one(0), one(0), one(0)}, []int{1, 2, 3}},
		{"an older batch counts on", []batch{one(0), one(1), one(0), one(2), one(1)}, []int{1, 1, 2, 1, 2}},
		{"five sent again at once", []batch{one(0), one(1), one(2), one(3), one(4), one(0), one(1), one(2), one(3), one(4), one(5)},
			[]int{1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 1}},
		{"a gap is a new batch", []batch{one(0), one(7), one(1), one(7)}, []int{1, 1, 1, 2}},
		{"the same records in other batches are new batches", []batch{many(0, 3), many(0, 1), many(1, 2), many(0, 3), many(1, 2)}, []int{1, 1, 1, 2, 2}},
		{"a batch that follows a smaller one is not new for that", []batch{one(0), one(1), one(2), one(3), many(0, 3), one(3)}, []int{1, 1, 1, 1, 1, 2}},
		{"an epoch of its own", []batch{one(0), one(0).inEpoch(1), one(0).inEpoch(1), one(0)}, []int{1, 1, 2, 2}},
		{"other records with the same sequences are the same batch", []batch{by(1000, 0, "a"), by(1000, 0, "b")}, []int{1, 2}},
		{"another producer", []batch{one(0), by(1001, 0, "v")}, []int{1, 1}},
		{"across the wrap of sequences", []batch{one(math.MaxInt32), one(0), one(math.MaxInt32), many(math.MaxInt32, 2), one(1), many(math.MaxInt32, 2)},
			[]int{1, 1, 2, 1, 1, 2}},
		{"without a producer id the bytes count", []batch{plain("a"), plain("a"), plain("b"), plain("a").at(7), plain("a")}, []int{1, 2, 1, 1, 3}},
		{"the sequences of a batch without a producer id do not", []batch{by(-1, 0, "a"), by(-1, 1, "b"), by(-1, 0, "c")}, []int{1, 1, 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := attempts(newSetup(t, Options{}), tt.batches...); !slices.Equal(got, tt.want) {
				t.Errorf("attempts %v, want %v", got, tt.want)
			}
		})
	}
}

func TestAttemptAfterRejection(t *testing.T) {
	for _, b := range []batch{by(1000, 0, "v"), plain("v")} {
		s := newSetup(t, Options{}, "error NOT_LEADER_OR_FOLLOWER before produce attempt=1..2 times=all")
		if got, want := attempts(s, b, b, b, b), []int{1, 2, 3, 4}; !slices.Equal(got, want) {
			t.Errorf("producer %d: attempts %v, want %v", b.producer, got, want)
		}
	}
}

// The rule rejects each new batch, so the responses show which batches count as retries.
func TestRetryWithOtherBytes(t *testing.T) {
	s := newSetup(t, Options{}, "error NOT_LEADER_OR_FOLLOWER before produce batch=new times=all")
	p := s.peer("client")
	for _, tt := range []struct {
		name, topic string
		partition   int32
		batch       batch
		isNew       bool
	}{
		{"the first attempt", "orders", 0, plain("a", "b", "b"), true},
		{"the same record in another topic", "audit", 0, plain("a"), true},
		{"a retry with a new record", "orders", 0, plain("a", "c").at(1), false},
		{"a retry in another partition", "orders", 1, plain("b").at(2), false},
		{"the retry of the equal record", "orders", 0, plain("b").at(3), false},
		{"a record that equals an acknowledged one", "orders", 0, plain("b").at(4), true},
		{"its retry", "orders", 0, plain("b").at(4), false},
		{"a batch with the bytes of an acknowledged one", "orders", 0, plain("b").at(4), true},
		{"its retry", "orders", 0, plain("b").at(4), false},
		{"an equal record of an idempotent producer", "orders", 0, by(1000, 0, "b"), true},
		{"its retry", "orders", 0, by(1000, 0, "b"), false},
		{"its retry after the acknowledgement", "orders", 0, by(1000, 0, "b"), false},
	} {
		if isNew := p.sendTo(tt.topic, tt.partition, tt.batch.raw()).ErrorCode != 0; isNew != tt.isNew {
			t.Errorf("%s: new is %t, want %t", tt.name, isNew, tt.isNew)
		}
	}
}

func TestAttemptByPartition(t *testing.T) {
	s := newSetup(t, Options{})
	p, b := s.peer("client"), by(1000, 0, "v")
	set := map[wire.TopicPartition][]byte{{Topic: "a"}: b.raw(), {Topic: "b"}: b.raw(), {Topic: "b", Partition: 1}: b.raw()}
	p.handle(produceRequest(-1, set))
	delete(set, wire.TopicPartition{Topic: "b"})
	p.handle(produceRequest(-1, set))
	var got []string
	for _, e := range s.journal.Events() {
		got = append(got, fmt.Sprintf("%s-%d %d", e.Topic, e.Partition, e.Attempt))
	}
	if want := []string{"a-0 1", "b-0 1", "b-1 1", "a-0 2", "b-1 2"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAttemptIsPassedOn(t *testing.T) {
	s := newSetup(t, Options{})
	var seen []int
	s.journal.next = wire.HandlerFunc(func(_ context.Context, r *wire.Request) wire.Reply {
		seen = append(seen, r.Batches[0].Attempt)
		return wire.Reply{}
	})
	p := s.peer("client")
	for range 3 {
		p.send(by(1000, 0, "v"))
	}
	p.sendTo("orders", 0, []byte("no batch"))
	p.sendTo("orders", 0, []byte("no batch"))
	if want := []int{1, 2, 3, 1, 1}; !slices.Equal(seen, want) {
		t.Errorf("attempts %v, want %v", seen, want)
	}
}

// Far more batches than are remembered: the newest are still distinguished.
func TestAttemptAfterManyBatches(t *testing.T) {
	s := newSetup(t, Options{})
	var batches []batch
	var want []int
	for i := range int32(10 * maxSent) {
		batches, want = append(batches, by(1000, i, "v")), append(want, 1)
	}
	replay := batches[len(batches)-maxSent:]
	for range replay {
		want = append(want, 2)
	}
	batches = append(batches, replay...)
	if got := attempts(s, batches...); !slices.Equal(got, want) {
		t.Errorf("attempts %v, want %v", got, want)
	}
}

func TestProducerLimit(t *testing.T) {
	e := newEndless("orders", 0)
	j := New(e, Options{})
	ctx := t.Context()
	send := func(id int64) int {
		e.req.Batches[0].Header.ProducerID = id
		j.Handle(ctx, &e.req)
		return e.req.Batches[0].Attempt
	}
	for id := range int64(maxProducers) {
		send(id)
	}
	if got := send(0); got != 2 {
		t.Errorf("attempt %d of a remembered producer's batch, want 2", got)
	}
	send(maxProducers)
	if got := send(1); got != 2 {
		t.Errorf("attempt %d of a remembered producer's batch, want 2", got)
	}
	if got := send(0); got != 1 {
		t.Errorf("attempt %d of a forgotten producer's batch, want 1", got)
	}
	v, err := j.Verdict(ctx, verdict.Query{})
	if err != nil || len(v.Limits) == 0 {
		t.Errorf("got error %v, want a limit:\n%s", err, v)
	}
	savedtext.Check(t, "limits", strings.Join(v.Limits, "\n"))
}

func TestAttemptWithoutProducerID(t *testing.T) {
	s := newSetup(t, Options{})
	a, b := s.peer("a"), s.peer("b")
	for i, tt := range []struct {
		peer      *peer
		topic     string
		partition int32
		values    []string
		want      int
	}{
		{a, "orders", 0, []string{"x"}, 1}, {a, "orders", 0, []string{"x"}, 2}, {b, "orders", 0, []string{"x"}, 1},
		{a, "orders", 1, []string{"x"}, 1}, {a, "orders", 0, []string{"y"}, 1}, {a, "audit", 0, []string{"x"}, 1},
		{a, "orders", 0, []string{"x"}, 3},
	} {
		tt.peer.sendTo(tt.topic, tt.partition, plain(tt.values...).raw())
		events := s.journal.Events()
		if got := events[len(events)-1].Attempt; got != tt.want {
			t.Errorf("batch %d: attempt %d, want %d", i, got, tt.want)
		}
	}
	a.handle(&kmsg.DeleteTopicsRequest{TopicNames: []string{"orders"}})
	s.createTopics("orders")
	a.sendTo("orders", 0, plain("x").raw())
	events := s.journal.Events()
	if e := events[len(events)-1]; e.Attempt != 1 {
		t.Errorf("after the topic was deleted: %s", e)
	}
}
