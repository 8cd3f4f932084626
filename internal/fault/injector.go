package fault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// MaxRules is how many rules an Injector holds. Every request is compared with each rule
// for its API.
const MaxRules = 1000

var (
	// ErrNameTaken is returned for a second rule with the same name.
	ErrNameTaken = errors.New("that name is taken")
	// ErrFull is returned if there are MaxRules rules.
	ErrFull = fmt.Errorf("no more than %d fault rules can be in force", MaxRules)
	// ErrNoSuchRule is returned if no rule in force has the name or the text.
	ErrNoSuchRule = errors.New("no such fault rule")
	// ErrNeverFires is returned by WaitFired if the rule cannot fire so often.
	ErrNeverFires = errors.New("it cannot fire")
	// ErrNotFired is returned by WaitFired if its context ends first.
	ErrNotFired = errors.New("has not fired in time")
	// ErrNothingHeld is returned when a rule to release holds no request.
	ErrNothingHeld = errors.New("it holds no request now")
)

// An Injector applies fault rules to the requests that it passes to the next handler, and
// to the responses. It is safe for concurrent use.
type Injector struct {
	// Cluster is needed for the actions crash, move and nack. It has to be set before the first rule is added.
	Cluster Cluster
	// Kill is needed for the action kill, and has to be set like Cluster. It returns when the program is dead.
	Kill func()
	// Pause is needed for the action pause, and has to be set like Cluster. It returns when the program is stopped, and
	// lets it continue after the duration.
	Pause func(time.Duration)
	// ProducerTag is the tag that a rule may leave out of a producer id. It has to be set before the first request.
	ProducerTag producer.Tag
	// IsExempt reports whether shared rules leave a client alone. It has to be set before the first request, and must take no lock.
	IsExempt func(client string) bool
	// FollowsRetries lets a Reaction also know a retry that has new timestamps, as those of kafka-go have.
	FollowsRetries atomic.Bool
	// MaxOutageBytes ends an outage that has rejected so many bytes of records. 0 is no limit.
	MaxOutageBytes atomic.Int64
	// LastHit is the Unix time in nanoseconds at which a rule or an outage has last hit a request.
	LastHit atomic.Int64

	seed uint64
	next wire.Handler

	// requests has the number of requests of each API, by key. It is counted only while there are
	// rules.
	requests []atomic.Uint64

	// rulesByAPI is replaced as a whole, so that a request without a rule for its API takes
	// no lock. It is nil while there are no rules.
	rulesByAPI atomic.Pointer[ruleIndex]
	// observers has the rules with the action Observe, which rulesByAPI leaves out. Both are nil together.
	observers atomic.Pointer[ruleIndex]

	unacknowledged unacknowledged // has its own lock
	nacked         unacknowledged // the stored records whose acknowledgement the action Nack has dropped
	sharedTally    Tally          // see SharedStatus

	// mu guards the fields below. It is never held during a delay or while the next handler
	// runs.
	mu               sync.Mutex
	asked, askedText string // the last argument of findLocked, and its normal form
	rules            []*activeRule
	aim              aim
	dropped          []*wire.Conn    // see recordDrop
	targets          []target        // reused from request to request
	delaysEnded      context.Context // done while delays are suspended, see SuspendDelays
	endDelays        context.CancelFunc
	suspensions      int           // calls of SuspendDelays that resume has not undone yet
	changed          chan struct{} // closed when a rule fires or is removed; nil if nobody waits for that
}

// A Cluster has the brokers and leaders that rules with the actions crash, move and nack change.
type Cluster interface {
	// CheckMove returns why leaders and coordinators cannot move, nil if they can.
	CheckMove() error
	// HasOneBroker reports whether a leader or a coordinator can only take over from itself.
	HasOneBroker() bool
	// Reelect gives the leader of a partition a new epoch, which only producers notice. A real cluster ignores it.
	Reelect(wire.TopicPartition)
	// NameLeaders adds the leader of each partition that has the error NOT_LEADER_OR_FOLLOWER (KIP-951). A real cluster adds none.
	NameLeaders(*wire.Request, *kmsg.ProduceResponse)
	// CrashNode crashes a broker because a rule fired.
	CrashNode(node int32, c cluster.Crash, cause wire.Firing)
	// MoveLeaderOf lets another broker lead a partition, and reports whether one could.
	MoveLeaderOf(wire.TopicPartition) bool
	// MoveCoordinatorOf lets another broker coordinate a group, or else a transactional id.
	MoveCoordinatorOf(group, txn string) bool
}

// New returns an Injector without rules. The seed determines when rules with a chance fire.
func New(seed uint64, next wire.Handler) *Injector {
	highestKey := slices.MaxFunc(wire.APIs(), func(a, b wire.API) int { return int(a.Key) - int(b.Key) }).Key
	in := &Injector{seed: seed, next: next, requests: make([]atomic.Uint64, highestKey+1), IsExempt: func(string) bool { return false }}
	in.delaysEnded, in.endDelays = context.WithCancel(context.Background())
	return in
}

