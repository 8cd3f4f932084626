package suite

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	expectNoRecords = `if the test is meant to write nothing, give a topic "records: 0", or set "expect: nothing"; see fencepost docs in-tests#tests-without-records`
	nothingChecked  = "the test wrote no record, so nothing was checked: %s\n" + expectNoRecords
	nothingSent     = "no client has sent a request, so nothing was checked: do the clients use this broker?\n" + expectNoRecords
)

// An Outcome is the verdict on a test.
type Outcome struct {
	Report verdict.Report
	Conclusion
}

func passed(r verdict.Report) Outcome { return Outcome{r, Conclusion{Result: verdict.ResultPassed}} }

// Judge returns the verdict on the running test. With a query that is not final, it returns what is known so far, and counts nothing.
// The error is that of ctx, or says what is invalid in q.
func (m *Member) Judge(ctx context.Context, q verdict.Query) (Outcome, error) {
	m.mu.Lock()
	q = verdict.WithSharing(q, m.sharingLocked())
	mayBeIdle := m.scope == keptScope && !m.kept.expectsRecords
	m.mu.Unlock()
	isIdle := mayBeIdle && len(m.server.Journal.Topics()) == 0 // that is usual there, and no client has to be waited for
	isFinal := q.Final
	if isIdle {
		q.Wait, q.Final = 0, false
	}
	r, err := m.server.Journal.Verdict(ctx, q)
	if err != nil {
		return Outcome{}, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	r = verdict.NameTests(r, m.timeline.runningAt)
	if !isFinal && !isIdle {
		return Outcome{r, ConcludeSoFar(r)}, nil
	}
	m.countLocked(r.Suite, isIdle)
	m.kept.isJudged, m.isUnread = isFinal, true
	if isIdle || mayBeIdle && hasOnlyIgnored(&r) {
		return passed(r), nil
	}
	return Outcome{r, m.concludeLocked(r, q.Strict)}, nil
}

// countLocked takes the counts of the test's verdict, which are nil if that is not the verdict of a suite.
func (m *Member) countLocked(of *verdict.SuiteCounts, isIdle bool) {
	var now Counts
	switch {
	case of != nil:
		now.SuiteCounts = *of
	case isIdle, slices.ContainsFunc(m.server.Faults.Status(), m.isFaultOfSuiteLocked):
	default:
		now.TestsWithoutRules = 1
	}
	m.recount(m.counts, now)
	m.counts = now
}

func (m *Member) isFaultOfSuiteLocked(s fault.Status) bool {
	return isFault(s.Rule) && m.sources[s.Rule.String()] == fromSuite
}

func (m *Member) concludeLocked(r verdict.Report, isStrict bool) Conclusion {
	unfired := m.unfiredLocked()
	c := ConcludeFinal(r, unfired)
	switch {
	case !lacksRecords(&r) || len(unfired) > 0:
	case isStrict || !m.mayWriteNothingLocked(hasOnlyIgnored(&r)):
		c.Fail(expectNoRecords)
	case hasOnlyIgnored(&r):
		c = Conclusion{Result: verdict.ResultPassed}
	case m.server.Usage.AnyRequest.Load():
		return Conclusion{Result: verdict.ResultPassed, Warnings: []string{fmt.Sprintf(nothingChecked, cmp.Or(verdict.Denial(&r), "does it flush its producer?"))}}
	default:
		return Conclusion{Result: verdict.ResultPassed, Warnings: []string{nothingSent}}
	}
	if m.scope == WholeScope {
		m.ConcludeWhole(&c, &r)
	}
	return c
}

// unfiredLocked returns the rules that had to fire in the test, and did not.
func (m *Member) unfiredLocked() []fault.Status {
	if m.scope == keptScope {
		return nil // a rule may be for a later test
	}
	return slices.DeleteFunc(m.server.Faults.Unfired(), func(status fault.Status) bool {
		source := m.sources[status.Rule.String()]
		if source == fromClass {
			return status.Seen == 0 && status.Matched == 0 // a rule for share_acknowledge also matches requests of another API
		}
		return source == fromSuite
	})
}

// mayWriteNothingLocked reports whether the test can pass without a judged record. hasIgnored means that it has written others.
func (m *Member) mayWriteNothingLocked(hasIgnored bool) bool {
	if m.strict {
		return false
	}
	has := func(source ruleSource) bool {
		return slices.ContainsFunc(m.server.Faults.Status(), func(s fault.Status) bool { return isFault(s.Rule) && m.sources[s.Rule.String()] == source })
	}
	if has(fromTest) {
		return false
	}
	if hasIgnored {
		return true // its clients use this broker, and flush their producers
	}
	if has(fromSuite) && m.scope == WholeScope {
		return true // the user may have selected only tests that send nothing, as with pytest -k
	}
	if m.server.Usage.InitProducerID.Load() {
		return false // a producer has started, and the test may have forgotten to flush it
	}
	if has(fromSuite) && m.scope == ClassScope {
		return true // every test of the suite gets the broker, also one that only reads a setting
	}
	return m.server.Usage.AnyRequest.Load() // else the clients may use another broker
}

// JudgeSharedRules returns what the suite's rules have done since the last reset, on a broker whose test judges its own rules, as in Go.
// The report is empty if no rule of the suite has fired. q has the time for which clients that are still open may retry.
func (m *Member) JudgeSharedRules(q verdict.Query) verdict.Report {
	m.Record()
	m.noteClient() // a test that starts a broker itself has not missed its address
	hasFired := slices.ContainsFunc(m.server.Faults.SharedStatus(), func(s fault.Status) bool { return s.Fired > 0 })
	hasBatches := len(m.server.Journal.Topics()) > 0
	if !hasFired && !hasBatches {
		return verdict.Report{State: verdict.ExactlyOnce}
	}
	if !hasFired || !hasBatches { // without batches it would wait for the first record
		q.Wait = 0
	}
	sharing := m.server.Sharing()
	q.Final, sharing.IsSuite = true, true
	r, _ := m.server.Journal.Verdict(context.Background(), verdict.WithSharing(q, sharing)) // only a query or a context can make it fail
	m.recount(Counts{}, Counts{SuiteCounts: *r.Suite})
	if !hasFired {
		return verdict.Report{State: verdict.ExactlyOnce}
	}
	return r
}
