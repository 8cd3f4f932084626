package fault

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxKeptTargets is the largest number of targets whose memory is kept for the next request.
const maxKeptTargets = 1024

// Handle passes a request to the next handler and returns its response, unless a rule
// fires.
func (in *Injector) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	rules := in.rulesByAPI.Load()
	if rules == nil || req.Mode == wire.Internal {
		return in.next.Handle(ctx, req)
	}
	reply := in.inject(ctx, req, rules)
	if asked, ok := req.Body.(*kmsg.MetadataRequest); ok {
		return reply.Then(func(reply wire.Reply) wire.Reply { return in.hideTopics(req, asked, reply) })
	}
	return reply
}

// inject applies the rules for the API of a request.
func (in *Injector) inject(ctx context.Context, req *wire.Request, rules *ruleIndex) wire.Reply {
	api := req.Body.Key()
	if 0 <= api && int(api) < len(in.requests) {
		in.requests[api].Add(1)
	}
	switch {
	case !rules.has(api) && !in.observers.Load().has(api):
		return in.next.Handle(ctx, req)
	case req.Mode == wire.Pipelined:
		return in.passPipelined(ctx, req)
	case isProduce(api) && !isAcks0(req) && in.readsRecords(rules):
		return in.injectKnowingRetries(ctx, req)
	}
	return in.injectBefore(ctx, req)
}

// injectBefore applies the rules with Phase Before.
func (in *Injector) injectBefore(ctx context.Context, req *wire.Request) wire.Reply {
	in.observe(Before, req, nil)
	f := in.fireInOutage(req)
	if f == nil {
		f = in.provokeRefresh(req)
	}
	if f == nil {
		f = in.fire(Before, req, wire.Reply{})
	}
	if f == nil {
		return in.injectAfter(ctx, req)
	}
	in.LastHit.Store(time.Now().UnixNano())
	in.delay(ctx, req.Conn, f)
	var reply wire.Reply
	if f.rule.Delay > 0 && ctx.Err() != nil { // shutting down: do not begin the request
		return wire.Reply{Action: wire.Disconnect, Reason: wire.ReasonShutdown, Fired: []wire.Firing{f.firing()}}
	}
	switch f.rule.Action {
	case DelayOnly:
		reply = in.injectAfter(ctx, req)
	case Drop:
		in.recordDrop(req.Conn)
		reply.Action = wire.DropAll
	case Kill:
		in.Kill()
		fallthrough
	case Disconnect:
		reply.Action, reply.Reason = wire.Disconnect, wire.ReasonFault
	case Outage:
		in.beginOutage(req, f)
		fallthrough
	case Error:
		reply = in.reject(ctx, req, f)
	case Crash:
		if f.rule.Lose {
			reply = in.crashUnreplicated(ctx, req, f)
			break
		}
		in.crash(req, f)
		reply.Action, reply.Reason = wire.Disconnect, wire.ReasonCrash
	case Move:
		reply = in.moveBefore(ctx, req, f)
	case Nack:
		in.reelect(f)
		reply = in.reject(ctx, req, f)
		in.nameLeaders(req, reply.Response)
	case Pause:
		in.Pause(f.rule.Pause)
		reply = in.injectAfter(ctx, req)
	}
	reply.Fired = slices.Concat([]wire.Firing{f.firing()}, reply.Fired)
	return reply
}

