// Package suite judges tests that were not written for faults: it gives their brokers the suite's rules, is told when a test begins and
// ends, and returns the result of each test and of the whole run.
//
// RunSuite, the command and the HTTP API only call it, so the same history has the same result through each of them.
// It knows nothing of test runners, and prints nothing.
package suite

import (
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxRemarks is the number of failures outside of tests that a suite lists.
const maxRemarks = 20

// A Suite is one run of tests, on any number of brokers. It is safe for concurrent use.
type Suite struct {
	rules []fault.Rule
	tally fault.Tally // of the rules that tests share

	mu        sync.Mutex
	counts    Counts
	hadClient bool
	damage    []Remark // that has failed no test; it always has the worst
}

// New returns a suite whose tests share these rules.
func New(rules []fault.Rule) *Suite {
	s := &Suite{rules: rules}
	for _, rule := range rules {
		s.tally.Record(fault.Status{Rule: rule, NearMiss: "no broker had it: do the tests use Fencepost, without rules of their own?"})
	}
	return s
}

// A Remark is something that the end of a suite has to say. With ResultPassed it is a warning.
type Remark struct {
	Result verdict.Result `json:"result"`
	When   string         `json:"when,omitempty"` // such as "in TestSend", or "" if it is about all tests
	Text   string         `json:"text"`
}

func (r Remark) String() string {
	word := r.Result.Word()
	if r.Result == verdict.ResultPassed {
		word = "warning"
	}
	if r.When != "" {
		word += " " + r.When
	}
	return word + ": " + r.Text
}

// Fail adds damage that can fail no test, and so fails the run.
func (s *Suite) Fail(damage Remark) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.damage) < maxRemarks {
		s.damage = append(s.damage, damage)
	} else if worst := worstOf(s.damage); verdict.Worse(worst, damage.Result) != worst {
		s.damage[maxRemarks-1] = damage
	}
}

func worstOf(remarks []Remark) verdict.Result {
	worst := verdict.ResultPassed
	for _, r := range remarks {
		worst = verdict.Worse(worst, r.Result)
	}
	return worst
}

// CountTestWithoutRules counts a test that has left the suite, or has a rule of its own instead.
func (s *Suite) CountTestWithoutRules() { s.recount(Counts{}, Counts{TestsWithoutRules: 1}) }

// recount replaces the counts of a test, whose verdict may be asked for more than once.
func (s *Suite) recount(before, now Counts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.add(before, -1)
	s.counts.add(now, 1)
}

// restart forgets the counts and the damage of a run that has ended.
func (s *Suite) restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts, s.damage = Counts{}, nil
}

func (s *Suite) noteClient() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hadClient = true
}

// A Part is all that a suite knows. Workers that have a suite each send theirs to one of them.
type Part struct {
	Counts    Counts         `json:"counts"`
	HadClient bool           `json:"had_client"`
	Rules     []fault.Status `json:"rules"`
	Damage    []Remark       `json:"damage"`
}

// Part returns what the suite knows so far.
func (s *Suite) Part() Part {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Part{Counts: s.counts, HadClient: s.hadClient, Rules: s.tally.Status(), Damage: slices.Clone(s.damage)}
}

// Include adds the tests of another suite.
func (s *Suite) Include(p Part) {
	s.recount(Counts{}, p.Counts)
	if p.HadClient {
		s.noteClient()
	}
	for _, status := range p.Rules {
		s.tally.Record(status)
	}
	for _, damage := range p.Damage {
		s.Fail(damage)
	}
}

// An Ending is the result of a suite, apart from that of its tests.
type Ending struct {
	Result   verdict.Result
	Untested []Remark // why the run shows nothing about a rule
	Summary  string   // the last line
	Part
}

// ExitCode returns that of the command for the result.
func (e Ending) ExitCode() int {
	return map[verdict.Result]int{verdict.ResultFailed: 1, verdict.ResultUndecided: 3}[e.Result]
}

// An Extent says how much of a suite has run.
type Extent int

const (
	// Whole means that all tests ran and passed.
	Whole Extent = iota
	// Partial means that a rule may be for a test that did not get so far. What went untested is only a warning.
	Partial
	// MaybePartial is for a runner that cannot tell, such as JUnit. The suite is undecided only if it wrote records and tested no retry.
	MaybePartial
)

// End returns the result.
func (s *Suite) End(extent Extent) Ending {
	e := Ending{Part: s.Part()}
	e.Summary, e.Untested = e.Counts.summary(s.rules), e.untested(extent)
	e.Result = worstOf(slices.Concat(e.Damage, e.Untested))
	return e
}

// untested returns the reasons why the run shows nothing about a rule.
func (p *Part) untested(extent Extent) (reasons []Remark) {
	add := func(isUndecided bool, why string) {
		r := Remark{Result: verdict.ResultPassed, Text: why}
		if isUndecided {
			r.Result = verdict.ResultUndecided
		}
		reasons = append(reasons, r)
	}
	if !p.HadClient && p.Counts.TestsWithoutRules == 0 {
		if extent == Whole {
			add(true, "no client connected, so nothing was tested. Do the tests use Fencepost's address?")
		}
		return reasons
	}
	if why := p.Counts.whyNoRetry(); why != "" {
		add(extent != Partial, why)
	}
	// Without any of these, the tests only read or administer, or the reason above says it all.
	mayHaveWritten := p.Counts.Hits+p.Counts.Spared+p.Counts.TestsWithoutRules > 0
	for _, status := range p.Rules {
		if status.Fired == 0 && (mayHaveWritten || !isForProduce(status.Rule)) {
			add(extent == Whole, neverFired(status))
		}
	}
	return reasons
}

func neverFired(status fault.Status) string { return "in all tests, " + status.Report() }

func isForProduce(r fault.Rule) bool { return r.API == int16(kmsg.Produce) }

// ConcludeWhole ends a suite that has one verdict for all its tests. It does nothing if that is the verdict of a single run.
func (s *Suite) ConcludeWhole(c *Conclusion, r *verdict.Report) {
	if r.Suite == nil {
		return
	}
	counts := Counts{SuiteCounts: *r.Suite}
	c.Details += counts.summary(s.rules) + "\n"
	if why := counts.whyNoRetry(); why != "" && c.Result == verdict.ResultPassed {
		c.Result, c.Why = verdict.ResultUndecided, why
	}
}
