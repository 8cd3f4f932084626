package suite

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Conclusion is what a run comes to, by its report and by all else that is known of it.
type Conclusion struct {
	Result  verdict.Result
	Unfired []fault.Status // the rules that had to fire
	Details string         // lines that follow the report
	Why     string         // a clause that follows the result, or ""

	Warnings []string // about a test that has passed
}

// Conclude returns the conclusion from a report and the rules that never fired.
func Conclude(r verdict.Report, unfired []fault.Status) Conclusion {
	c := Conclusion{Result: r.State.Result(), Unfired: unfired}
	if len(unfired) > 0 {
		c.Result = verdict.ResultFailed
	}
	return c
}

// Fail makes the run fail, with a line that says why.
func (c *Conclusion) Fail(line string) {
	c.Result, c.Details, c.Why = verdict.ResultFailed, c.Details+line+"\n", ""
}

// ConcludeSoFar returns the conclusion while clients may run.
func ConcludeSoFar(r verdict.Report) Conclusion {
	c := Conclude(r, nil)
	if slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Pending > 0 }) && r.State == verdict.Pending {
		c.Why = "ask again with --wait 70s, or with --final if all clients have ended"
	}
	return c
}

// ConcludeFinal returns the conclusion after all clients have ended. The run fails if nothing is stored,
// unless the number of records was expected.
func ConcludeFinal(r verdict.Report, unfired []fault.Status) Conclusion {
	c := Conclude(r, unfired)
	switch {
	case verdict.OnlyConsumed(&r):
	case r.Suite != nil && hasOnlyIgnored(&r): // like a suite that stores nothing
	case hasOnlyIgnored(&r):
		c.Fail(verdict.AllIgnored)
	case lacksRecords(&r):
		c.Fail(cmp.Or(verdict.Denial(&r), "do the clients use this broker?"))
	case r.Suite != nil: // a test may abort all its transactions on purpose
	case c.Result == verdict.ResultPassed && !r.Stored():
		c.Fail(verdict.NothingStored)
	}
	return c
}

func hasOnlyIgnored(r *verdict.Report) bool { return len(r.Topics) == 0 && len(r.Ignored) > 0 }

// lacksRecords reports whether no record was produced or consumed that the verdict judges, and no number of records was expected.
func lacksRecords(r *verdict.Report) bool {
	if r.Produced() || verdict.OnlyConsumed(r) {
		return false
	}
	return !slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Expected != nil })
}