// injectAfter calls the next handler and applies the rules with Phase After.
func (in *Injector) injectAfter(ctx context.Context, req *wire.Request) wire.Reply {
	reply := in.passOn(ctx, in.withoutLongPoll(req))
	in.observe(After, req, reply.Result)
	f := in.fire(After, req, reply)
	in.forgetNacked(req, reply, f)
	if f == nil {
		return reply
	}
	in.LastHit.Store(time.Now().UnixNano())
	in.delay(ctx, req.Conn, f)
	switch f.rule.Action {
	case Drop:
		in.recordDrop(req.Conn)
		reply.Response, reply.Action, reply.Reason = nil, wire.DropResponses, wire.ReasonNone
	case Kill:
		in.Kill()
		fallthrough
	case Disconnect:
		reply.Response, reply.Action, reply.Reason = nil, wire.Disconnect, wire.ReasonFault
	case Outage:
		in.beginOutage(req, f)
		reply.Response, reply.Action, reply.Reason = nil, wire.Disconnect, wire.ReasonFault
	case Error:
		reply.Response = f.falseErrors(req, reply.Response)
	case Pause:
		in.Pause(f.rule.Pause)
	case Hide:
		beginHiding(req, f)
	case Throttle:
		in.throttle(ctx, req.Conn, f.rule.Throttle, &reply)
	case Crash:
		in.crash(req, f)
		reply.Response, reply.Action, reply.Reason = nil, wire.Disconnect, wire.ReasonCrash
	case Move:
		if in.move(f) {
			reply.Response = f.afterMove(req, reply.Response)
			in.nameLeaders(req, reply.Response)
		}
	case Nack:
		reply.Response = in.nackAfter(req, reply.Response, f)
	}
	reply.Fired = append(reply.Fired, f.firing())
	return reply
}

