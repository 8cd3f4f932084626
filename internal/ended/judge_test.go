package ended

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestJudge(t *testing.T) {
	const (
		missing     = verdict.Missing
		duplicated  = verdict.Duplicated
		unconfirmed = verdict.Unconfirmed
		wrongCount  = verdict.WrongCount
	)
	ok, failed, hung := End{Reached: true}, End{Code: 1, Reached: true}, End{Code: 137, Hung: true, Reached: true}
	for _, c := range []struct {
		name, fault string
		end         End
		v           verdict.Report
		want        Outcome
		breaks      bool
	}{
		{"exactly once", Drop, ok, verdictWith(), ExactlyOnce, false},
		{"no topic was written", Drop, ok, verdict.Report{State: verdict.ExactlyOnce}, ExactlyOnce, false},
		{"the rule never fired", Drop, End{}, verdictWith(), NotReached, false},
		{"a failed program", Drop, failed, verdictWith(), ProgramFailed, true},
		{"a failed program after a fatal error", Fatal, failed, verdictWith(), ProgramFailed, false},
		{"a failure and a missing record, which the user knows", Drop, failed, verdictWith(missing), ProgramFailed, true},
		{"a failure and fewer records", Drop, failed, verdictWith(wrongCount), ProgramFailed, true},
		{"a failure and a duplicate, which the user does not know", Drop, failed, verdictWith(missing, duplicated), Duplicated, true},
		{"a false acknowledgement after a fatal error", Fatal, failed, verdictWith(verdict.FalselyAcknowledged), "falsely acknowledged", true},
		{"a missing record", Drop, ok, verdictWith(missing), "missing", true},
		{"fewer records than without faults", Drop, ok, verdictWith(wrongCount), "wrong count", true},
		{"an unconfirmed record", Drop, ok, verdictWith(unconfirmed), "unconfirmed", true},
		{"the worst of several findings", Drop, ok, verdictWith(unconfirmed, missing, duplicated), "missing", true},
		{"killed after --timeout", Drop, hung, verdictWith(), Hung, true},
		{"too many records in doubt", Drop, ok, verdict.Report{State: verdict.Pending}, CouldNotRun, true},
		{"a doubt with --strict", Drop, ok, verdict.Report{State: verdict.NotExactlyOnce}, InDoubt, true},

		{"a failed program in an outage", Outage, failed, verdictWith(missing), ProgramFailed, false},
		{"a program that hangs in an outage", Outage, hung, verdictWith(missing), Hung, false},
		{"an unconfirmed record in an outage", Outage, ok, verdictWith(unconfirmed), "unconfirmed", false},
		{"another order in an outage", Outage, ok, verdictWith(verdict.Reordered), Reordered, true},
		{"the same beside an unconfirmed record", Outage, ok, verdictWith(unconfirmed, verdict.Reordered), Reordered, true},
		{"a missing record in an outage", Outage, ok, verdictWith(missing), "missing", true},
		{"a duplicate of a program that hangs in an outage", Outage, hung, verdictWith(duplicated), Duplicated, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, breaks := Judge(Cell{API: "produce", Fault: c.fault}, c.end, &c.v, ""); got != c.want || breaks != c.breaks {
				t.Errorf("got %q and %v, want %q and %v", got, breaks, c.want, c.breaks)
			}
		})
	}
	t.Run("a duplicate after a fatal error, at least once", func(t *testing.T) {
		v := verdictWith(duplicated, missing)
		if got, breaks := Judge(Cell{Fault: Fatal}, failed, &v, verdict.PromiseAtLeastOnce); got != ProgramFailed || breaks {
			t.Errorf("got %q and %v", got, breaks)
		}
	})
}

// verdictWith returns a verdict with one finding of each of the kinds.
func verdictWith(kinds ...verdict.Kind) verdict.Report {
	t := verdict.Topic{Name: "orders", State: verdict.ExactlyOnce, Totals: map[verdict.Kind]int{}}
	for _, k := range kinds {
		t.State = verdict.NotExactlyOnce
		t.Totals[k] = 1
	}
	return verdict.Report{State: t.State, Topics: []verdict.Topic{t}}
}
