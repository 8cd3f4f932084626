package journal

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// eventLines returns the events as text.
func (s *setup) eventLines() (lines []string) {
	for _, e := range s.journal.Events() {
		lines = append(lines, e.String())
	}
	return lines
}

func (s *setup) wantEvents(want ...string) {
	s.t.Helper()
	if diff := cmp.Diff(want, s.eventLines()); diff != "" {
		s.t.Errorf("events (-want +got):\n%s", diff)
	}
}

// A retry, two gaps, a new epoch, and a fenced one.
func TestEventsOfRetries(t *testing.T) {
	s := newSetup(t, Options{})
	p := s.peer("demo")
	p.send(by(1000, 0, "a", "b", "c"))
	p.send(by(1000, 3, "d", "e"))
	p.send(by(1000, 3, "d", "e"))
	p.send(by(1000, 7, "f"))
	p.send(by(1000, 7, "f").inEpoch(1))
	p.send(by(1000, 0, "f").inEpoch(1))
	p.send(by(1000, 5, "g"))
	s.wantEvents(
		"#1 demo/1 orders-0 producer 1000 epoch 0 sequences 0 to 2: accepted at offset 0; acknowledged",
		"#2 demo/1 orders-0 producer 1000 epoch 0 sequences 3 to 4: accepted at offset 3; acknowledged",
		"#3 demo/1 orders-0 producer 1000 epoch 0 sequences 3 to 4 attempt 2: duplicate of base offset 3; acknowledged",
		"#4 demo/1 orders-0 producer 1000 epoch 0 sequence 7: out of order: expected 5, got 7; error OUT_OF_ORDER_SEQUENCE_NUMBER",
		"#5 demo/1 orders-0 producer 1000 epoch 1 sequence 7: out of order: expected 0, got 7; error OUT_OF_ORDER_SEQUENCE_NUMBER",
		"#6 demo/1 orders-0 producer 1000 epoch 1 sequence 0: accepted at offset 5; acknowledged",
		"#7 demo/1 orders-0 producer 1000 epoch 0 sequence 5: fenced by epoch 1; error INVALID_PRODUCER_EPOCH",
	)
}

// The first response waits until the retry has got its own, or the first request does.
func TestEventsOfOvertakenResponse(t *testing.T) {
	for phase, want := range map[string][]string{
		"after": {
			"#1 demo/2 orders-0 producer 1000 epoch 0 sequence 0 attempt 2: duplicate of base offset 0; acknowledged",
			"#2 demo/1 orders-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; acknowledged (delay 1s after produce)",
		},
		"before": {
			"#1 demo/2 orders-0 producer 1000 epoch 0 sequence 0 attempt 2: accepted at offset 0; acknowledged",
			"#2 demo/1 orders-0 producer 1000 epoch 0 sequence 0: duplicate of base offset 0; acknowledged (delay 1s before produce)",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSetup(t, Options{}, "delay 1s "+phase+" produce")
			first, second := s.peer("demo"), s.peer("demo")
			go first.send(by(1000, 0, "a").at(1))
			synctest.Wait()
			second.send(by(1000, 0, "a").at(1))
			time.Sleep(time.Second)
			synctest.Wait()
			s.wantEvents(want...)
			if c := s.verdict().Counts; c.Records != 1 || c.Duplicates != 1 {
				t.Errorf("%d records and %d duplicates are counted, want 1 and 1", c.Records, c.Duplicates)
			}
		})
	}
}

// The client gives up on the first response, and writes more batches than are remembered before it comes.
func TestSlowResponseAfterManyBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSetup(t, Options{}, "delay 1s after produce")
		first, second := s.peer("demo"), s.peer("demo")
		go first.send(by(1000, 0, "a").at(1))
		synctest.Wait()
		const batches = 2 * maxSent
		for i := range int32(batches) {
			second.send(by(1000, i, "a").at(1))
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if c := s.verdict().Counts; c.Records != batches || c.Duplicates != 1 {
			t.Errorf("%d records and %d duplicates are counted, want %d and 1", c.Records, c.Duplicates, batches)
		}
	})
}