// withoutLongPoll keeps a ShareFetch from waiting for records if a rule may fire after its acknowledgements. They take effect
// at once, so the rule would fire late.
func (in *Injector) withoutLongPoll(req *wire.Request) *wire.Request {
	fetch, ok := req.Body.(*kmsg.ShareFetchRequest)
	if !ok || !wire.Acknowledges(fetch) {
		return req
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	sender := target{node: int64(req.Node()), client: req.Client}
	if !slices.ContainsFunc(in.rulesByAPI.Load().get(int16(kmsg.ShareAcknowledge), After), func(a *activeRule) bool { return a.canFireOn(&sender) }) {
		return req
	}
	changed, body := *req, *fetch
	body.MaxWaitMillis, changed.Body, changed.Frame = 0, &body, nil
	return &changed
}

// delay delays a request or its response.
func (in *Injector) delay(ctx context.Context, conn *wire.Conn, f *firedRule) {
	if f.hold == nil {
		in.wait(ctx, conn, f.rule.Delay, ctx)
		return
	}
	in.wait(ctx, conn, f.rule.Delay, f.hold.released)
	in.mu.Lock()
	defer in.mu.Unlock()
	f.hold.requests--
}

// throttle does what a broker does with a client that exceeds its quota. Since Kafka 2.0 the
// response is sent at once, and the next request waits (KIP-219).
func (in *Injector) throttle(ctx context.Context, conn *wire.Conn, d time.Duration, reply *wire.Reply) {
	if reply.Response != nil {
		reply.Response = wire.WithThrottle(reply.Response, throttleMillis(d))
	}
	reply.Mute = func() { in.wait(ctx, conn, d, ctx) }
}

// throttleMillis returns the field throttle_time_ms. It is never 0, because that means no throttling.
func throttleMillis(d time.Duration) int32 {
	return int32(max(d, time.Millisecond) / time.Millisecond)
}

// fire returns the first rule that fires on a request, or nil. It counts the request as preempted for later rules
// that match.
func (in *Injector) fire(phase Phase, req *wire.Request, reply wire.Reply) *firedRule {
	api := req.Body.Key()
	if len(in.rulesByAPI.Load().get(api, phase)) == 0 {
		return nil
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	rules := inTurn(in.rulesByAPI.Load().rulesFor(req.Body, phase)) // again, because they may have changed
	targets := in.targetsLocked(rules, req, reply.Result)
	var first *activeRule
	for _, a := range rules {
		switch {
		case hasLagAction(a): // see lagOf
		case a.isShared() && in.IsExempt(req.Client):
		case in.aim.misses(a, req), !a.check(targets):
		case a.rule.needsRecords() && !returnsRecords(reply.Result):
			a.noRecords++
		case a.rule.Action == Nack && !a.rule.canNack(req, targets):
			a.noAcknowledgement++
		case first != nil:
			a.preempted++
		case !a.shouldFire():
		case a.rule.changesResponse() && !hasResponse(req, reply):
			a.noResponse++
		default:
			first = a
		}
	}
	if first == nil {
		return nil
	}
	if first.fired == 0 {
		in.beginReactionLocked(first, req)
	}
	in.notifyLocked()
	return first.fire(targets)
}

// targetsLocked returns the targets of a request. They are valid until in.mu is unlocked.
func (in *Injector) targetsLocked(rules []*activeRule, req *wire.Request, result kmsg.Response) []target {
	if cap(in.targets) > maxKeptTargets {
		in.targets = nil
	}
	in.targets = appendTargets(in.targets[:0], req, in.ProducerTag)
	if slices.ContainsFunc(rules, func(a *activeRule) bool { return len(a.rule.Offset) > 0 }) {
		setOffsets(in.targets, req, result)
	}
	if result != nil && slices.ContainsFunc(rules, hasNackAction) {
		in.markFirstStored(in.targets, req, result)
	}
	return in.targets
}

// failingActions give the client an error, or no response.
var failingActions = []Action{Drop, Disconnect, Error, Nack, Move, Outage, Crash, Kill}

// KeepsFromBroker reports whether the broker does not handle what a rule fires on.
func KeepsFromBroker(r Rule) bool {
	return r.Phase == Before && slices.Contains(failingActions, r.Action)
}

// changesResponse reports whether the rule needs a response to change.
func (r *Rule) changesResponse() bool {
	return r.Phase == After && (r.Action == Error || r.Action == Nack)
}

func hasResponse(req *wire.Request, reply wire.Reply) bool {
	return reply.Response != nil && reply.Action == wire.Respond && !req.Conn.DropsResponses()
}

// reject returns the rule's error for the part of a request that matches, and passes the rest to the next handler.
func (in *Injector) reject(ctx context.Context, req *wire.Request, f *firedRule) wire.Reply {
	if f.failsRequest(req) {
		return wire.Reject(req, f.code, f.message())
	}
	serve := func(rest *wire.Request) wire.Reply { return in.injectAfter(ctx, rest) }
	reply, _ := wire.RejectPartitions(req, f.appliesTo(), f.code, f.message(), serve)
	return reply
}

// falseErrors returns a response with the rule's error in place of what the broker
// returned for the part that matches.
func (f *firedRule) falseErrors(req *wire.Request, resp kmsg.Response) kmsg.Response {
	if f.failsRequest(req) {
		return wire.ErrorResponse(req.Body, f.code, f.message())
	}
	appliesTo := f.appliesTo()
	matched, _ := wire.SplitPartitions(req, appliesTo)
	return wire.MergeResponses(wire.ExcludePartitions(resp, appliesTo), wire.TopicErrorResponse(matched.Body, f.code, f.message()))
}

// failsRequest reports whether the error is one of the request as a whole, and not of its topics or partitions.
func (f *firedRule) failsRequest(req *wire.Request) bool {
	return f.partitions == nil && !wire.IsTopicError(req.Body, f.code)
}

func (f *firedRule) message() string { return "fault: " + f.text }

// appliesTo returns a function that reports whether the rule applies to a partition. A
// request may name a topic without partitions, which means all of them.
func (f *firedRule) appliesTo() func(wire.TopicPartition) bool {
	if f.partitions == nil {
		return func(wire.TopicPartition) bool { return true }
	}
	set := make(map[wire.TopicPartition]bool, len(f.partitions))
	for _, tp := range f.partitions {
		set[tp] = true
	}
	return func(tp wire.TopicPartition) bool {
		return set[tp] || set[wire.TopicPartition{Topic: tp.Topic, Partition: -1}]
	}
}

func (f *firedRule) firing() wire.Firing {
	return wire.Firing{Rule: f.text, Name: f.rule.Name, After: f.rule.Phase == After, Partitions: f.partitions}
}

// isAcks0 reports whether the client expects no response.
func isAcks0(req *wire.Request) bool {
	produce, ok := req.Body.(*kmsg.ProduceRequest)
	return ok && produce.Acks == 0
}
