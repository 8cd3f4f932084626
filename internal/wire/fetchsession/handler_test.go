package fetchsession

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Package integration/kafka compares sessions with Apache Kafka in more detail.

// eachVersion runs a test with topic names and with topic ids.
func eachVersion(t *testing.T, test func(t *testing.T, c *client)) {
	for _, version := range []int16{12, 13} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) { test(t, newClient(t, version)) })
	}
}

func TestSession(t *testing.T) {
	eachVersion(t, func(t *testing.T, c *client) {
		c.produce("a", 0)
		c.wantFetch([]position{{"a", 0, 0}, {"a", 1, 0}, {"b", 0, 9}}, "session", "a-0 to 1, records", "a-1 to 0", "b-0 OFFSET_OUT_OF_RANGE")
		c.wantFetch(nil, "session", "a-0 to 1, records", "b-0 OFFSET_OUT_OF_RANGE") // until the client reads on
		c.wantFetch([]position{{"a", 0, 1}, {"b", 0, 0}}, "session", "b-0 to 0")
		c.wantFetch(nil, "session")
		c.produce("a", 1)
		c.wantFetch([]position{{"b", 1, 0}}, "session", "a-1 to 1, records", "b-1 to 0")
		c.forget = []int32{1}
		c.wantFetch(nil, "session")
		c.wantFetch([]position{{"a", 1, 1}}, "session", "a-1 to 1") // new to the session

		old := *c
		c.epoch = initialEpoch
		c.wantFetch([]position{{"a", 1, 1}}, "session", "a-1 to 1")
		old.wantFetch(nil, "FETCH_SESSION_ID_NOT_FOUND")
		c.forget = []int32{1}
		c.wantFetch(nil, "no session") // without partitions it ends
	})
}

func TestSessionEnd(t *testing.T) {
	c := newClient(t, 12)
	c.wantFetch([]position{{"a", 0, 0}}, "session", "a-0 to 0")
	ended := *c
	c.epoch = finalEpoch
	c.wantFetch([]position{{"a", 0, 0}}, "no session", "a-0 to 0")
	ended.wantFetch(nil, "FETCH_SESSION_ID_NOT_FOUND")
}

func TestSessionErrors(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(c *client)
		want   string
	}{
		"a later epoch":    {func(c *client) { c.epoch++ }, "INVALID_FETCH_SESSION_EPOCH"},
		"an earlier epoch": {func(c *client) { c.epoch = -2 }, "INVALID_FETCH_SESSION_EPOCH"},
		"another id":       {func(c *client) { c.id ^= 1 }, "FETCH_SESSION_ID_NOT_FOUND"},
		"no id":            {func(c *client) { c.id = 0 }, "FETCH_SESSION_ID_NOT_FOUND"},
		"topic ids":        {func(c *client) { c.version = 13 }, "FETCH_SESSION_TOPIC_ID_ERROR"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, 12)
			c.wantFetch([]position{{"a", 0, 0}}, "session", "a-0 to 0")
			id, epoch := c.id, c.epoch
			tt.change(c)
			c.wantFetch([]position{{"b", 0, 0}}, tt.want)
			c.version, c.id, c.epoch = 12, id, epoch
			c.wantFetch(nil, "session") // it did not change
		})
	}
}

// If responses are full, partitions take turns.
func TestSessionOrder(t *testing.T) {
	c := newClient(t, 12)
	for _, p := range []position{{"a", 0, 0}, {"a", 1, 0}, {"b", 0, 0}} {
		c.produce(p.topic, p.partition)
	}
	c.wantFetch([]position{{"a", 0, 0}, {"a", 1, 0}, {"b", 0, 0}}, "session", "a-0 to 1, records", "a-1 to 1, records", "b-0 to 1, records")
	onlyFirst := func(broker wire.Handler, req *wire.Request) wire.Reply {
		req.Body.(*kmsg.FetchRequest).MaxBytes = 1
		return broker.Handle(t.Context(), req)
	}
	for _, want := range []string{"a-0", "a-1", "b-0", "a-0"} {
		c.fault = onlyFirst
		c.wantFetch(nil, "session", want+" to 1, records")
	}
}