func TestEventText(t *testing.T) {
	batch := by(1000, 0, "v").raw()
	for _, tt := range []struct {
		name string
		rule string // "" for none
		acks int16
		raw  []byte
		want string
	}{
		{"plain", "", -1, batch, "sequence 0: accepted at offset 0; acknowledged"},
		{"acks=0", "", 0, batch, "sequence 0: accepted at offset 0; no response requested"},
		{"drop before", "drop before produce", -1, batch, "sequence 0: lost before the broker; response dropped (drop before produce)"},
		{"drop after", "drop after produce", -1, batch, "sequence 0: accepted at offset 0; response dropped (drop after produce)"},
		{"disconnect before", "disconnect before produce", -1, batch, "sequence 0: lost before the broker; connection closed (disconnect before produce)"},
		{"disconnect after", "disconnect after produce", -1, batch, "sequence 0: accepted at offset 0; connection closed (disconnect after produce)"},
		{"disconnect after, acks=0", "disconnect after produce", 0, batch, "sequence 0: accepted at offset 0; no response requested (disconnect after produce)"},
		{"error before", "error STALE_CONTROLLER_EPOCH before produce", -1, batch,
			"sequence 0: rejected before the broker; error STALE_CONTROLLER_EPOCH (error STALE_CONTROLLER_EPOCH before produce)"},
		{"error after", "error BROKER_NOT_AVAILABLE after produce", -1, batch,
			"sequence 0: accepted at offset 0; error BROKER_NOT_AVAILABLE (error BROKER_NOT_AVAILABLE after produce)"},
		{"no producer", "", -1, plain("a", "b").raw(), "2 records without producer: accepted at offset 0; acknowledged"},
		{"no batch", "", -1, []byte("no batch"),
			"0 records without producer: rejected: the record set ends after 8 bytes, inside the header of a batch; error INVALID_RECORD"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var rules []string
			if tt.rule != "" {
				rules = []string{tt.rule}
			}
			s := newSetup(t, Options{}, rules...)
			p := s.peer("c")
			p.acks = tt.acks
			p.sendTo("orders", 0, tt.raw)
			got := s.eventLines()[0]
			got = strings.TrimPrefix(strings.TrimPrefix(got, "#1 c/1 orders-0 "), "producer 1000 epoch 0 ")
			if got != tt.want {
				t.Errorf("%s\nwant %s", got, tt.want)
			}
		})
	}
}

// Apache Kafka may return no error message.
func TestEventWithoutErrorMessage(t *testing.T) {
	s := newSetup(t, Options{})
	s.journal.next = wire.HandlerFunc(func(_ context.Context, req *wire.Request) wire.Reply {
		resp := wire.ErrorResponse(req.Body, codeOf(t, "OUT_OF_ORDER_SEQUENCE_NUMBER"), "")
		return wire.Reply{Result: resp, Response: resp}
	})
	s.peer("c").send(by(1000, 5, "v"))
	e := s.journal.Events()[0]
	if want := (Result{OutOfOrder, -1, "OUT_OF_ORDER_SEQUENCE_NUMBER"}); e.Result != want {
		t.Errorf("%+v, want %+v", e.Result, want)
	}
	s.wantVerdict(t, "not_exactly_once missing")
}

// A fault rule rejects one partition of a request. The response then has another order than the
// request.
func TestEventsOfSeveralPartitions(t *testing.T) {
	s := newSetup(t, Options{})
	rejected := func(tp wire.TopicPartition) bool { return tp.Topic == "b" && tp.Partition == 0 }
	s.journal.next = wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		in, out := wire.SplitPartitions(req, rejected)
		reply := s.faults.Handle(ctx, out)
		reply.Response = wire.MergeResponses(reply.Response, wire.ErrorResponse(in.Body, codeOf(t, "NOT_LEADER_OR_FOLLOWER"), ""))
		reply.Fired = []wire.Firing{{Rule: "error 6 before produce", Partitions: []wire.TopicPartition{{Topic: "b"}}}}
		return reply
	})
	b := by(1000, 0, "v").raw()
	s.peer("c").handle(produceRequest(-1, map[wire.TopicPartition][]byte{
		{Topic: "a"}: b, {Topic: "b"}: b, {Topic: "b", Partition: 1}: b, {Topic: "c"}: []byte("x"),
	}))
	s.wantEvents(
		"#1 c/1 a-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; acknowledged",
		"#2 c/1 b-0 producer 1000 epoch 0 sequence 0: rejected before the broker; error NOT_LEADER_OR_FOLLOWER (error 6 before produce)",
		"#3 c/1 b-1 producer 1000 epoch 0 sequence 0: accepted at offset 0; acknowledged",
		"#4 c/1 c-0 0 records without producer: rejected: the record set ends after 1 bytes, inside the header of a batch; error INVALID_RECORD",
	)
}

