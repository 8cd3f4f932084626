package fault

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// A pipelined request is sent to a real cluster before the earlier requests of its connection have their responses.
// That is allowed only while no rule can fire on it, see MayPipeline. Rules still count the requests that match.

// MayPipeline reports whether no rule can fire on a request for this API from a client to a broker.
func (in *Injector) MayPipeline(api int16, node int32, client string) bool {
	if !in.rulesByAPI.Load().has(api) {
		return true
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	sender := target{node: int64(node), client: client}
	for _, phase := range []Phase{Before, After} {
		for _, a := range in.rulesByAPI.Load().get(api, phase) {
			if a.canFireOn(&sender) {
				return false
			}
		}
	}
	return true
}

// canFireOn reports whether the rule can fire on requests of a client to a broker. It compares only the conditions
// client and node, because the rest of a request is not known before it arrives.
func (a *activeRule) canFireOn(sender *target) bool {
	if a.outage.Load() != nil || a.hiding.Load() != nil {
		return true // it has to see the later batches
	}
	isActive := !a.isSpent() || a.isLagging()
	return isActive && a.rule.firstMismatch(sender) > clientMatcher
}

// passPipelined passes on a pipelined request for whose API there are rules.
func (in *Injector) passPipelined(ctx context.Context, req *wire.Request) wire.Reply {
	sent := in.markPipelinedRetries(req)
	in.observe(Before, req, nil)
	in.count(Before, req, nil)
	return in.next.Handle(ctx, req).Then(func(reply wire.Reply) wire.Reply {
		in.unacknowledged.settle(sent, reply.Result)
		in.observe(After, req, reply.Result)
		in.count(After, req, reply.Result)
		return reply
	})
}

// count counts a pipelined request for the rules that it matches. Rules that were added after it had arrived ignore it.
func (in *Injector) count(phase Phase, req *wire.Request, result kmsg.Response) {
	in.mu.Lock()
	defer in.mu.Unlock()
	rules := in.rulesByAPI.Load().rulesFor(req.Body, phase)
	if len(rules) == 0 {
		return
	}
	sender := target{node: int64(req.Node()), client: req.Client}
	targets := in.targetsLocked(rules, req, result)
	for _, a := range rules {
		if !a.canFireOn(&sender) && !in.aim.misses(a, req) && a.check(targets) {
			a.matched++
		}
	}
}
