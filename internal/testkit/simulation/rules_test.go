package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// Names of rules.
const (
	countedRule = "counted" // it is the first rule, so no other one keeps it from firing
	heldRule    = "held"    // it holds a request
)

// drawCountedRule draws a rule whose firings can be predicted.
func drawCountedRule(r *rand.Rand, brokers int) string {
	node := fmt.Sprintf("times=all node=%d", cluster.FirstNode+r.IntN(brokers))
	return "delay 5ms before " + oneOf(r, "produce", "end_txn txn=c1-txn-0", "txn_offset_commit group=c1-group") + " name=" + countedRule + " " +
		oneOf(r, "every=2", "every=3", "for=200ms", node)
}

// A ruleCount says how often the counted rule had to fire, and how often it did.
type ruleCount struct {
	rule    fault.Rule
	matched []time.Time
	fired   int
}

func (c *ruleCount) matches(req *wire.Request) bool {
	r, _ := coordinates(req.Body)
	return c.rule.Name == countedRule && c.rule.API == req.Body.Key() && (c.rule.Node == nil || c.rule.Node[0].First == int64(req.Node())) &&
		(c.rule.Txn == nil || c.rule.Txn[0] == r.Key) && (c.rule.Group == nil || c.rule.Group[0] == r.Key)
}

// want returns how often the rule had to fire.
func (c *ruleCount) want() int {
	n := 0
	for _, at := range c.matched {
		if c.rule.For == 0 || at.Before(c.matched[0].Add(c.rule.For)) {
			n++
		}
	}
	return n / max(c.rule.Every, 1)
}

// addRules adds the rules of the plan.
func (w *world) addRules() error {
	w.throttles = map[string]time.Duration{}
	for _, sentence := range w.plan.rules {
		rule, err := fault.Parse(sentence)
		if err != nil {
			return err
		}
		if rule.Name == countedRule {
			w.counted.rule = rule
		}
		throttle := rule.Throttle
		if w.bug != nil && w.bug.rule != nil {
			w.bug.rule(&rule)
		}
		if rule, err = w.Faults.Add(rule); err != nil {
			return err
		}
		w.throttles[rule.String()] = throttle
	}
	return nil
}

// watchRules checks when rules fire, and that a client that is throttled has to wait.
func (w *world) watchRules(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if req.Mode == wire.Internal {
			return next.Handle(ctx, req)
		}
		var l *link
		w.truth.locked(func() {
			if l = w.truth.links[req.Conn.Port]; time.Now().Before(l.throttled) && !l.crashed {
				w.problem("not throttled", "%T %v after the start", req.Body, time.Since(w.Began))
			}
			if w.counted.matches(req) {
				w.counted.matched = append(w.counted.matched, time.Now())
			}
		})
		reply := next.Handle(ctx, req)
		w.truth.locked(func() {
			for _, f := range reply.Fired {
				if w.truth.fired[f.Rule] = true; f.Name == countedRule {
					w.counted.fired++
				}
				if d := w.throttles[f.Rule]; d > 0 {
					l.throttled = time.Now().Add(d)
				}
			}
		})
		return reply
	})
}

// checkRules checks how often the counted rule fired.
func (w *world) checkRules() {
	if want := w.counted.want(); w.counted.fired != want {
		w.problem("wrong firings", "%q fired %d times on %d requests, want %d", w.counted.rule, w.counted.fired, len(w.counted.matched), want)
	}
}

// releaseHeld waits until a rule holds a request, and releases it after a while.
func (w *world) releaseHeld(ctx context.Context) {
	if w.Faults.WaitFired(ctx, heldRule, 1) != nil || w.bug != nil && w.bug.keeps {
		return
	}
	w.truth.locked(func() {
		if s, _ := w.Faults.Lookup(heldRule); s.Held != 1 && len(w.truth.crashes) == 0 {
			w.problem("nothing is held", "%+v", s)
		}
	})
	<-time.After(time.Duration(w.plan.seed%20) * 100 * time.Millisecond)
	w.Faults.Release(heldRule) // its broker may have crashed
}
