package simulation

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// The exceptions are the ways in which a verdict may differ from the truth.
const (
	silentPass        = "silent pass"
	falseFinding      = "false certain finding"
	falseAlarm        = "correct run with a finding that says probably"
	guessWithIdentity = "guess with an identity"
	doubtWithIdentity = "doubt about equal records with an identity"

	falseGuess       = "false guess in a run that is broken anyway"
	wrongKind        = "wrong kind or number, on a broken record"
	wrongKindOfEqual = "wrong kind or number, on equal records of which one is broken"
	wrongOffset      = "finding names the offset of another record"
	noCause          = "finding names no rule, although one hit its record"
	incomplete       = "failure without doubts leaves out a broken record"
	staysPending     = "pending at the end"
	earlyPass        = "silent pass while programs run"
	earlyFinding     = "false certain finding while programs run"
	spansEras        = "reset or deleted topic during a transaction"
	leavesNoTrace    = "pass without a count, and a record never reached a broker"
)

// fullRun is the number of histories that the ceilings are for.
const fullRun = 20_000

// ceilings has the most histories of a full run with each exception. Every other problem fails the test at once.
var ceilings = map[string]int{
	silentPass: 20, falseFinding: 5, falseAlarm: 30, guessWithIdentity: 0, doubtWithIdentity: 0,

	falseGuess: 10, wrongKind: 30, wrongKindOfEqual: 80, wrongOffset: 2, noCause: 30, incomplete: 200, staysPending: 2,
	earlyPass: 5, earlyFinding: 5, spansEras: 15, leavesNoTrace: 1000,
}

// ceiling returns how many of so many histories may have a problem. A short run gets twice its share and
// one more, because its counts vary more.
func ceiling(problem string, histories int) int {
	limit := ceilings[problem]
	if histories >= fullRun {
		return limit * histories / fullRun
	}
	return min(limit, 1+2*limit*histories/fullRun)
}

// The kinds of runs that a tally counts.
const (
	correctRun = "correct run"
	damagedRun = "damaged run"
)

func runsThat(run string, r verdict.Result) string { return run + " " + r.Word() }

// rateCeilings has the highest share of the runs of a kind, in percent, that may have a wrong result.
var rateCeilings = []struct {
	run     string
	result  verdict.Result
	percent float64
}{
	{damagedRun, verdict.ResultPassed, 1},
	{correctRun, verdict.ResultFailed, 0.35},
}

// checkRates checks rateCeilings. A short run may have twice the rate and one run more, as in ceiling.
func (s *tally) checkRates(t *testing.T, histories int) {
	t.Helper()
	for _, c := range rateCeilings {
		limit := c.percent / 100 * float64(s.counts[c.run])
		if histories < fullRun {
			limit = 2*limit + 1
		}
		if n := s.counts[runsThat(c.run, c.result)]; float64(n) > limit {
			t.Errorf("%s: %d of %d, want at most %.0f", runsThat(c.run, c.result), n, s.counts[c.run], limit)
		}
	}
}

func TestCeiling(t *testing.T) {
	for _, c := range []struct {
		problem         string
		histories, want int
	}{
		{silentPass, 20_000, 20}, {silentPass, 60_000, 60}, {silentPass, 15_000, 20}, {silentPass, 2000, 5},
		{falseFinding, 100, 1}, {guessWithIdentity, 100, 0}, {"wrong leader", 60_000, 0},
	} {
		if got := ceiling(c.problem, c.histories); got != c.want {
			t.Errorf("ceiling(%q, %d) = %d, want %d", c.problem, c.histories, got, c.want)
		}
	}
}
