package trace

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A broker responds with what a test has set.
type broker struct{ response kmsg.Response }

func (b *broker) Handle(context.Context, *wire.Request) wire.Reply {
	return wire.Reply{Result: b.response, Response: b.response}
}

// A program sends requests. Its connections with an even id are those of the second instance.
type program struct {
	*Trace
	broker *broker
	late   time.Duration // by which requests arrive later than they do
}

func newProgram() *program {
	p := &program{broker: &broker{}}
	p.Trace = New(p.broker)
	p.SetInstances(func(c *wire.Conn) int { return 2 - int(c.ID%2) })
	return p
}

func (p *program) send(conn int64, body kmsg.Request, response kmsg.Response) {
	p.broker.response = response
	p.Handle(context.Background(), &wire.Request{Conn: &wire.Conn{ID: conn}, Client: "billing", Body: body, Arrived: time.Now().Add(p.late)})
}

var orders = Partition{Topic: "orders"}

func (p *program) fetch(conn, offset int64, records int) {
	result := kmsg.FetchResponseTopicPartition{}
	if records > 0 {
		result.RecordBatches = fixture.NewBatch(fixture.SmallRecords(records), func(b *kmsg.RecordBatch) { b.FirstOffset = offset })
	}
	p.send(conn, &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset}}}}},
		&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{result}}}})
}

func (p *program) commit(conn, offset int64, code int16) {
	p.send(conn, &kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}}},
		&kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: code}}}}})
}

func TestLives(t *testing.T) {
	p := newProgram()
	p.fetch(1, 0, 4)
	p.commit(1, 1, 0)
	p.fetch(2, 1, 5)
	before := p.State()
	p.EndLife(1, 2)
	p.commit(1, 2, 0) // it was on its way
	p.fetch(3, 2, 4)
	p.commit(3, 6, 25)
	p.commit(2, 6, 0)

	s := p.State()
	for life, want := range []Position{{0, 4}, {1, 6}, {2, 6}} {
		if got := s.Lives[life].Positions[orders]; got != want {
			t.Errorf("life %d has read %v, want %v", life, got, want)
		}
	}
	for offset, want := range map[int64]int{0: 0, 1: 0, 5: 1} {
		if c, ok := s.CommitPast(orders, offset); !ok || c.Life != want {
			t.Errorf("offset %d was committed by life %d, want %d", offset, c.Life, want)
		}
	}
	if in := s.Inputs[orders]; s.Current(1) != &s.Lives[2] || s.Current(2) != &s.Lives[1] || !in.WasRepeated(1) || in.WasRepeated(0) {
		t.Errorf("wrong current lives, or no repeated record: %+v", s)
	}
	if before.Lives[0].Ended || before.Inputs[orders].Committed != 1 {
		t.Errorf("later requests have changed a copy of the state: %+v", before)
	}
}

func TestSurvivor(t *testing.T) {
	for _, c := range []struct {
		name     string
		fetches  bool
		conn     int64 // of a heartbeat; 0 for none
		member   string
		survives bool
	}{
		{"a Fetch that was on its way", true, 0, "", false},
		{"another client that stays connected", false, 3, "other", false},
		{"a consumer that goes on", true, 3, "old", true},
		{"a consumer that connects again", false, 5, "old", true},
		{"the next process", false, 5, "new", false},
	} {
		p := newProgram()
		p.send(1, &kmsg.JoinGroupRequest{Group: "billing"}, &kmsg.JoinGroupResponse{MemberID: "old"})
		p.fetch(1, 0, 4)
		if p.EndLife(1, 3); c.fetches {
			p.fetch(1, 4, 0)
		}
		if p.late = time.Minute; c.conn > 0 {
			p.send(c.conn, &kmsg.HeartbeatRequest{MemberID: c.member}, &kmsg.HeartbeatResponse{})
		}
		if got := p.State().Survivors; slices.Equal(got, []Survivor{{"billing", "orders"}}) != c.survives || !c.survives && got != nil {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestAbandoned(t *testing.T) {
	p := newProgram()
	for conn, id := range map[int64]string{1: "first", 2: "second"} {
		p.send(conn, &kmsg.TxnOffsetCommitRequest{TransactionalID: id}, &kmsg.TxnOffsetCommitResponse{})
	}
	p.EndLife(1, 2)
	if s := p.State(); !slices.Equal(s.Abandoned(), []string{"first"}) {
		t.Errorf("got %q, want only the transaction of the dead instance", s.Abandoned())
	}
	p.send(3, &kmsg.InitProducerIDRequest{TransactionalID: new("first")}, &kmsg.InitProducerIDResponse{})
	if s := p.State(); s.Abandoned() != nil {
		t.Errorf("got %q after the next process has taken the id", s.Abandoned())
	}
}