func TestForwardedRequests(t *testing.T) {
	eachVersion(t, func(t *testing.T, c *client) {
		want := func(want ...string) {
			t.Helper()
			if diff := cmp.Diff(append([]string{"0 -1"}, want...), c.forwarded); diff != "" {
				t.Errorf("forwarded request (-want +got):\n%s", diff)
			}
		}
		c.fetch(position{"a", 0, 0}, position{"a", 1, 0})
		want("a-0", "a-1")
		c.fetch()
		want("a-0", "a-1")
		c.fetch(position{"a", 1, 0})
		want("a-0", "a-1")
		c.forget = []int32{0}
		c.fetch()
		want("a-1")
		c.epoch = 99
		c.fetch(position{"a", 0, 0}) // an error of the session
		want()
	})
}

// rejectPartition returns an error for one partition and forwards the others.
func rejectPartition(partition int32) func(wire.Handler, *wire.Request) wire.Reply {
	return func(broker wire.Handler, req *wire.Request) wire.Reply {
		in, out := wire.SplitPartitions(req, func(tp wire.TopicPartition) bool { return tp.Partition == partition })
		reply := broker.Handle(context.Background(), out)
		reply.Response = wire.MergeResponses(reply.Response, wire.ErrorResponse(in.Body, kerr.NotLeaderForPartition.Code, ""))
		reply.Response.(*kmsg.FetchResponse).ErrorCode = 0
		return reply
	}
}

func TestFaults(t *testing.T) {
	begin := func(t *testing.T) *client {
		c := newClient(t, 12)
		c.wantFetch([]position{{"a", 0, 0}, {"a", 1, 0}}, "session", "a-0 to 0", "a-1 to 0")
		return c
	}
	drop := func(wire.Handler, *wire.Request) wire.Reply { return wire.Reply{Action: wire.Disconnect} }
	dropResponse := func(broker wire.Handler, req *wire.Request) wire.Reply {
		return wire.Reply{Result: broker.Handle(t.Context(), req).Result, Action: wire.Disconnect}
	}

	t.Run("partition error", func(t *testing.T) {
		c := begin(t)
		for range 2 {
			c.fault = rejectPartition(0)
			reply := c.fetch()
			if diff := cmp.Diff([]string{"session", "a-0 NOT_LEADER_FOR_PARTITION"}, c.summary(reply.Response)); diff != "" {
				t.Error(diff)
			}
			if got := c.summary(reply.Result); len(got) != 2 { // what the broker did is not shortened
				t.Errorf("result %v", got)
			}
		}
		c.wantFetch(nil, "session", "a-0 to 0")
		c.wantFetch(nil, "session")
	})
	t.Run("request error", func(t *testing.T) {
		c := begin(t)
		for _, epoch := range []int32{c.epoch, initialEpoch, 99} {
			c.epoch = epoch
			c.fault = func(_ wire.Handler, req *wire.Request) wire.Reply {
				return wire.Reply{Response: wire.ErrorResponse(req.Body, kerr.UnknownServerError.Code, "")}
			}
			if got := c.summary(c.fetch().Response)[0]; got != "UNKNOWN_SERVER_ERROR" {
				t.Errorf("epoch %d: %s", epoch, got)
			}
		}
	})
	t.Run("dropped request", func(t *testing.T) {
		c := begin(t)
		epoch := c.epoch
		for _, c.epoch = range []int32{epoch, initialEpoch, finalEpoch} {
			c.fault = drop
			c.fetch()
		}
		c.epoch = epoch
		c.wantFetch(nil, "session")
	})
	t.Run("dropped response", func(t *testing.T) {
		c := begin(t)
		c.fault = dropResponse
		c.fetch(position{"a", 0, 7})
		c.wantFetch(nil, "INVALID_FETCH_SESSION_EPOCH")
		c.epoch++
		c.wantFetch(nil, "session", "a-0 OFFSET_OUT_OF_RANGE") // the broker has changed the session
	})
	t.Run("two requests at once", func(t *testing.T) {
		c := begin(t)
		other := *c
		c.fault = func(broker wire.Handler, req *wire.Request) wire.Reply {
			other.epoch++
			other.wantFetch(nil, "session")
			return broker.Handle(t.Context(), req)
		}
		c.wantFetch(nil, "INVALID_FETCH_SESSION_EPOCH")
	})
}

