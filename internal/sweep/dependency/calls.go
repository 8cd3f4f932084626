package dependency

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
)

// maxCalls is the number of calls that a Proxy remembers at least. Older ones are forgotten.
const maxCalls = 10_000

// slowCall is how long a call takes at least for Activity.Waited.
const slowCall = 500 * time.Millisecond

// A Call is one statement, one HTTP request, or one exchange of bytes.
type Call struct {
	Instance     int
	Began, Ended time.Time
	Shape        string // is the same for the same call in another run
	Text         string // for reports: short and printable, and without the values of a statement
	Uncut        string `json:",omitempty"` // the same before it was cut, if it was
	Writes       bool   // it may change something
	Chatter      bool   // the driver makes it for its connection, or it is a part of a stream
	Delivered    bool   // the server got it
	Answered     bool   // the client got the response
	Error        string // such as an SQLSTATE or an HTTP status
	Fault        Action
	Carries

	// Only a statement has these.
	SQL    *access.Summary `json:",omitempty"`
	Rows   *int            // that it has changed or returned, if the server has said so
	Answer *bool           // if it has returned one row with only true or false
	Conn   int             // is the same for the calls of one connection
	Txn    database.TxnPart

	keys []rediscopy.Key // that it names
}

// WholeText returns the text of a call before it was cut for reports.
func (c *Call) WholeText() string { return cmp.Or(c.Uncut, c.Text) }

// Access returns the tables and columns that a call uses.
func (c *Call) Access() *access.Summary { return access.Of(c.SQL, c.WholeText()) }

// An Activity says whether the service is working with a dependency. Ignored calls are no work.
type Activity struct {
	Opened      map[int]int // how many connections each instance has opened to a database or a TCP server
	Subscribed  map[int]int // on how many of those it waits for the server now, as for a replication stream
	InFlight    map[int]int // by instance; also connections that start, and a driver's own queries
	Waited      time.Time   // when the last of those ended that was slow
	Last        time.Time   // when a call last began or ended
	Connections int         // the most that were open at one time
	Changes     int         // how many calls have ended; of the ignored ones those that write
	Obstacle    string      // why the proxy may not see the service's calls, and what helps; or ""
}

// A call is a Call that may be in flight. The lock of its callLog guards it.
type call struct {
	Call
	number int
	chore  bool  // it only counts as in flight
	trap   *Trap // does not change
}

// A callLog has the calls and the traps of a Proxy, whatever its protocol.
type callLog struct {
	observe func(Call)
	thins   bool // see Run.ThinsCalls

	mu                           sync.Mutex
	calls                        []*call
	count, changes               int
	inFlight                     map[*call]bool
	ignored                      []string
	traps                        []*Trap
	last, waited                 time.Time
	connections, mostConnections int
	opened, subscribed           map[int]int
	rhythms                      map[string]rhythm // by shape
	txnsOfInput                  map[int]bool      // by Call.Conn
	obstacle                     string
	err                          error
}

func (l *callLog) isIgnoredLocked(c *call) bool {
	return !c.chore && slices.Contains(l.ignored, c.Shape)
}

// begin records a call that the client has sent.
func (l *callLog) begin(sent Call) *call {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &call{Call: sent}
	l.markLocked(&c.Call)
	c.Text, c.Uncut = fitLine(sent.Text), uncut(sent.Text)
	l.shareLocked(&c.Call)
	c.Began, c.trap = time.Now(), l.matchLocked(&c.Call)
	l.timeLocked(&c.Call)
	l.sendLocked(c)
	if l.isIgnoredLocked(c) {
		return c
	}
	if l.thins && l.count%wholeCalls == 0 {
		l.thinLocked()
	}
	if len(l.calls) == 2*maxCalls {
		l.calls = slices.Delete(l.calls, 0, maxCalls)
	}
	c.number, l.last = l.count, c.Began
	l.calls = append(l.calls, c)
	l.count++
	return c
}

// wholeCalls is the number of the latest calls that thinLocked leaves alone.
const wholeCalls = 500

// thinLocked keeps only the first and the last of the older calls that are alike.
func (l *callLog) thinLocked() {
	type kind struct {
		instance int
		shape    string
		writes   bool
	}
	kindOf := func(c *call) kind { return kind{c.Instance, c.Shape, c.Writes} }
	first, last := map[kind]*call{}, map[kind]*call{}
	for _, c := range l.calls {
		first[kindOf(c)] = cmp.Or(first[kindOf(c)], c)
		last[kindOf(c)] = c
	}
	l.calls = slices.DeleteFunc(l.calls, func(c *call) bool {
		if c.number >= l.count-wholeCalls || l.inFlight[c] {
			return false
		}
		return c != first[kindOf(c)] && c != last[kindOf(c)]
	})
}

// recentCalls is the number of calls among which an equal one is looked for. A handler seldom makes more for one record.
const recentCalls = 32

