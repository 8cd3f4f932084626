package kafkatest

import (
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
)

// process has the suite of this process, and its brokers.
var process = struct {
	mu    sync.Mutex
	suite *suite          // nil unless RunSuite runs
	open  []*member       // also without a suite, because TestMain may start a broker before it calls RunSuite
	left  map[string]bool // the ids of the goroutines whose running tests have called LeaveSuite
}{left: map[string]bool{}}

// A suite is one call of RunSuite.
type suite struct {
	options []Option
	rules   []fault.Rule
	tally   fault.Tally

	mu         sync.Mutex
	hadBroker  bool
	judgements []judgement // that no test has reported
}

// suiteOfCaller returns the suite for a broker that this goroutine starts, or nil.
func suiteOfCaller() *suite {
	process.mu.Lock()
	defer process.mu.Unlock()
	if process.suite == nil || len(process.left) == 0 {
		return process.suite
	}
	for g := range lineage() {
		if process.left[g.id] {
			return nil
		}
	}
	return process.suite
}

// config returns that of a broker with its own options. Its Rules lack those of the suite, which the broker gets as shared rules.
func (s *suite) config(own []Option) (*server.Config, error) {
	withoutRules := func(c *server.Config) error { c.Rules = nil; return nil }
	return server.NewConfig(slices.Concat(s.options, []Option{withoutRules}, own))
}

// A member is a broker as RunSuite sees it. Its methods do nothing while it has no suite.
type member struct {
	server  *server.Server
	options []Option  // its own
	starter goroutine // zero without a suite
	test    string    // see nameOfTest
	hasT    bool      // RunT reports the judgements

	mu         sync.Mutex // never held while the broker is judged, because a goroutine that waits for a mutex stops virtual time
	suite      *suite     // nil again when the broker is judged for the last time
	owner      *suite     // gets the judgements
	judgements []judgement
}

// newMember returns the config of a broker, with the options of the suite if the broker belongs to one.
func newMember(options []Option) (*member, *server.Config, error) {
	m := &member{options: options, test: "TestMain"}
	c, err := server.NewConfig(options)
	if err != nil || c.InSweep {
		return m, c, err
	}
	if m.suite = suiteOfCaller(); m.suite == nil {
		return m, c, nil
	}
	m.starter, m.test = ownGoroutine(), nameOfTest()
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
func (m *member) joinRunning(s *suite) error {
	c, err := s.config(m.options)
	if err != nil {
		return err
	}
	m.server.Journal.ResetTo(c.Criteria)
	return m.join(s)
}

// join gives the broker the rules of a suite.
func (m *member) join(s *suite) error {
	m.mu.Lock()
	m.suite, m.owner = s, s
	m.mu.Unlock()
	s.mu.Lock()
	s.hadBroker = true
	s.mu.Unlock()
	for _, shared := range s.rules {
		if err := m.server.Faults.Share(shared); err != nil {
			return err
		}
	}
	return nil
}

// leave ends the membership without a judgement.
func (m *member) leave() {
	m.takeSuite()
	m.server.Faults.Unshare()
}

func (m *member) takeSuite() *suite {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.suite
	m.suite = nil
	return s
}

// beforeReset judges the records that the verdict is about to forget.
func (m *member) beforeReset() {
	m.mu.Lock()
	s := m.suite
	m.mu.Unlock()
	m.judge(s)
}

// finish judges the broker for the last time.
func (m *member) finish() { m.judge(m.takeSuite()) }

// beforeClose may be called more than once.
func (m *member) beforeClose() {
	m.finish()
	if !m.hasT {
		m.passToSuite(m.test)
	}
	process.mu.Lock()
	defer process.mu.Unlock()
	process.open = slices.DeleteFunc(process.open, func(other *member) bool { return other == m })
}

func (m *member) judge(s *suite) {
	if s == nil {
		return
	}
	var fired []fault.Rule
	for _, status := range m.server.Faults.SharedStatus() {
		s.tally.Record(status)
		if status.Fired > 0 {
			fired = append(fired, status.Rule)
		}
	}
	if len(fired) == 0 {
		return
	}
	wait := m.server.Config.VerdictWait
	if m.starter.inBubble && !ownGoroutine().inBubble { // the bubble has ended with its clients, and left the broker open
		m.server.Journal.LeaveBubble()
		wait = 0
	}
	found := judgeFaults(m.server, fired, wait)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.judgements = append(m.judgements, found...)
}

func (m *member) takeJudgements() (*suite, []judgement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := m.judgements
	m.judgements = nil
	return m.owner, all
}

// passToSuite leaves the judgements to the end of the run.
func (m *member) passToSuite(test string) {
	s, all := m.takeJudgements()
	for _, j := range all {
		j.test = test
		s.mu.Lock()
		s.judgements = append(s.judgements, j)
		s.mu.Unlock()
	}
}