func TestEventsOfRepeatedPartition(t *testing.T) {
	s := newSetup(t, Options{})
	req := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "a"}: by(1000, 0, "v").raw()})
	again := req.Topics[0].Partitions[0]
	again.Records = by(1000, 1, "w").raw()
	req.Topics[0].Partitions = append(req.Topics[0].Partitions, again)
	s.peer("c").handle(req)
	s.wantEvents(
		"#1 c/1 a-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; acknowledged",
		"#2 c/1 a-0 producer 1000 epoch 0 sequence 1: accepted at offset 1; acknowledged",
	)
}

func TestEventsOfOtherAPIs(t *testing.T) {
	s := newSetup(t, Options{}, "error COORDINATOR_LOAD_IN_PROGRESS before init_producer_id", "disconnect after metadata", "delay 1ms after fetch")
	p := s.peer("kgo")
	for range 2 { // the second time nothing fires
		p.handle(kmsg.NewPtrInitProducerIDRequest())
		p.handle(kmsg.NewPtrMetadataRequest())
		p.handle(kmsg.NewPtrFetchRequest())
	}
	s.wantEvents(
		"#1 kgo/1 InitProducerId: rejected before the broker; error COORDINATOR_LOAD_IN_PROGRESS (error COORDINATOR_LOAD_IN_PROGRESS before init_producer_id)",
		"#2 kgo/1 Metadata: processed; connection closed (disconnect after metadata)",
		"#3 kgo/1 Fetch: processed; acknowledged (delay 1ms after fetch)",
	)
}

func TestEventsOfInternalRequests(t *testing.T) {
	s := newSetup(t, Options{}, "drop before produce")
	body := produceRequest(-1, map[wire.TopicPartition][]byte{{Topic: "a"}: by(1000, 0, "v").raw()})
	s.journal.Handle(t.Context(), &wire.Request{Conn: &wire.Conn{}, Body: body, Batches: wire.AppendBatches(nil, body), Mode: wire.Internal})
	s.wantEvents()
	records := 0
	if err := s.journal.ReadBack("a", false).Records(t.Context(), func(*readback.Record) error { records++; return nil }); err != nil || records != 1 {
		t.Errorf("%d records in the log, want 1 (%v)", records, err)
	}
}

func TestEventLimits(t *testing.T) {
	s := newSetup(t, Options{RecentEvents: 3}, "drop after produce attempt=1 sequence=0,4,8,12,16 times=all")
	s.journal.state.events.maxNotable = 4
	p := s.peer("c")
	for i := range int32(18) {
		b := by(1000, i, "v")
		if p.send(b) == nil {
			p.send(b)
		}
	}
	// Lost: 0, 4, 8, 12 and 16, each followed by its replay.
	var got []uint64
	for _, e := range s.journal.Events() {
		got = append(got, e.Number)
	}
	if want := []uint64{1, 2, 6, 7, 21, 22, 23}; !slices.Equal(got, want) {
		t.Errorf("events %v, want %v", got, want)
	}
	if v := s.verdict(); len(v.Findings)+v.Pending+len(v.Limits) > 0 {
		t.Errorf("the verdict depends on which events are kept: %s", v)
	}
}

func TestEventsAreListedOnce(t *testing.T) {
	s := newSetup(t, Options{RecentEvents: 10}, "drop after produce attempt=1 times=all")
	p := s.peer("c")
	for i := range int32(3) {
		p.send(by(1000, i, "v"))
		p.send(by(1000, i, "v"))
	}
	if got := len(s.journal.Events()); got != 6 {
		t.Errorf("%d events, want 6", got)
	}
}

func TestEventJSON(t *testing.T) {
	e := Event{
		Number: 7, Kind: KindBatch, Time: time.Unix(0, 0).UTC(), API: "Produce", Node: 2, Connection: 3, Client: "kgo", Topic: "orders", Partition: 1,
		ProducerID: 1000, Epoch: 2, FirstSequence: 5, LastSequence: 6, Records: 2, Attempt: 1,
		Result: Result{Outcome: Accepted, BaseOffset: 41}, Response: ClientResponse{Status: Closed, BaseOffset: -1}, Rules: []string{"disconnect after produce"},
	}
	const want = `{"number":7,"time":"1970-01-01T00:00:00Z","kind":"batch","api":"Produce","node":2,"connection":3,"client":"kgo",` +
		`"topic":"orders","partition":1,"producer_id":1000,"epoch":2,"first_sequence":5,"last_sequence":6,"records":2,"crc":0,"attempt":1,` +
		`"result":{"outcome":"accepted","base_offset":41},"response":{"status":"connection_closed","code":0,"base_offset":-1},"rules":["disconnect after produce"]}`
	got, err := json.Marshal(e)
	if err != nil || string(got) != want {
		t.Errorf("%s\nwant %s (%v)", got, want, err)
	}
	var back Event
	d := json.NewDecoder(bytes.NewReader(got))
	d.DisallowUnknownFields()
	if err := d.Decode(&back); err != nil || !cmp.Equal(e, back) {
		t.Errorf("read back: %v %s", err, cmp.Diff(e, back))
	}
}

