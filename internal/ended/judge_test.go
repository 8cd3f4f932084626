package ended

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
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
		want        cell.Outcome
		breaks      bool
	}{
		{"exactly once", cell.Drop, ok, verdictWith(), cell.ExactlyOnce, false},
		{"no topic was written", cell.Drop, ok, verdict.Report{State: verdict.ExactlyOnce}, cell.ExactlyOnce, false},
		{"the rule never fired", cell.Drop, End{}, verdictWith(), cell.NotReached, false},
		{"a failed program", cell.Drop, failed, verdictWith(), cell.ProgramFailed, true},
		{"a failed program after a fatal error", cell.Fatal, failed, verdictWith(), cell.ProgramFailed, false},
		{"a failure and a missing record, which the user knows", cell.Drop, failed, verdictWith(missing), cell.ProgramFailed, true},
		{"a failure and fewer records", cell.Drop, failed, verdictWith(wrongCount), cell.ProgramFailed, true},
		{"a failure and a duplicate, which the user does not know", cell.Drop, failed, verdictWith(missing, duplicated), cell.Duplicated, true},
		{"a false acknowledgement after a fatal error", cell.Fatal, failed, verdictWith(verdict.FalselyAcknowledged), "falsely acknowledged", true},
		{"a rejected record that is missing", cell.Fatal, ok, inTopics(1, missing), "missing", true},
		{"the same beside a new topic, as of dead letters", cell.Fatal, ok, inTopics(2, missing), cell.Undecided, false},
		{"a missing record", cell.Drop, ok, verdictWith(missing), "missing", true},
		{"fewer records than without faults", cell.Drop, ok, verdictWith(wrongCount), "wrong count", true},
		{"an unconfirmed record", cell.Drop, ok, verdictWith(unconfirmed), "unconfirmed", true},
		{"the worst of several findings", cell.Drop, ok, verdictWith(unconfirmed, missing, duplicated), "missing", true},
		{"killed after --timeout", cell.Drop, hung, verdictWith(), cell.Hung, true},
		{"too many records in doubt", cell.Drop, ok, verdict.Report{State: verdict.Pending}, cell.CouldNotRun, true},
		{"a doubt with --strict", cell.Drop, ok, verdict.Report{State: verdict.NotExactlyOnce}, cell.InDoubt, true},

		{"a failed program in an outage", cell.Outage, failed, verdictWith(missing), cell.ProgramFailed, false},
		{"a program that hangs in an outage", cell.Outage, hung, verdictWith(missing), cell.Hung, false},
		{"an unconfirmed record in an outage", cell.Outage, ok, verdictWith(unconfirmed), "unconfirmed", false},
		{"another order in an outage", cell.Outage, ok, verdictWith(verdict.Reordered), cell.Reordered, true},
		{"the same beside an unconfirmed record", cell.Outage, ok, verdictWith(unconfirmed, verdict.Reordered), cell.Reordered, true},
		{"a missing record in an outage", cell.Outage, ok, verdictWith(missing), "missing", true},
		{"a duplicate of a program that hangs in an outage", cell.Outage, hung, verdictWith(duplicated), cell.Duplicated, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, breaks := Judge(cell.Cell{API: "produce", Fault: c.fault}, c.end, &c.v, ""); got != c.want || breaks != c.breaks {
				t.Errorf("got %q and %v, want %q and %v", got, breaks, c.want, c.breaks)
			}
		})
	}
	t.Run("a duplicate after a fatal error, at least once", func(t *testing.T) {
		v := verdictWith(duplicated, missing)
		if got, breaks := Judge(cell.Cell{Fault: cell.Fatal}, failed, &v, verdict.PromiseAtLeastOnce); got != cell.ProgramFailed || breaks {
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

// inTopics is verdictWith for a run that has written to some topics, none of which is counted.
func inTopics(n int, kinds ...verdict.Kind) verdict.Report {
	v := verdictWith(kinds...)
	for len(v.Topics) < n {
		v.Topics = append(v.Topics, verdict.Topic{State: verdict.ExactlyOnce})
	}
	return v
}