// Add adds a rule after the others and returns it in canonical form. The error is a
// *SyntaxError for a rule that [Parse] does not accept, ErrNameTaken, ErrFull, ErrNoProgram, or for the action move that of
// Cluster.CheckMove.
func (in *Injector) Add(r Rule) (Rule, error) { return in.add(r, roleOwn) }

func (in *Injector) add(r Rule, as role) (Rule, error) {
	r, err := Parse(r.String())
	if err != nil {
		return Rule{}, err
	}
	if err := in.checkProgram(r.Action); err != nil {
		return Rule{}, fmt.Errorf("fault %q: %w", r, err)
	}
	if err := in.checkCluster(&r); err != nil {
		return Rule{}, fmt.Errorf("fault %q: %w", r, err)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if as == roleShared && in.isReplacedLocked(r) {
		return r, nil
	}
	if as == roleOwn {
		in.removeReplacedLocked(r)
	}
	if len(in.rules) == MaxRules {
		return Rule{}, ErrFull
	}
	if i := slices.IndexFunc(in.rules, func(a *activeRule) bool { return r.Name != "" && a.rule.Name == r.Name }); i >= 0 {
		return Rule{}, fmt.Errorf("fault %q: %w by %q", r, ErrNameTaken, in.rules[i].text)
	}
	added := newActiveRule(r, in.seed, in.requestCounts())
	added.role = as
	in.rules = append(in.rules, added)
	in.extendIndexLocked(in.rulesByAPI.Load(), in.observers.Load(), added)
	return r, nil
}

// Remove removes a rule by its name or its text; of equal rules, the first. Requests that it holds
// go on. The error is ErrNoSuchRule and lists the rules in force.
func (in *Injector) Remove(nameOrRule string) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	a, err := in.findLocked(nameOrRule)
	if err != nil {
		return err
	}
	in.removeLocked(func(other *activeRule) bool { return other == a })
	return nil
}

// removeLocked removes some rules. Requests that they hold go on.
func (in *Injector) removeLocked(isRemoved func(*activeRule) bool) {
	in.tallySharedLocked()
	for _, a := range in.rules {
		if isRemoved(a) {
			a.release()
		}
	}
	in.rules = slices.DeleteFunc(in.rules, isRemoved)
	in.updateIndexLocked()
}

// findLocked returns a rule by its name or its text; of equal rules, the first.
func (in *Injector) findLocked(nameOrRule string) (*activeRule, error) {
	if nameOrRule != in.asked { // a sweep asks for the same rule many times a second
		in.asked, in.askedText = nameOrRule, nameOrRule
		if r, err := Parse(nameOrRule); err == nil {
			in.askedText = r.String()
		}
	}
	for _, a := range in.rules {
		if a.text == in.askedText || a.rule.Name == nameOrRule && nameOrRule != "" {
			return a, nil
		}
	}
	return nil, fmt.Errorf("%w: %q; %s", ErrNoSuchRule, nameOrRule, in.listLocked())
}

// Release lets the requests and responses continue that wait because of a rule with the action
// hold, or ends the rule's lag. The error is ErrNoSuchRule or ErrNothingHeld.
func (in *Injector) Release(nameOrRule string) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	a, err := in.findLocked(nameOrRule)
	switch {
	case err != nil:
		return err
	case a.hold.requests == 0 && !a.isLagging():
		return fmt.Errorf("fault %q: %w", a.text, ErrNothingHeld)
	}
	a.release()
	return nil
}

// Clear removes all rules. Requests that they hold go on.
func (in *Injector) Clear() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.removeLocked(func(*activeRule) bool { return true })
	in.nacked.reset()
}

// Reset resets the counters and random numbers of all rules. They keep the requests that they hold. A lag ends, and can begin again.
func (in *Injector) Reset() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.unacknowledged.reset()
	in.nacked.reset()
	in.tallySharedLocked()
	requests := in.requestCounts()
	for i, a := range in.rules {
		in.rules[i] = newActiveRule(a.rule, in.seed, requests)
		in.rules[i].hold, in.rules[i].role = a.hold, a.role
		a.lagEnds = time.Time{}
	}
	in.updateIndexLocked()
}

// Status returns the status of each rule, in the order in which they were added.
func (in *Injector) Status() []Status {
	return in.StatusOf(func(string) bool { return true })
}

// StatusOf is Status for the rules whose text is wanted. It calls isWanted while the Injector is locked.
func (in *Injector) StatusOf(isWanted func(rule string) bool) []Status {
	return in.statusWhere(func(a *activeRule) bool { return isWanted(a.text) })
}

func (in *Injector) statusWhere(isWanted func(*activeRule) bool) []Status {
	in.mu.Lock()
	defer in.mu.Unlock()
	requests := in.requestCounts()
	all := []Status{}
	for _, a := range in.rules {
		if isWanted(a) {
			all = append(all, a.status(requests))
		}
	}
	return all
}

