package journal

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tb is what *testing.T, *testing.B and *rapid.T have in common.
type tb interface {
	Helper()
	Context() context.Context
	Errorf(format string, args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// A setup is a journal in front of fault rules and a broker.
type setup struct {
	t       tb
	broker  *broker.Broker
	faults  *fault.Injector
	journal *Journal
	conns   int64
}

func newSetup(t tb, o Options, rules ...string) *setup {
	s := &setup{t: t, broker: broker.New(broker.Options{UnknownProducer: producer.Reject})}
	s.faults = fault.New(0, s.broker)
	o.Retention = s.broker.Retention
	s.journal = New(s.faults, o)
	s.createTopics("orders", "audit", "scratch", "a", "b", "c")
	for _, text := range rules {
		rule, err := fault.Parse(text)
		if err == nil {
			_, err = s.faults.Add(rule)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *setup) createTopics(names ...string) {
	s.t.Helper()
	for _, name := range names {
		if err := s.broker.CreateTopic(name, 2, nil); err != nil {
			s.t.Fatal(err)
		}
	}
}

func codeOf(t tb, name string) int16 {
	for code := int16(-1); code < 200; code++ {
		if wire.ErrorText(code) == name {
			return code
		}
	}
	t.Fatalf("no error is named %s", name)
	return 0
}

// A peer is a client.
type peer struct {
	*setup
	conn *wire.Conn
	name string
	acks int16
}

func (s *setup) peer(name string) *peer {
	s.conns++
	return &peer{setup: s, conn: &wire.Conn{ID: s.conns}, name: name, acks: -1}
}

// send sends one batch to partition 0 of orders.
func (p *peer) send(b batch) *kmsg.ProduceResponseTopicPartition {
	return p.sendTo("orders", 0, b.raw())
}

// sendTo sends one record set. It returns nil if there is no response.
func (p *peer) sendTo(topic string, partition int32, raw []byte) *kmsg.ProduceResponseTopicPartition {
	reply := p.handle(produceRequest(p.acks, map[wire.TopicPartition][]byte{{Topic: topic, Partition: partition}: raw}))
	if reply.Response == nil || reply.Action != wire.Respond {
		return nil
	}
	return &reply.Response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
}

func (p *peer) handle(body kmsg.Request) wire.Reply {
	return p.journal.Handle(p.t.Context(), p.request(body))
}

func (p *peer) request(body kmsg.Request) *wire.Request {
	req := &wire.Request{Conn: p.conn, Client: p.name, Body: body}
	if produce, ok := body.(*kmsg.ProduceRequest); ok {
		req.Batches = wire.AppendBatches(nil, produce)
	}
	return req
}

// produceRequest returns a request with a record set for each partition.
func produceRequest(acks int16, sets map[wire.TopicPartition][]byte) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks = 9, acks
	order := slices.SortedFunc(maps.Keys(sets), func(a, b wire.TopicPartition) int { return strings.Compare(a.String(), b.String()) })
	for _, tp := range order {
		t := kmsg.NewProduceRequestTopic()
		t.Topic = tp.Topic
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = tp.Partition, sets[tp]
		t.Partitions = append(t.Partitions, p)
		req.Topics = append(req.Topics, t)
	}
	return req
}

// A batch has values, or "key=value" for records with a key.
type batch struct {
	producer int64 // -1 for none
	epoch    int16
	first    int32
	values   []string
	time     int64
}

// by returns a batch of an idempotent producer in epoch 0.
func by(producer int64, first int32, values ...string) batch {
	return batch{producer: producer, first: first, values: values, time: 1000}
}

// plain returns a batch without a producer id.
func plain(values ...string) batch { return by(-1, -1, values...) }

func (b batch) inEpoch(epoch int16) batch { b.epoch = epoch; return b }
func (b batch) at(time int64) batch       { b.time = time; return b }

func (b batch) raw() []byte {
	if b.producer < 0 {
		b.epoch = -1
	}
	records := make([]kmsg.Record, len(b.values))
	for i, v := range b.values {
		records[i].Value = []byte(v)
		if key, v, ok := strings.Cut(v, "="); ok {
			records[i].Key, records[i].Value = []byte(key), []byte(v)
		}
	}
	return fixture.NewBatch(records, fixture.WithProducer(b.producer, b.epoch, b.first), func(h *kmsg.RecordBatch) {
		h.FirstTimestamp, h.MaxTimestamp = b.time, b.time
	})
}

// verdict is the final verdict on orders.
func (s *setup) verdict() verdict.Topic {
	s.t.Helper()
	r, err := s.journal.Verdict(s.t.Context(), verdict.Query{Topics: []string{"orders"}, Final: true})
	if err != nil {
		s.t.Fatal(err)
	}
	if len(r.Topics) == 0 {
		return verdict.Topic{}
	}
	return r.Topics[0]
}

// outline returns the state of a topic, and the kind of each finding and doubt.
func outline(v verdict.Topic) string {
	words := []string{string(v.State)}
	for _, f := range v.Findings {
		words = append(words, string(f.Kind))
	}
	for _, d := range v.Doubts {
		words = append(words, "doubt="+string(d.Kind))
	}
	return strings.Join(words, " ")
}

// wantVerdict compares the verdict on orders with an outline, and with the saved text of t.
func (s *setup) wantVerdict(t testing.TB, want string) {
	t.Helper()
	v := s.verdict()
	if got := outline(v); got != want {
		t.Errorf("got %q, want %q:\n%s", got, want, v)
	}
	savedtext.Check(t, "", v.String())
}

// A variant is one of several subtests that share a saved text, because they must have the same verdict.
type variant struct {
	testing.TB
	shared string // the name of the text
}

func (v variant) Name() string { return v.shared }