// shareLocked lets a call share its texts and its summary with a recent equal one, because a program repeats a few statements for each record.
func (l *callLog) shareLocked(c *Call) {
	for _, other := range l.calls[max(0, len(l.calls)-recentCalls):] {
		hasSameTexts := other.Shape == c.Shape && other.Text == c.Text && other.Uncut == c.Uncut
		if hasSameTexts && reflect.DeepEqual(other.SQL, c.SQL) {
			c.Shape, c.Text, c.Uncut, c.SQL = other.Shape, other.Text, other.Uncut, other.SQL
			return
		}
	}
}

// InputMark ends the shapes of markLocked.
const InputMark = " for the input"

// markLocked gives a call for the input a shape of its own, because the service may make the same call on a timer. The rest of its transaction follows it.
func (l *callLog) markLocked(c *Call) {
	isMarked := c.OfInput || c.Txn != "" && c.Txn != database.Begins && l.txnsOfInput[c.Conn]
	if isMarked && c.Shape != "" {
		c.Shape += InputMark
	}
	if !isMarked || !c.Txn.IsOpen() {
		delete(l.txnsOfInput, c.Conn)
		return
	}
	if l.txnsOfInput == nil {
		l.txnsOfInput = map[int]bool{}
	}
	l.txnsOfInput[c.Conn] = true
}

// beginChore records that the client waits for the server, but not for a call.
func (l *callLog) beginChore(instance int) *call {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &call{Call: Call{Instance: instance, Began: time.Now()}, chore: true}
	l.sendLocked(c)
	return c
}

func (l *callLog) sendLocked(c *call) {
	if l.inFlight == nil {
		l.inFlight = map[*call]bool{}
	}
	l.inFlight[c] = true
}

func (l *callLog) deliver(c *call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.Delivered = true
}

// fail records the error with which the server responded.
func (l *callLog) fail(c *call, problem string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.Error = fitLine(problem)
}

// end records that a call is over. Only the first end of a call counts.
func (l *callLog) end(c *call, answered bool) {
	l.mu.Lock()
	if !l.inFlight[c] {
		l.mu.Unlock()
		return
	}
	delete(l.inFlight, c)
	c.Ended, c.Answered = time.Now(), answered
	ended, isWork := c.Call, !c.chore && !l.isIgnoredLocked(c) || c.Fault != ""
	if (isWork || c.chore) && c.Ended.Sub(c.Began) >= slowCall {
		l.waited = c.Ended
	}
	if isWork {
		l.last = c.Ended
	}
	if isWork || c.Writes {
		l.changes++
	}
	l.mu.Unlock()
	if isWork && l.observe != nil {
		l.observe(ended)
	}
}

func (l *callLog) countOpened(instance int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.opened == nil {
		l.opened = map[int]int{}
	}
	l.opened[instance]++
}

func (l *callLog) countSubscriptions(instance, change int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.subscribed == nil {
		l.subscribed = map[int]int{}
	}
	l.subscribed[instance] += change
}

func (l *callLog) countConnections(change int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.connections += change
	l.mostConnections = max(l.mostConnections, l.connections)
}

func (l *callLog) setObstacle(obstacle string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !HidesCalls(l.obstacle) {
		l.obstacle = obstacle
	}
}

func (l *callLog) setErr(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err = err
	}
}

// Err returns why the run cannot be judged: the service asked for another database, or made more calls than the limit.
func (l *callLog) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Mark returns the position of the next call, for CallsSince.
func (l *callLog) Mark() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count
}

// CallsSince returns the calls that have begun since a mark, and earlier ones that are still in flight, such as a long poll.
func (l *callLog) CallsSince(mark int) (calls []Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	calls = slices.Grow(calls, min(len(l.calls), l.count-mark))
	for _, c := range l.calls {
		if c.number >= mark || l.inFlight[c] {
			calls = append(calls, c.Call)
		}
	}
	return calls
}

// Oldest returns the call of an instance that has been in flight for the longest time, also an ignored one. It has no Text if it is
// the start of a connection, or a driver's own query.
func (l *callLog) Oldest(instance int) (oldest Call, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.inFlight {
		if c.Instance == instance && (!found || c.Began.Before(oldest.Began)) {
			oldest, found = c.Call, true
		}
	}
	return oldest, found
}

// Ignore adds shapes whose calls are not work, such as those of polling. They are not recorded and not observed.
func (l *callLog) Ignore(shapes []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ignored = slices.Compact(slices.Sorted(slices.Values(slices.Concat(l.ignored, shapes))))
}

// Activity returns the calls in flight, and the last sign of work. A held call is in flight.
func (l *callLog) Activity() Activity {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := Activity{Opened: maps.Clone(l.opened), InFlight: map[int]int{}, Last: l.last, Waited: l.waited, Connections: l.mostConnections, Changes: l.changes}
	a.Obstacle, a.Subscribed = l.obstacle, maps.Clone(l.subscribed)
	for c := range l.inFlight {
		if !l.isIgnoredLocked(c) {
			a.InFlight[c.Instance]++
		}
	}
	return a
}
