package fault

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// This file has the action lag. A lagging partition stays in the response, because the Java client rejects a full response that
// lacks one. It has its true high watermark, because librdkafka would otherwise report the end of the partition.

// lagCheckInterval is how often a waiting Fetch checks whether its lag has ended. Nothing can interrupt a Fetch at a real cluster.
const lagCheckInterval = 100 * time.Millisecond

// A lag is what the rules with the action lag do to one Fetch.
type lag struct {
	rules      []*activeRule
	partitions map[wire.TopicPartition]bool
	fired      []wire.Firing // of the rules whose lag begins with this Fetch
}

// isLagging reports whether the rule has fired, and its lag has not ended.
func (a *activeRule) isLagging() bool { return time.Now().Before(a.lagEnds) }

func hasLagAction(a *activeRule) bool { return a.rule.Action == Lag }

// passOn passes a request to the next handler. A Fetch returns no records for the partitions that lag.
func (in *Injector) passOn(ctx context.Context, req *wire.Request) wire.Reply {
	l := in.lagOf(req)
	if l == nil {
		return in.next.Handle(ctx, req)
	}
	reply := in.fetchDuringLag(ctx, req, l)
	reply.Fired = append(reply.Fired, l.fired...)
	return reply
}

// lagOf fires the rules with the action lag on a request. It returns nil if no rule lags for the request.
// Unlike other rules, several can fire on one request, because the records of a later rule would otherwise pass.
func (in *Injector) lagOf(req *wire.Request) *lag {
	api := req.Body.Key()
	if !slices.ContainsFunc(in.rulesByAPI.Load().get(api, Before), hasLagAction) {
		return nil
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	rules := in.rulesByAPI.Load().get(api, Before) // again, because they may have changed
	targets := in.targetsLocked(rules, req, nil)
	l := &lag{partitions: map[wire.TopicPartition]bool{}}
	for _, a := range rules {
		if !hasLagAction(a) || !a.check(targets) {
			continue
		}
		if a.shouldFire() {
			l.fired = append(l.fired, in.beginLagLocked(a, req, targets))
		}
		if !a.isLagging() {
			continue
		}
		l.rules = append(l.rules, a)
		for _, tp := range a.rule.matchingPartitions(targets) {
			l.partitions[tp] = true
		}
	}
	if l.rules == nil && l.fired == nil {
		return nil
	}
	return l
}

func (in *Injector) beginLagLocked(a *activeRule, req *wire.Request, targets []target) wire.Firing {
	a.lagEnds = time.Now().Add(a.rule.Lag)
	in.LastHit.Store(time.Now().UnixNano())
	in.beginReactionLocked(a, req)
	in.notifyLocked()
	return a.fire(targets).firing()
}

// hasEnded reports whether the lag of any rule has ended.
func (in *Injector) hasEnded(l *lag) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(l.rules, func(a *activeRule) bool { return !a.isLagging() })
}

// fetchDuringLag waits for records in the partitions that do not lag, in steps of lagCheckInterval. After each step it reads the
// offsets of the lagging partitions, so they are never older than the records of the response.
func (in *Injector) fetchDuringLag(ctx context.Context, req *wire.Request, l *lag) wire.Reply {
	lagging, others := wire.SplitPartitions(req, func(tp wire.TopicPartition) bool { return l.partitions[tp] })
	if lagging == nil {
		return in.next.Handle(ctx, req) // for example, the Fetch that ends a session names no partition
	}
	fetch := req.Body.(*kmsg.FetchRequest)
	deadline := time.Now().Add(time.Duration(fetch.MaxWaitMillis) * time.Millisecond)
	var wait time.Duration // none in the first step, because a lagging partition may have an error
	for {
		began := time.Now()
		records := in.awaitRecords(ctx, req.Conn, others, wait)
		if others != nil && !isFetched(records) {
			return records
		}
		endedEarly := time.Since(began) < wait // for example, the response is full, or the connection is closed
		reply := in.fetchOffsets(ctx, lagging)
		if !isFetched(reply) {
			return reply
		}
		reply.Response = wire.MergeResponses(records.Response, reply.Response)
		reply.Result = reply.Response
		if endedEarly || endsWait(fetch, reply.Response.(*kmsg.FetchResponse)) {
			return reply
		}
		wait = min(time.Until(deadline), lagCheckInterval).Truncate(time.Millisecond)
		if wait <= 0 || in.hasEnded(l) {
			return reply
		}
	}
}

// awaitRecords passes on a Fetch that waits for at most d. If req is nil because all partitions lag, it only waits, so that the
// client does not spin.
func (in *Injector) awaitRecords(ctx context.Context, conn *wire.Conn, req *wire.Request, d time.Duration) wire.Reply {
	if req == nil {
		conn.Wait(ctx, d)
		return wire.Reply{}
	}
	reply := in.next.Handle(ctx, withMaxWait(req, d))
	if resp, ok := reply.Response.(*kmsg.FetchResponse); ok {
		conn.CopyRecords(resp) // the gateway reuses the memory of a response for the next one
	}
	return reply
}

// fetchOffsets returns the response to a Fetch at once, and without its records.
func (in *Injector) fetchOffsets(ctx context.Context, req *wire.Request) wire.Reply {
	req = withMaxWait(req, 0)
	req.Body.(*kmsg.FetchRequest).MaxBytes = 1 // a broker then returns only one batch
	reply := in.next.Handle(ctx, req)
	if resp, ok := reply.Response.(*kmsg.FetchResponse); ok {
		for _, p := range wire.FetchResults(resp) {
			p.RecordBatches, p.AbortedTransactions = []byte{}, p.AbortedTransactions[:0]
		}
	}
	return reply
}

// endsWait reports whether a broker sends a response before the wait of its request is over.
func endsWait(req *kmsg.FetchRequest, resp *kmsg.FetchResponse) bool {
	bytes := 0
	for _, p := range wire.FetchResults(resp) {
		if p.ErrorCode != 0 {
			return true
		}
		if p.DivergingEpoch.EndOffset >= 0 || p.PreferredReadReplica >= 0 {
			return true // the client has to go back, or to ask another broker
		}
		bytes += len(p.RecordBatches)
	}
	return bytes >= int(min(req.MinBytes, req.MaxBytes))
}

// isFetched reports whether a reply has a Fetch response without an error for the whole request.
func isFetched(reply wire.Reply) bool {
	resp, ok := reply.Response.(*kmsg.FetchResponse)
	return ok && resp.ErrorCode == 0
}

// withMaxWait returns a copy of a Fetch that waits for at most d.
func withMaxWait(req *wire.Request, d time.Duration) *wire.Request {
	changed, body := *req, *req.Body.(*kmsg.FetchRequest)
	body.MaxWaitMillis = int32(d.Milliseconds())
	changed.Body, changed.Frame = &body, nil
	return &changed
}

// checkLagAPI returns an error if the rule has the action lag and another API than Fetch. t is the API's token.
func (p *parser) checkLagAPI(t token) error {
	if p.rule.Action != Lag {
		return nil
	}
	switch kmsg.Key(p.rule.API) {
	case kmsg.Fetch:
		return nil
	case kmsg.ShareFetch:
		return p.fail(t, "lag does not work with share_fetch", "fetch, because the broker chooses the records of a share consumer and locks them", "")
	case kmsg.Produce:
		return p.fail(t, "lag has no effect on produce", "fetch, or error NOT_LEADER_OR_FOLLOWER with partition=N and for=DURATION", "")
	}
	return p.fail(t, "lag has no effect on "+p.rule.api(), "fetch, or delay DURATION", "")
}
