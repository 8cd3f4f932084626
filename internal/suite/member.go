package suite

import (
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Scope says which tests one verdict covers, and so what it may demand.
type Scope string

// The scopes. With the empty one, a test has declared its rules itself, and gets only those of --drop-acks besides.
const (
	TestScope  Scope = "test"  // one test, which has declared its scenario
	ClassScope Scope = "class" // one test, whose class or module has declared the scenario
	WholeScope Scope = "suite" // all tests
	keptScope  Scope = "kept"  // one test, or the time between two, on a broker that keeps its records
)

// A ruleSource is where a fault rule was declared.
type ruleSource int

const (
	fromTest  ruleSource = iota
	fromClass            // or from a module
	fromSuite
	fromUser // on the page or by a command, and for no test in particular
)

// A Member is one broker of a suite. The time before its first test counts as a whole suite, because a global setup may tell it nothing.
// It is safe for concurrent use.
type Member struct {
	*Suite
	server *server.Server

	turn sync.Mutex // held while a test begins or ends, which may wait for a verdict

	mu       sync.Mutex
	timeline timeline
	undone   map[string]bool // the flags that a scenario has undone
	isUnread bool            // nobody has asked for the warnings since the last test

	// These are about the running test.
	scope   Scope
	sources map[string]ruleSource // by the text of a rule
	added   []string              // the rules that it has added itself
	hasOwn  bool                  // it has had a fault of its own or of its class
	strict  bool
	counts  Counts // of its last verdict
	kept    keptTest
}

// Join returns the member for a broker that already has the rules of the suite.
func (s *Suite) Join(b *server.Server) *Member {
	return &Member{
		Suite: s, server: b, undone: map[string]bool{},
		scope: WholeScope, sources: sourcesOf(s.rules, fromSuite), strict: b.Config.Criteria.Strict,
	}
}

// Of returns the only member of a suite whose rules are those that a broker has started with.
func Of(b *server.Server) *Member {
	return New(slices.Concat(b.Config.Rules, b.Config.SharedRules())).Join(b)
}

func isFault(r fault.Rule) bool { return !r.IsObserver() }

func sourcesOf(rules []fault.Rule, source ruleSource) map[string]ruleSource {
	sources := make(map[string]ruleSource)
	for _, rule := range rules {
		sources[rule.String()] = source
	}
	return sources
}

// A Scenario is a test that begins on an emptied broker.
type Scenario struct {
	Scope  Scope
	Rules  []fault.Rule
	Strict bool
	Undone []string // the flags of the broker that no longer hold

	// MayHaveStarted means that the test's application may already have sent requests, as Spring starts it before the test.
	MayHaveStarted bool
}

// BeginScenario adds the rules of a test and of its suite to a broker that has none.
func (m *Member) BeginScenario(test Scenario) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.server.Usage.InitProducerID.Store(false)
	if !test.MayHaveStarted {
		m.server.Usage.AnyRequest.Store(false)
	}
	m.counts, m.added, m.kept = Counts{}, nil, keptTest{}
	m.hasOwn, m.strict, m.scope = slices.ContainsFunc(test.Rules, isFault), test.Strict, test.Scope
	shared := slices.Clone(m.rules)
	if test.Scope == "" {
		shared = m.server.Config.SharedRules()
	}
	shared = slices.DeleteFunc(shared, func(rule fault.Rule) bool {
		return slices.ContainsFunc(test.Rules, func(own fault.Rule) bool { return fault.Replaces(own, rule) })
	})
	m.sources = sourcesOf(shared, fromSuite)
	if test.Scope == ClassScope {
		maps.Copy(m.sources, sourcesOf(test.Rules, fromClass))
	}
	if test.Scope != "" {
		m.isUnread = true
		for _, flag := range test.Undone {
			m.undone[flag] = true
		}
	}
	if err := m.server.ShareRules(shared); err != nil {
		return err
	}
	return m.server.AddRules(test.Rules)
}

// Record remembers what the shared rules have done. It has to be called before they are removed.
func (m *Member) Record() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordLocked()
}