func TestRecreatedTopic(t *testing.T) {
	for version, want := range map[int16][]string{
		12: {"a-0 UNKNOWN_TOPIC_OR_PARTITION", "a-0 to 0"},
		13: {"a-0 UNKNOWN_TOPIC_OR_PARTITION", "a-0 INCONSISTENT_TOPIC_ID"},
	} {
		c := newClient(t, version)
		c.wantFetch([]position{{"a", 0, 0}}, "session", "a-0 to 0")
		req := kmsg.NewPtrDeleteTopicsRequest()
		req.Version, req.TopicNames = 5, []string{"a"}
		c.send(req)
		c.wantFetch(nil, "session", want[0])
		if err := c.broker.CreateTopic("a", 1, nil); err != nil {
			t.Fatal(err)
		}
		c.wantFetch(nil, "session", want[1])
	}
}

// In front of a real cluster, a client may continue its session before the last response has come.
func TestPipelinedRequests(t *testing.T) {
	c := newClient(t, 12)
	c.produce("a", 0)
	c.fetch(position{"a", 0, 0})
	c.mode = wire.Pipelined
	send := func(positions ...position) wire.Reply {
		c.fault = func(broker wire.Handler, req *wire.Request) wire.Reply {
			return wire.Reply{Later: func() wire.Reply { return broker.Handle(t.Context(), req) }}
		}
		return c.fetch(positions...)
	}
	replies := []wire.Reply{send()}
	c.epoch++
	c.forget = []int32{0}
	replies = append(replies, send(position{"a", 1, 0}))
	ended := c.epoch + 1
	c.epoch = finalEpoch
	replies = append(replies, send(position{"a", 1, 0}))
	c.epoch = ended
	replies = append(replies, send())
	for i, want := range []string{"[session a-0 to 1, records]", "[session a-1 to 0]", "[no session a-1 to 0]", "[FETCH_SESSION_ID_NOT_FOUND]"} {
		if got := fmt.Sprint(c.summary(replies[i].Later().Response)); got != want {
			t.Errorf("response %d: got %s, want %s", i+1, got, want)
		}
	}
}

func TestNextEpoch(t *testing.T) {
	if got := []int32{nextEpoch(1), nextEpoch(math.MaxInt32 - 1), nextEpoch(math.MaxInt32)}; !slices.Equal(got, []int32{2, math.MaxInt32, 1}) {
		t.Errorf("epochs %v", got)
	}
}

func TestConcurrentRequests(t *testing.T) {
	c := newClient(t, 12)
	c.handler.next = c.broker
	c.fetch(position{"a", 0, 0})
	var wg sync.WaitGroup
	for i := range int32(8) {
		other := *c
		wg.Go(func() {
			for epoch := range int32(50) {
				other.id, other.epoch = c.id, epoch
				other.fetch(position{"a", i % 2, 0}, position{"b", epoch % 2, 0})
			}
		})
	}
	wg.Wait()
}

func TestFirstFetchKeepsOrder(t *testing.T) {
	c := newClient(t, 12)
	c.produce("a", 0)
	c.wantFetch([]position{{"a", 0, 0}, {"a", 1, 0}}, "session", "a-0 to 1, records", "a-1 to 0")
	c.produce("a", 1)
	c.wantFetch(nil, "session", "a-0 to 1, records", "a-1 to 1, records")
}