// Lookup returns the status of a rule, given by its name or its text. The error is ErrNoSuchRule.
func (in *Injector) Lookup(nameOrRule string) (Status, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	a, err := in.findLocked(nameOrRule)
	if err != nil {
		return Status{}, err
	}
	return a.status(in.requestCounts()), nil
}

// Unfired returns the status of each rule that never fired, without observers and shared rules.
func (in *Injector) Unfired() []Status {
	return in.statusWhere(func(a *activeRule) bool { return a.isOwnFault() && a.fired == 0 })
}

// HasOwnFaultFired reports whether a rule in force has fired that is no observer and no shared rule.
func (in *Injector) HasOwnFaultFired() bool {
	return len(in.statusWhere(func(a *activeRule) bool { return a.isOwnFault() && a.fired > 0 })) > 0
}

// SuspendDelays ends all delays and lags. Until resume is called, later requests are not delayed either.
func (in *Injector) SuspendDelays() (resume func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.suspensions++
	in.endDelays()
	for _, a := range in.rules {
		a.lagEnds = time.Time{}
	}
	return in.resume
}

// resume undoes one call of SuspendDelays.
func (in *Injector) resume() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.suspensions--; in.suspensions == 0 {
		in.delaysEnded, in.endDelays = context.WithCancel(context.Background())
	}
}

// wait returns after d, when ctx or hold is done, or when delays are suspended.
func (in *Injector) wait(ctx context.Context, conn *wire.Conn, d time.Duration, hold context.Context) {
	if d <= 0 {
		return
	}
	in.mu.Lock()
	delaysEnded := in.delaysEnded
	in.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(delaysEnded, cancel)()
	defer context.AfterFunc(hold, cancel)()
	conn.Wait(ctx, d)
}

// listLocked lists the first rules in force for an error.
func (in *Injector) listLocked() string {
	const maxListed = 10
	var list []string
	for _, a := range in.rules[:min(maxListed, len(in.rules))] {
		list = append(list, fmt.Sprintf("%q", a.text))
	}
	switch more := len(in.rules) - len(list); {
	case len(list) == 0:
		return "none is in force"
	case more > 0:
		return "in force are " + text.ListMore(list, more)
	}
	return "in force: " + strings.Join(list, ", ")
}

// requestCounts returns the number of requests of each API.
func (in *Injector) requestCounts() []uint64 {
	counts := make([]uint64, len(in.requests))
	for i := range in.requests {
		counts[i] = in.requests[i].Load()
	}
	return counts
}

// updateIndexLocked rebuilds rulesByAPI and observers after the rules have changed.
func (in *Injector) updateIndexLocked() {
	in.extendIndexLocked(nil, nil, in.rules...)
}

// extendIndexLocked replaces rulesByAPI and observers by copies of two indexes with further rules. The indexes may be nil.
func (in *Injector) extendIndexLocked(oldFaults, oldObservers *ruleIndex, added ...*activeRule) {
	in.notifyLocked()
	if len(in.rules) == 0 {
		in.rulesByAPI.Store(nil)
		in.observers.Store(nil)
		return
	}
	faults, observers := make(ruleIndex, len(in.requests)), make(ruleIndex, len(in.requests))
	if oldFaults != nil {
		// A request may still read the old lists. It does not look past their ends, so append may use their capacity.
		copy(faults, *oldFaults)
		copy(observers, *oldObservers)
	}
	for _, a := range added {
		index := faults
		if a.rule.IsObserver() {
			index = observers
		}
		for api := range index {
			if a.rule.covers(int16(api)) {
				rules := &index[api][a.rule.firesAt()]
				*rules = append(*rules, a)
			}
		}
		if a.rule.API == int16(kmsg.ShareAcknowledge) { // see rulesFor
			rules := &index[kmsg.ShareFetch][a.rule.Phase]
			*rules = append(*rules, a)
		}
	}
	in.observers.Store(&observers)
	in.rulesByAPI.Store(&faults)
}

// A ruleIndex holds the rules for each API key and phase, in the order in which they were
// added. It is never changed.
type ruleIndex [][2][]*activeRule

func (x *ruleIndex) get(api int16, phase Phase) []*activeRule {
	if x == nil || api < 0 || int(api) >= len(*x) {
		return nil
	}
	return (*x)[api][phase]
}

// rulesFor returns the rules for a request. Those for ShareAcknowledge also apply to a ShareFetch with acknowledgements.
func (x *ruleIndex) rulesFor(body kmsg.Request, phase Phase) []*activeRule {
	rules := x.get(body.Key(), phase)
	if body.Key() != int16(kmsg.ShareFetch) || wire.Acknowledges(body) {
		return rules
	}
	return slices.DeleteFunc(slices.Clone(rules), func(a *activeRule) bool { return !a.rule.covers(body.Key()) })
}

// has reports whether there is any rule for the API.
func (x *ruleIndex) has(api int16) bool {
	return len(x.get(api, Before)) > 0 || len(x.get(api, After)) > 0
}