func TestSubscribe(t *testing.T) {
	t.Run("shows events as they come, until the context ends", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newSetup(t, Options{})
			p := s.peer("c")
			p.send(by(1000, 0, "v"))
			ctx, cancel := context.WithCancel(t.Context())
			events := s.journal.Subscribe(ctx)
			p.send(by(1000, 1, "v"))
			p.send(by(1000, 2, "v"))
			for _, want := range []uint64{2, 3} {
				if e := <-events; e.Number != want || e.Missed != 0 {
					t.Errorf("event %d after %d lost, want %d", e.Number, e.Missed, want)
				}
			}
			cancel()
			synctest.Wait()
			p.send(by(1000, 3, "v"))
			if e, ok := <-events; ok {
				t.Errorf("event %d after the end", e.Number)
			}
		})
	})
	t.Run("tells a slow reader how many it lost", func(t *testing.T) {
		s := newSetup(t, Options{})
		p := s.peer("c")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		events := s.journal.Subscribe(ctx)
		for i := range int32(subscriberBuffer + 7) {
			p.send(by(1000, i, "v"))
		}
		for range subscriberBuffer {
			if e := <-events; e.Missed != 0 {
				t.Fatalf("event %d after %d lost", e.Number, e.Missed)
			}
		}
		p.send(by(1000, subscriberBuffer+7, "v"))
		p.send(by(1000, subscriberBuffer+8, "v"))
		if e := <-events; e.Missed != 7 || e.Number != subscriberBuffer+8 {
			t.Errorf("event %d after %d lost, want 7", e.Number, e.Missed)
		}
		if e := <-events; e.Missed != 0 {
			t.Errorf("event %d after %d lost, want none", e.Number, e.Missed)
		}
	})
}

func TestReset(t *testing.T) {
	s := newSetup(t, Options{Seed: 1}, "drop before produce")
	p := s.peer("c")
	p.send(by(1000, 0, "v"))
	if s.verdict().State == verdict.ExactlyOnce {
		t.Fatal("nothing is missing")
	}
	s.journal.Reset()
	s.wantEvents()
	v, err := s.journal.Verdict(t.Context(), verdict.Query{})
	if err != nil || len(v.Topics) > 0 || !v.WasReset() {
		t.Errorf("got error %v, want no topic after a reset:\n%s", err, v)
	}
	savedtext.Check(t, "", v.String())
	p.send(by(1000, 0, "v"))
	s.wantEvents("#1 c/1 orders-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; acknowledged")
}

func TestDeleteTopics(t *testing.T) {
	deletion := func() *kmsg.DeleteTopicsRequest {
		req := kmsg.NewPtrDeleteTopicsRequest()
		req.TopicNames = []string{"orders", "unknown"}
		return req
	}
	s := newSetup(t, Options{}, "drop after produce sequence=1")
	p := s.peer("c")
	p.send(by(1000, 0, "o-0=v"))
	p.send(by(1000, 1, "o-1=v"))
	p.sendTo("audit", 0, by(1000, 0, "a-0=v").raw())
	p.handle(deletion())
	if got := s.journal.Counts(); len(got) != 1 || got["audit"].Batches != 1 {
		t.Errorf("counts %+v", got)
	}
	s.createTopics("orders")
	p.send(by(1000, 0, "o-0=v"))
	if got := s.journal.Counts()["orders"]; got != (verdict.Counts{Records: 1, Batches: 1, Producers: 1}) {
		t.Errorf("counts of the topic that was made again %+v", got)
	}

	t.Run("after an error", func(t *testing.T) {
		s.journal.next = wire.HandlerFunc(func(_ context.Context, req *wire.Request) wire.Reply {
			resp := kmsg.NewPtrDeleteTopicsResponse()
			name := "orders"
			resp.Topics = []kmsg.DeleteTopicsResponseTopic{{Topic: &name, ErrorCode: 29}, {}}
			return wire.Reply{Result: resp, Response: resp}
		})
		p.handle(deletion())
		if got := s.journal.Counts()["orders"].Batches; got != 1 {
			t.Errorf("%d batches, want 1", got)
		}
	})
}