func (m *Member) recordLocked() {
	isShared := func(rule string) bool { return m.sources[rule] == fromClass || m.sources[rule] == fromSuite }
	for _, now := range slices.Concat(m.server.Faults.SharedStatus(), m.server.Faults.StatusOf(isShared)) {
		m.tally.Record(now)
	}
	if m.server.Usage.AnyRequest.Load() {
		m.noteClient()
	}
}

// PartSoFar is Part with the rules that are in force.
func (m *Member) PartSoFar() Part {
	m.Record()
	return m.Part()
}

// AddRule adds a rule while the broker runs. If a test adds it, it replaces the suite's rules for the same requests until that test ends.
// Otherwise, and always with isBeside, the suite's rules stay.
func (m *Member) AddRule(rule fault.Rule, isBeside bool) (fault.Rule, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if isBeside || !m.isInTestLocked() {
		rule, err := m.server.Faults.AddBeside(rule)
		if _, isKnown := m.sources[rule.String()]; err == nil && !isKnown {
			m.sources[rule.String()] = fromUser
		}
		return rule, err
	}
	rule, err := m.server.Faults.Add(rule)
	if err == nil {
		m.hasOwn, m.added = m.hasOwn || isFault(rule), append(m.added, rule.String())
		delete(m.sources, rule.String())
	}
	return rule, err
}

func (m *Member) isInTestLocked() bool {
	switch m.scope {
	case WholeScope:
		return m.timeline.isBusy()
	case keptScope:
		return m.kept.isRunning && !m.kept.hasOverlap
	}
	return true
}

// restoreRulesLocked brings back the suite's rules that the test has replaced. Its own rules stay, because nothing else is undone either.
func (m *Member) restoreRulesLocked() error {
	if len(m.added) == 0 {
		return nil
	}
	m.server.Faults.SetBeside(m.added)
	for _, rule := range m.added {
		m.sources[rule] = fromUser
	}
	m.added = nil
	return m.server.ShareRules(slices.DeleteFunc(slices.Clone(m.rules), func(rule fault.Rule) bool {
		_, err := m.server.Faults.Lookup(rule.String())
		return err == nil || m.sources[rule.String()] != fromSuite
	}))
}

// sharingLocked has the rules that the test was not written for. Those of a class are judged like a test's own.
func (m *Member) sharingLocked() verdict.Sharing {
	rules := slices.DeleteFunc(slices.Clone(m.rules), func(r fault.Rule) bool { return !isFault(r) || m.sources[r.String()] != fromSuite })
	isSuite := len(rules) > 0 && !m.hasOwn
	if isSuite {
		for _, status := range m.server.Faults.OwnStatus() {
			if m.sources[status.Rule.String()] == fromUser {
				rules = append(rules, status.Rule)
			}
		}
	}
	return server.SharingOf(rules, isSuite)
}

// Warnings returns those about all tests so far, for a runner that cannot fail at its end.
func (m *Member) Warnings() (all []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordLocked()
	m.isUnread = false
	for _, flag := range slices.Sorted(maps.Keys(m.undone)) {
		all = append(all, "the reset before a test undoes "+flag+": declare it in the topics of the test")
	}
	e := m.End(Partial)
	if why := e.Counts.whyNoRetry(); why != "" {
		all = append(all, why)
	} else if e.Counts.Untested > 0 {
		all = append(all, e.Summary)
	}
	if m.scope == keptScope {
		return all // such a broker often serves a single class, which may send nothing
	}
	for _, status := range e.Rules {
		if status.Fired == 0 {
			all = append(all, neverFired(status))
		}
	}
	return all
}

// Unread returns the warnings and the last line, unless the test runner has asked for them. Some have no hook after their last test.
// The line is "" if no rule has hit a batch.
func (m *Member) Unread() (warnings []string, summary string) {
	m.mu.Lock()
	isUnread, hasEnded := m.isUnread, m.kept.hasSuiteEnded
	m.mu.Unlock()
	if isUnread {
		warnings = m.Warnings()
	}
	if e := m.End(Partial); e.Counts.Hits > 0 && !hasEnded {
		summary = e.Summary
	}
	return warnings, summary
}
