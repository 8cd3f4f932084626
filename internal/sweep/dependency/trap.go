package dependency

import (
	"cmp"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A Phase is the moment of a fault.
type Phase = database.Phase

const (
	Before = database.Before
	After  = database.After
)

// An Action is what happens to a call.
type Action string

const (
	Cut         Action = "cut"      // the call or its response is dropped, and both connections are closed
	Hold        Action = "hold"     // it waits for Release or Drop, or until the client disconnects
	Unavailable Action = "503"      // the proxy responds to an HTTP call with 503; in any other case it is Cut
	Respond     Action = "response" // the same with Options.Response
	Deadlock    Action = "deadlock" // a statement fails as the victim of a deadlock, and its connection lives
)

// Failure returns how the calls to a kind of dependency fail. After a cut, an HTTP client may repeat the call itself.
func (k Kind) Failure() Action {
	if k == HTTP {
		return Unavailable
	}
	return Cut
}

// A Trap is a fault that waits for its call. It is triggered once, unless it lasts.
type Trap struct {
	log    *callLog
	point  Point
	phase  Phase
	action Action
	lasts  bool
	hits   int   // calls that have triggered it; the lock of the log guards it
	seen   int   // calls of its shape; the same
	call   *call // that it first sprang on; the same
	conn   int   // 1 + the connection whose commit it waits for; the same
	only   []int // see SpareOthers; the same

	open openTransactions // for a point that HasTwin; the same

	triggered, decided chan struct{}
	decide             sync.Once
	released           bool // is set before decided is closed
}

// Arm sets a trap for the Nth call of a point's shape from now on.
func (l *callLog) Arm(point Point, phase Phase, action Action) *Trap {
	return l.add(&Trap{point: point, phase: phase, action: action})
}

// ArmLasting is Arm for that call and for each later one of its shape, until Release.
func (l *callLog) ArmLasting(point Point, phase Phase, action Action) *Trap {
	return l.add(&Trap{point: point, phase: phase, action: action, lasts: true})
}

func (l *callLog) add(t *Trap) *Trap {
	t.open = openTransactions{}
	t.log, t.triggered, t.decided = l, make(chan struct{}), make(chan struct{})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.traps = append(l.traps, t)
	return t
}

// matchLocked counts a call, and returns its trap or nil.
func (l *callLog) matchLocked(c *Call) (match *Trap) {
	l.traps = slices.DeleteFunc(l.traps, func(t *Trap) bool {
		if !t.counts(c) || t.isDecided() {
			return t.isDecided()
		}
		t.seen++
		if match == nil && t.seen >= t.point.Nth {
			match = t
		}
		return match == t && !t.lasts
	})
	return match
}

// counts reports whether a call counts for the trap's point.
func (t *Trap) counts(c *Call) bool {
	if t.point.HasTwin {
		if txn := t.open.add(c); txn == nil || txn.Key() != t.point.Txn.Key() {
			return false
		}
	}
	if t.spares(c) {
		return false
	}
	if t.point.EndOf == "" {
		return t.point.matches(c)
	}
	if t.point.matches(c) {
		t.conn = c.Conn + 1
	}
	return t.conn == c.Conn+1 && c.Txn == database.Commits
}

// SpareOthers makes a lasting trap ignore the calls that name only other input records than the call on which it was triggered.
func (t *Trap) SpareOthers() {
	inputs := t.Call().Inputs
	t.log.mu.Lock()
	defer t.log.mu.Unlock()
	t.only = inputs
}

func (t *Trap) spares(c *Call) bool {
	if len(t.only) == 0 || len(c.Inputs) == 0 {
		return false
	}
	return !slices.ContainsFunc(c.Inputs, func(input int) bool { return slices.Contains(t.only, input) })
}

// Triggered is closed when the fault has happened, or the call is held.
func (t *Trap) Triggered() <-chan struct{} { return t.triggered }

// Call returns the call on which the trap was triggered.
func (t *Trap) Call() Call {
	t.log.mu.Lock()
	defer t.log.mu.Unlock()
	if t.call == nil {
		return Call{}
	}
	return t.call.Call
}

// Hits returns the number of calls on which the trap was triggered.
func (t *Trap) Hits() int {
	t.log.mu.Lock()
	defer t.log.mu.Unlock()
	return t.hits
}

// Release lets a held call or response go on. A trap that was not triggered is disarmed.
func (t *Trap) Release() { t.settle(true) }

// Drop drops a held call or response, and closes both connections. A trap that was not triggered is disarmed.
func (t *Trap) Drop() { t.settle(false) }

func (t *Trap) settle(released bool) {
	t.decide.Do(func() {
		t.released = released
		close(t.decided)
	})
}

func (t *Trap) isDecided() bool {
	select {
	case <-t.decided:
		return true
	default:
		return false
	}
}

// trapped reports whether a trap waits for the call in a phase. The call may be nil.
func (c *call) trapped(phase Phase) bool {
	return c != nil && c.trap != nil && c.trap.phase == phase && !c.trap.isDecided()
}

// pass triggers the call's trap if it has one in this phase, and reports whether the call or its response goes on.
// gone is closed when the client has disconnected.
func (c *call) pass(phase Phase, gone <-chan struct{}) bool {
	if !c.trapped(phase) {
		return true
	}
	t := c.trap
	t.log.mu.Lock()
	first := t.call == nil
	t.call, t.hits, c.Fault = cmp.Or(t.call, c), t.hits+1, t.action
	t.log.mu.Unlock()
	if first {
		close(t.triggered)
	}
	if t.action != Hold {
		return false
	}
	select {
	case <-t.decided:
		return t.released
	case <-gone:
		return false
	}
}
