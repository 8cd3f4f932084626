package web

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Suite knows what the running test has declared itself, and what it shares with other tests.
type Suite interface {
	// Begin begins a test that keeps all records and its own rules. Its scenario says what passes. If it is alone, it gets no rule of the flags.
	Begin(scenario []byte, isAlone bool) error
	// End begins the time after such a test, which has a verdict of its own.
	End()
	// MayBeIdle reports whether the test has begun with Begin, and expects no records.
	MayBeIdle() bool
	// BeforeOwnRule is called before the test adds a rule.
	BeforeOwnRule(fault.Rule)
	// Sharing returns the rules that the test shares with the suite.
	Sharing() verdict.Sharing
	// Count takes the counts of the test's verdict, which may be nil. It reports whether that verdict covers all tests.
	Count(*verdict.SuiteCounts) (isWholeSuite bool)
	// Unfired returns the rules that had to fire in the test, and did not.
	Unfired() []fault.Status
	// MayWriteNothing reports whether the test can pass without any record.
	MayWriteNothing() bool
	// HasRequests reports whether a client has sent a request in the test.
	HasRequests() bool
	// Warnings returns those about all tests so far.
	Warnings() []string
}

const (
	expectNoRecords = `if the test is meant to write nothing, give a topic "records: 0", or set "expect: nothing"; see fencepost docs in-tests#tests-without-records`
	nothingChecked  = "the test wrote no record, so nothing was checked: %s\n" + expectNoRecords
	nothingSent     = "no client has sent a request, so nothing was checked: do the clients use this broker?\n" + expectNoRecords
)

// EndSuite adds the last line of a whole suite, which is undecided if it has tested no retry. It does nothing for a single run.
func (c *Conclusion) EndSuite(r *verdict.Report) {
	if r.Suite == nil {
		return
	}
	c.Details += r.Suite.String() + "\n"
	if why := verdict.WhySuiteTestedNothing(r); why != "" && c.Result == verdict.ResultPassed {
		c.Result, c.Why = verdict.ResultUndecided, why
	}
}

// isIdleTest reports whether a test has begun with Begin, and has written nothing. That is usual there, and no client has to be waited for.
func (s *Server) isIdleTest() bool {
	return s.o.Suite.MayBeIdle() && len(s.o.Journal.Topics()) == 0
}

// testVerdict returns the final verdict on one test of a suite.
func (s *Server) testVerdict(r verdict.Report, strict bool) Verdict {
	unfired := s.o.Suite.Unfired()
	c := concludeFinal(r, unfired)
	if s.o.Suite.Count(r.Suite) {
		c.EndSuite(&r)
	}
	if !lacksRecords(&r) || len(unfired) > 0 {
		return NewVerdict(r, c)
	}
	if strict || !s.o.Suite.MayWriteNothing() {
		c.Fail(expectNoRecords)
		return NewVerdict(r, c)
	}
	v := NewVerdict(r, Conclusion{Result: verdict.ResultPassed})
	v.Warnings = []string{fmt.Sprintf(nothingChecked, cmp.Or(verdict.Denial(&r), "does it flush its producer?"))}
	if !s.o.Suite.HasRequests() {
		v.Warnings = []string{nothingSent}
	}
	return v
}

// beginTest begins a test of a suite whose tests share their records.
func (s *Server) beginTest(w http.ResponseWriter, r *http.Request) error {
	isAlone, err := parseBool(r.URL.Query(), "alone")
	if err != nil {
		return err
	}
	scenario, err := readBody(w, r)
	if err != nil {
		return err
	}
	if s.o.Suite != nil {
		if err := s.o.Suite.Begin(scenario, isAlone); err != nil {
			return badRequest(err.Error(), "", "")
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) endTest(w http.ResponseWriter, _ *http.Request) error {
	if s.o.Suite != nil {
		s.o.Suite.End()
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) warnings(w http.ResponseWriter, _ *http.Request) error {
	all := []string{}
	if s.o.Suite != nil {
		all = append(all, s.o.Suite.Warnings()...)
	}
	return writeJSON(w, http.StatusOK, all)
}
