package kafkatest

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// process has the suite of this process, and its brokers.
var process = struct {
	mu    sync.Mutex
	suite *suiteRun       // nil unless RunSuite runs
	open  []*member       // also without a suite, because TestMain may start a broker before it calls RunSuite
	left  map[string]bool // the ids of the goroutines whose running tests have called LeaveSuite
}{left: map[string]bool{}}

// suiteOfCaller returns the running suite or nil, and whether the test of this goroutine has left it.
func suiteOfCaller() (s *suiteRun, hasLeft bool) {
	process.mu.Lock()
	defer process.mu.Unlock()
	if process.suite == nil || len(process.left) == 0 {
		return process.suite, false
	}
	for g := range lineage() {
		if process.left[g.id] {
			return process.suite, true
		}
	}
	return process.suite, false
}

// A member is a broker as RunSuite sees it. Its methods do nothing while it has no suite.
type member struct {
	server    *server.Server
	options   []Option    // its own
	starter   goroutine   // zero without a suite
	hasFailed atomic.Bool // the suite has reported damage

	mu     sync.Mutex // never held while the broker is judged, because a goroutine that waits for a mutex stops virtual time
	suite  *suiteRun  // nil again when the broker is judged for the last time
	caller caller
}

// newMember returns the config of a broker, with the options of the suite if the broker belongs to one.
func newMember(options []Option) (*member, *server.Config, error) {
	m := &member{options: options, caller: caller{name: "TestMain"}}
	c, err := server.NewConfig(options)
	if err != nil || c.InSweep {
		return m, c, err
	}
	s, hasLeft := suiteOfCaller()
	if hasLeft {
		s.countWithoutRule(findCaller().name)
	}
	if s == nil || hasLeft {
		return m, c, nil
	}
	m.suite, m.starter, m.caller = s, ownGoroutine(), findCaller()
	c, err = m.suite.config(options)
	return m, c, err
}

// begin is called when the broker has started.
func (m *member) begin(s *server.Server) error {
	m.server = s
	if s.Config.InSweep {
		return nil // a sweep compares with a run that has no faults
	}
	if m.suite != nil {
		if err := m.join(m.suite); err != nil {
			return err
		}
	}
	process.mu.Lock()
	defer process.mu.Unlock()
	process.open = append(process.open, m)
	return nil
}

// joinRunning is join for a broker that has started before the suite. Of the suite's options, it gets the rules and those for the verdict.
func (m *member) joinRunning(s *suiteRun) error {
	c, err := s.config(m.options)
	if err != nil {
		return err
	}
	m.server.Journal.ResetTo(c.Criteria)
	return m.join(s)
}

// join gives the broker the rules of a suite.
func (m *member) join(s *suiteRun) error {
	m.mu.Lock()
	m.suite = s
	m.mu.Unlock()
	return m.server.ShareRules(s.rules)
}

// reportTo lets the broker fail t, which may be a subtest. It has to be called before the broker's Close is given to t.Cleanup.
func (m *member) reportTo(t failable) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.suite != nil {
		m.caller.test = follow(t)
	}
}

// leave ends the membership without a judgement.
func (m *member) leave() {
	if s, c := m.takeSuite(); s != nil {
		s.countWithoutRule(c.name)
	}
	m.server.Faults.Unshare()
}

func (m *member) takeSuite() (*suiteRun, caller) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.suite
	m.suite = nil
	return s, m.caller
}

// beforeReset judges the records that the verdict is about to forget.
func (m *member) beforeReset() {
	m.mu.Lock()
	s, c := m.suite, m.caller
	m.mu.Unlock()
	m.judge(s, c)
}

// beforeClose may be called more than once.
func (m *member) beforeClose() {
	m.judge(m.takeSuite())
	process.mu.Lock()
	defer process.mu.Unlock()
	process.open = slices.DeleteFunc(process.open, func(other *member) bool { return other == m })
}

// finishLeftOpen judges a broker at the end of the suite. Later tests may have used it, too.
func (m *member) finishLeftOpen() {
	s, c := m.takeSuite()
	m.judge(s, caller{name: "the broker that " + c.String() + " has left open"})
}

// judge reports what the rules of a suite have done to the records since the last reset. s may be nil.
func (m *member) judge(s *suiteRun, c caller) {
	if s == nil || c.test.isSkipped() {
		return
	}
	if !m.server.Faults.HasSharedFault() {
		s.countWithoutRule(c.name)
	}
	q := verdict.Query{Wait: m.server.Config.VerdictWait}
	if m.starter.inBubble && !ownGoroutine().inBubble { // the bubble has ended with its clients, and left the broker open
		m.server.Journal.LeaveBubble()
		q.Wait = 0
	}
	v := verdict.InGo(s.Join(m.server).JudgeSharedRules(q))
	result := v.State.Result()
	if result == verdict.ResultPassed {
		return
	}
	m.hasFailed.Store(true)
	damage := suite.Remark{Result: result, When: "in " + c.String(), Text: strings.TrimSpace(verdict.Text(v, result))}
	if c.position != "" { // LeaveSuite has no effect on a broker that tests share
		damage.Text += "\n  if the test does this on purpose, call LeaveSuite in its first line"
	}
	s.report(damage, c.test)
}
