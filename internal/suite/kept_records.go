package suite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file is for a broker that keeps its records from test to test, as that of an existing suite does. Each test has its own verdict,
// and so has the time between two tests. Tests that overlap have one together, which fails the run and none of them.

const (
	// waitBetweenTests is how long a client may take to retry a batch that it sent before a test began.
	waitBetweenTests = 5 * time.Second
	// maxRunning is the number of tests that may run on one broker at a time.
	maxRunning = 10_000
)

// A Test is one that keeps the records of those before it.
type Test struct {
	Name     string // may be "" if tests never overlap
	Criteria verdict.Criteria
	Expected map[string]uint64 // the number of records, by topic

	HasOptions  bool // Criteria and Expected are its own
	IsAlone     bool // it gets no rule of the suite, and no verdict
	IsUnchecked bool // it gets the rules, and no verdict
}

// A keptTest is what a member knows of the time since its last verdict began.
type keptTest struct {
	isRunning      bool // else this is the time between two tests
	hasOverlap     bool
	isAlone        bool
	isUnchecked    bool
	isJudged       bool // somebody has asked for the final verdict
	expectsRecords bool
	hasSuiteEnded  bool

	spell func(verdict.Report) verdict.Report // as in the last Question; nil before the first
}

func (t keptTest) wantsVerdict() bool { return !t.isAlone && !t.isUnchecked }

// A Question asks for the result at the end of a test or of the suite.
type Question struct {
	Wait  time.Duration                       // for clients that may still retry
	Spell func(verdict.Report) verdict.Report // words the advice for the language of the tests
}

// Begin begins a test, and renews the rules of the suite. If other tests are running, it joins their verdict instead.
func (m *Member) Begin(ctx context.Context, test Test) error {
	if len(m.server.Config.Expected) > 0 {
		return errors.New("--records counts the records of a whole run, but each test has its own verdict: put the number in the topics of a test instead")
	}
	m.turn.Lock()
	defer m.turn.Unlock()
	if hasJoined, err := m.joinRunning(test); hasJoined || err != nil {
		return err
	}
	m.mu.Lock()
	if m.kept.hasSuiteEnded { // a runner in watch mode runs its tests again
		m.restart()
	}
	m.mu.Unlock()
	when := "between two tests"
	if test.Name != "" {
		when = fmt.Sprintf("before test %q", test.Name)
	}
	if err := m.judgeForRun(ctx, Question{Wait: waitBetweenTests}, when); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeline.endAll()
	if test.Name != "" {
		m.timeline.begin(test.Name)
	}
	if err := m.restoreRulesLocked(); err != nil {
		return err
	}
	m.beginVerdictLocked(test.Criteria, test.Expected)
	m.scope, m.strict, m.hasOwn, m.isUnread = keptScope, test.Criteria.Strict, false, true
	m.kept.isRunning, m.kept.isAlone, m.kept.isUnchecked = true, test.IsAlone, test.IsUnchecked
	if test.IsAlone {
		m.CountTestWithoutRules()
	}
	return m.renewRulesLocked(test.IsAlone)
}

// joinRunning reports whether other tests are running, whose verdict and rules the test shares from now on.
func (m *Member) joinRunning(test Test) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if test.Name == "" || !m.timeline.isBusy() {
		return false, nil
	}
	if test.HasOptions || test.IsAlone {
		return false, fmt.Errorf("the test %q has its own options, so it can't share a broker with %q, which is still running", test.Name, m.timeline.running[0].test)
	}
	if err := m.labelLocked(test.Name); err != nil {
		return false, err
	}
	m.kept.hasOverlap = true
	if !m.kept.wantsVerdict() {
		m.CountTestWithoutRules()
	}
	return true, nil
}

// EndTest ends a test and returns its verdict. A test that overlaps with another passes, see EndSuite.
func (m *Member) EndTest(ctx context.Context, name string, q Question) (Outcome, error) {
	m.turn.Lock()
	defer m.turn.Unlock()
	m.mu.Lock()
	isKnown := slices.ContainsFunc(m.timeline.running, func(s span) bool { return s.test == name })
	isLast, test := len(m.timeline.running) == 1, m.kept
	m.kept.spell = q.Spell
	if !isLast {
		m.timeline.end(name)
	}
	m.mu.Unlock()
	if !isKnown {
		return Outcome{}, fmt.Errorf("the test %q is not running", name)
	}
	o := passed(verdict.Report{State: verdict.ExactlyOnce, Topics: []verdict.Topic{}})
	if !isLast {
		return o, nil
	}
	var err error
	switch {
	case test.hasOverlap:
		err = m.judgeForRun(ctx, q, "while several tests shared the broker")
	case test.wantsVerdict():
		o, err = m.judgeAtEnd(ctx, q)
	}
	if err != nil {
		return o, err
	}
	return o, m.Leave()
}

