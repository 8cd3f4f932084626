package fault

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An observer is a rule with the action Observe. Observers have their own index, so the code that fires faults never sees one.

// IsObserver reports whether the rule only counts requests. Such a rule is no fault, and need not fire.
func (r Rule) IsObserver() bool { return r.Action == Observe }

// scheduleKeys choose the matches on which a rule fires. An observer takes none of them.
var scheduleKeys = []string{"nth", "every", "for", "times", "chance"}

// checkObserverKey returns an error if the rule is an observer and cannot have the key.
func (p *parser) checkObserverKey(t token, k *key) error {
	if p.rule.IsObserver() && slices.Contains(scheduleKeys, k.name) {
		return p.fail(t, "observe with "+k.name, "only conditions and name, because observe counts every match", "")
	}
	return nil
}

// observe counts a request for each observer that it matches. result is the broker's response, nil with Before.
func (in *Injector) observe(phase Phase, req *wire.Request, result kmsg.Response) {
	if len(in.observers.Load().get(req.Body.Key(), phase)) == 0 {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	observers := in.observers.Load().rulesFor(req.Body, phase) // again, because they may have changed
	targets := in.targetsLocked(observers, req, result)
	for _, a := range observers {
		if a.check(targets) {
			a.matched++
			a.fired++
			in.notifyLocked()
		}
	}
}
