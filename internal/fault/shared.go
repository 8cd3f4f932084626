package fault

import (
	"maps"
	"slices"
	"sync"
)

// A shared rule applies to many tests. It need not fire in each, and it gives way to the rules of a test.

// A role is how a rule in force relates to the shared rules.
type role uint8

const (
	roleOwn    role = iota // it replaces those that could hit the same request
	roleShared             // it is one of them
	roleBeside             // they stay, see inTurn
)

func (a *activeRule) isShared() bool { return a.role == roleShared }

// Replaces reports whether a test's own rule ends a shared rule.
func Replaces(own, shared Rule) bool {
	if shared.IsObserver() { // it disturbs no other rule, but a name or a text must mean one rule
		return own.String() == shared.String() || own.Name != "" && own.Name == shared.Name
	}
	return !own.IsObserver() && mayHitSameRequest(&own, &shared) // the shared fault could fire in place of the test's own
}

// A Tally has the most telling status of each shared fault in all tests, for at most MaxRules rules. The zero value is empty.
// It is safe for concurrent use.
type Tally struct {
	mu     sync.Mutex
	byRule map[string]Status
}

// Record adds what a rule has done in one test. It may be called again for the same test.
func (t *Tally) Record(now Status) {
	if now.Rule.IsObserver() {
		return // it need not fire
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rule := now.Rule.String()
	before, known := t.byRule[rule]
	if before.Fired > 0 {
		return
	}
	if !known && len(t.byRule) == MaxRules {
		return
	}
	if t.byRule == nil {
		t.byRule = map[string]Status{}
	}
	if now.Fired > 0 || now.Seen >= before.Seen {
		t.byRule[rule] = now
	}
}

// Status returns that of each rule, sorted by their texts.
func (t *Tally) Status() (all []Status) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, rule := range slices.Sorted(maps.Keys(t.byRule)) {
		all = append(all, t.byRule[rule])
	}
	return all
}

func (a *activeRule) isOwnFault() bool { return !a.isShared() && !a.rule.IsObserver() }

// Share adds a shared rule, unless a rule in force replaces it. A rule that Add adds later replaces it, too, and Unfired leaves it out.
// The errors are those of Add.
func (in *Injector) Share(r Rule) error {
	_, err := in.add(r, roleShared)
	return err
}

// AddBeside is Add for a rule that belongs to no test. It replaces no shared rule.
func (in *Injector) AddBeside(r Rule) (Rule, error) { return in.add(r, roleBeside) }

// inTurn returns rules in the order in which they may fire on a request. A rule beside the shared ones comes before them if it fails
// the request, because it would hardly fire otherwise. Any other comes last: a delay would fire instead of the rule that drops the ack.
func inTurn(rules []*activeRule) []*activeRule {
	isBeside := func(a *activeRule) bool { return a.role == roleBeside }
	if !slices.ContainsFunc(rules, isBeside) || !slices.ContainsFunc(rules, (*activeRule).isShared) {
		return rules
	}
	turn := func(a *activeRule) int {
		switch {
		case a.isShared():
			return 1
		case isBeside(a) && !slices.Contains(failingActions, a.rule.Action):
			return 2
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(rules), func(a, b *activeRule) int { return turn(a) - turn(b) })
}

// SetBeside treats the rules with these texts as if AddBeside had added them, because their test has ended.
func (in *Injector) SetBeside(rules []string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, a := range in.rules {
		if a.role == roleOwn && slices.Contains(rules, a.text) {
			a.role = roleBeside
		}
	}
}

// Unshare removes the shared rules. Requests that they hold go on.
func (in *Injector) Unshare() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.removeLocked((*activeRule).isShared)
}

// UnshareFor removes the shared rules that a test's own rule would replace. It is for a fault that is no rule.
func (in *Injector) UnshareFor(own Rule) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.removeReplacedLocked(own)
}

// HasSharedFault reports whether a shared rule is in force that is no observer.
func (in *Injector) HasSharedFault() bool {
	return len(in.statusWhere(func(a *activeRule) bool { return a.isShared() && !a.rule.IsObserver() })) > 0
}

// OwnStatus is Status without observers and shared rules.
func (in *Injector) OwnStatus() []Status { return in.statusWhere((*activeRule).isOwnFault) }

// SharedStatus returns the most telling status of each fault that Share has added, also if it was removed or reset since.
func (in *Injector) SharedStatus() []Status {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.tallySharedLocked()
	return in.sharedTally.Status()
}

// tallySharedLocked has to be called before a shared rule loses its counters.
func (in *Injector) tallySharedLocked() {
	for _, a := range in.rules {
		if a.isShared() {
			in.sharedTally.Record(a.status(in.requestCounts()))
		}
	}
}

// isReplacedLocked reports whether a test's own rule in force replaces a shared rule.
func (in *Injector) isReplacedLocked(shared Rule) bool {
	return slices.ContainsFunc(in.rules, func(a *activeRule) bool { return a.role == roleOwn && Replaces(a.rule, shared) })
}

// removeReplacedLocked removes the shared rules that a test's own rule replaces.
func (in *Injector) removeReplacedLocked(own Rule) {
	isReplaced := func(a *activeRule) bool { return a.isShared() && Replaces(own, a.rule) }
	if slices.ContainsFunc(in.rules, isReplaced) { // else the index need not be rebuilt
		in.removeLocked(isReplaced)
	}
}