// Leave ends all tests without a verdict. The rules and the options stay until the next test, because records may still be on their way.
func (m *Member) Leave() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeline.endAll()
	m.beginVerdictLocked(m.server.Journal.Criteria(), nil)
	return m.restoreRulesLocked()
}

// EndSuite judges what has happened since the last test, and returns the result of the suite.
func (m *Member) EndSuite(ctx context.Context, q Question, extent Extent) (Ending, error) {
	m.turn.Lock()
	defer m.turn.Unlock()
	m.mu.Lock()
	when := "after the last test"
	if m.timeline.isBusy() {
		when = "in a test that never ended"
	} else if m.scope == WholeScope {
		when = "outside of tests"
	}
	m.kept.spell = q.Spell
	m.mu.Unlock()
	if extent == Whole && m.Part().Counts.Hits == 0 {
		m.server.Finish(ctx) // no client waits for a batch with acks=0, so it may still be on its way
	}
	if err := m.judgeForRun(ctx, q, when); err != nil {
		return Ending{}, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordLocked()
	m.timeline.endAll()
	m.beginVerdictLocked(m.server.Journal.Criteria(), nil)
	m.isUnread, m.kept.hasSuiteEnded = false, true
	return m.End(extent), nil
}

// judgeForRun judges the time since the verdict began, unless somebody else has. Its damage fails the run.
func (m *Member) judgeForRun(ctx context.Context, q Question, when string) error {
	m.mu.Lock()
	if m.scope == WholeScope {
		m.scope = keptScope // more tests follow, or End decides what the suite has left untested
	}
	scope, test := m.scope, m.kept
	m.mu.Unlock()
	switch {
	case scope != keptScope: // a test with a scenario asks for its own verdict
		return nil
	case test.isJudged:
		return nil
	case !test.wantsVerdict():
		return nil
	}
	q.Spell = test.spell
	o, err := m.judgeAtEnd(ctx, q)
	if err == nil && o.Result != verdict.ResultPassed {
		m.Fail(Remark{Result: o.Result, When: when, Text: strings.TrimSpace(verdict.Text(o.Report, o.Result) + o.Details)})
	}
	return err
}

func (m *Member) judgeAtEnd(ctx context.Context, q Question) (Outcome, error) {
	o, err := m.Judge(ctx, verdict.Query{Final: true, Wait: q.Wait})
	if q.Spell != nil {
		o.Report = q.Spell(o.Report)
	}
	return o, err
}

func (m *Member) beginVerdictLocked(c verdict.Criteria, expected map[string]uint64) {
	m.server.Journal.ResetTo(c)
	m.server.Journal.ExpectOnly(expected)
	m.counts = Counts{}
	m.kept = keptTest{isAlone: m.kept.isAlone, isUnchecked: m.kept.isUnchecked, spell: m.kept.spell, expectsRecords: len(expected) > 0}
}

// renewRulesLocked lets the suite's rules count from 0 again, or removes them. Other rules stay beside them.
func (m *Member) renewRulesLocked(isAlone bool) error {
	faults := m.server.Faults
	m.recordLocked()
	var others []string
	for _, status := range faults.Status() {
		if rule := status.Rule.String(); m.sources[rule] == fromSuite {
			_ = faults.Remove(rule) // a test may have removed it meanwhile
		} else {
			others = append(others, rule)
		}
	}
	faults.SetBeside(others)
	clear(m.sources)
	for _, rule := range others {
		m.sources[rule] = fromUser
	}
	if isAlone {
		return nil
	}
	maps.Copy(m.sources, sourcesOf(m.rules, fromSuite))
	return m.server.ShareRules(m.rules)
}

// Label says that a test is running, on a broker with one verdict for all tests. That verdict then names the tests of each finding.
func (m *Member) Label(test string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.labelLocked(test)
}

func (m *Member) labelLocked(test string) error {
	if len(m.timeline.running) == maxRunning {
		return fmt.Errorf("no more than %d tests can run on one broker at a time", maxRunning)
	}
	m.timeline.begin(test)
	return nil
}

// Unlabel ends what Label has begun.
func (m *Member) Unlabel(test string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeline.end(test)
	if m.timeline.isBusy() || m.scope != WholeScope {
		return nil
	}
	return m.restoreRulesLocked()
}
