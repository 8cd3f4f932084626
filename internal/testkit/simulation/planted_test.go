package simulation

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A bug makes the verdict or the broker wrong. Clients are as without it.
type bug struct {
	name     string
	plans    func(seed uint64) plan
	misses   func(*wire.Request) bool         // the journal does not see the request
	reply    func(*wire.Request, *wire.Reply) // changes the reply that the journal sees
	done     func(*partitionResponse)         // changes what the broker did
	response func(*partitionResponse)         // changes what the client gets
	report   func(*verdict.Report)
	request  func(*world, *wire.Request)            // changes the request that the broker gets
	api      kmsg.Key                               // of these requests, Produce by default
	result   func(*world, kmsg.Response)            // changes what the broker returns
	crash    func(*wire.Server, int32, wire.Firing) // replaces the crash of a broker
	rule     func(*fault.Rule)                      // changes a rule before it is added
	setUp    func(*world)                           // changes the brokers before clients start
	keeps    bool                                   // requests that a rule holds are not released

	replies sync.Map // by request, before they were changed
}

// maxHistories is the number of histories within which each bug has to be found.
const maxHistories = 300

// TestPlantedBugs plants bugs that the checks must find so often that TestVerdicts would fail.
func TestPlantedBugs(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	var produced atomic.Int64
	for _, b := range append(clusterBugs(), []*bug{
		{name: "a lost response is a success", reply: func(_ *wire.Request, r *wire.Reply) {
			if r.Result != nil && r.Action != wire.NoResponse {
				r.Action, r.Response = wire.Respond, r.Result
			}
		}},
		{name: "a success is an error", response: func(p *partitionResponse) { p.ErrorCode = kerr.RequestTimedOut.Code }},
		{name: "a rejected batch is stored", reply: func(req *wire.Request, r *wire.Reply) {
			if req.Body.Key() == int16(kmsg.Produce) {
				r.Result = changed(cmp.Or(r.Result, r.Response), func(p *partitionResponse) {
					if p.ErrorCode != 0 {
						p.ErrorCode, p.BaseOffset = 0, 1000
					}
				})
			}
		}},
		{name: "another base offset", done: func(p *partitionResponse) { p.BaseOffset++ }},
		{name: "no rule fired", reply: func(_ *wire.Request, r *wire.Reply) { r.Fired = nil }},
		{name: "a delivery is missed", misses: func(r *wire.Request) bool {
			_, ok := r.Body.(*kmsg.ProduceRequest)
			return ok && produced.Add(1)%5 == 0
		}},
		{name: "a commit is an abort", plans: drawTransactionPlan, setUp: func(w *world) {
			w.Broker.OnMarker(func(topic string, partition int32, offset, producerID int64, _ bool) {
				w.Journal.Marker(topic, partition, offset, producerID, false)
			})
		}},
		{name: "doubts are dropped", plans: drawTransactionPlan, report: func(r *verdict.Report) {
			for i := range r.Topics {
				r.Topics[i].Doubts = nil
			}
		}},
		{name: "fetches are missed", plans: drawConsumerPlan, misses: func(r *wire.Request) bool { return r.Body.Key() == int16(kmsg.Fetch) }},
		{name: "a finding is dropped", report: func(r *verdict.Report) {
			for i := range r.Topics {
				if f := r.Topics[i].Findings; len(f) > 1 {
					r.Topics[i].Findings = f[1:]
				}
			}
		}},
		{name: "exactly once in spite of findings", report: state(verdict.NotExactlyOnce, verdict.ExactlyOnce)},
		{name: "pending is not exactly once", report: state(verdict.Pending, verdict.NotExactlyOnce)},
		{name: "pending is exactly once", report: state(verdict.Pending, verdict.ExactlyOnce)},
	}...) {
		t.Run(b.name, func(t *testing.T) {
			draw := b.plans
			if draw == nil {
				draw = drawPlan
			}
			t.Parallel()
			found := map[string]int{}
			for s := simtest.FirstSeed(); s < simtest.FirstSeed()+maxHistories; s++ {
				for name := range b.causes(t, draw(s)) {
					if found[name]++; found[name] > ceiling(name, usualHistories) {
						t.Logf("found after %d histories: %s", s-simtest.FirstSeed()+1, name)
						return
					}
				}
			}
			t.Errorf("not found in %d histories: %v", maxHistories, found)
		})
	}
}

// causes returns the problems that a history has only with the bug.
func (b *bug) causes(t *testing.T, p plan) map[string]string {
	with := play(t, p, b).problems
	if len(with) > 0 {
		for name := range play(t, p, nil).problems {
			delete(with, name)
		}
	}
	return with
}

func state(from, to verdict.State) func(*verdict.Report) {
	return func(r *verdict.Report) {
		for i := range r.Topics {
			if r.Topics[i].State == from {
				r.Topics[i].State, r.State = to, to
			}
		}
	}
}

type partitionResponse = kmsg.ProduceResponseTopicPartition

// changed returns a changed copy of a Produce response, and any other as it is.
func changed(resp kmsg.Response, change func(*partitionResponse)) kmsg.Response {
	produce, ok := resp.(*kmsg.ProduceResponse)
	if !ok || change == nil {
		return resp
	}
	c := *produce
	c.Topics = slices.Clone(c.Topics)
	for i := range c.Topics {
		c.Topics[i].Partitions = slices.Clone(c.Topics[i].Partitions)
		for j := range c.Topics[i].Partitions {
			change(&c.Topics[i].Partitions[j])
		}
	}
	return &c
}

// inBroker returns the handler in front of the broker.
func (b *bug) inBroker(w *world, next wire.Handler) wire.Handler {
	if b == nil || b.request == nil && b.result == nil {
		return next
	}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if b.request != nil && req.Body.Key() == int16(b.api) {
			changed := *req
			b.request(w, &changed)
			req = &changed
		}
		reply := next.Handle(ctx, req)
		if b.result != nil {
			b.result(w, reply.Result)
		}
		return reply
	})
}

// below returns the handler after the journal.
func (b *bug) below(next wire.Handler) wire.Handler {
	if b == nil {
		return next
	}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		if req.Mode != wire.Internal {
			b.replies.Store(req, reply)
			reply.Result, reply.Response = changed(reply.Result, b.done), changed(reply.Response, b.response)
			if b.reply != nil {
				b.reply(req, &reply)
			}
		}
		return reply
	})
}

// above returns the handler in front of the journal. Clients get the reply without the bug.
func (b *bug) above(journal, below wire.Handler) wire.Handler {
	if b == nil {
		return journal
	}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if b.misses != nil && b.misses(req) {
			return below.Handle(ctx, req)
		}
		reply := journal.Handle(ctx, req)
		if right, ok := b.replies.LoadAndDelete(req); ok {
			mute := reply.Mute // the journal's
			reply = right.(wire.Reply)
			reply.Mute = mute
		}
		return reply
	})
}
