package sweep

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// verdictWith returns a verdict with one finding of each of the kinds.
func verdictWith(kinds ...verdict.Kind) verdict.Report {
	t := verdict.Topic{Name: "orders", State: verdict.ExactlyOnce, Totals: map[verdict.Kind]int{}}
	for _, k := range kinds {
		t.State = verdict.NotExactlyOnce
		t.Totals[k] = 1
	}
	return verdict.Report{State: t.State, Topics: []verdict.Topic{t}}
}

func TestJudgeVerdict(t *testing.T) {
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
		{"exactly once", faultDrop, ok, verdictWith(), ExactlyOnce, false},
		{"no topic was written", faultDrop, ok, verdict.Report{State: verdict.ExactlyOnce}, ExactlyOnce, false},
		{"the rule never fired", faultDrop, End{}, verdictWith(), NotReached, false},
		{"a failed program", faultDrop, failed, verdictWith(), ProgramFailed, true},
		{"a failed program after a fatal error", faultFatal, failed, verdictWith(), ProgramFailed, false},
		{"a failure and a missing record, which the user knows", faultDrop, failed, verdictWith(missing), ProgramFailed, true},
		{"a failure and fewer records", faultDrop, failed, verdictWith(wrongCount), ProgramFailed, true},
		{"a failure and a duplicate, which the user does not know", faultDrop, failed, verdictWith(missing, duplicated), Duplicated, true},
		{"a false acknowledgement after a fatal error", faultFatal, failed, verdictWith(verdict.FalselyAcknowledged), "falsely acknowledged", true},
		{"a missing record", faultDrop, ok, verdictWith(missing), "missing", true},
		{"fewer records than without faults", faultDrop, ok, verdictWith(wrongCount), "wrong count", true},
		{"an unconfirmed record", faultDrop, ok, verdictWith(unconfirmed), "unconfirmed", true},
		{"the worst of several findings", faultDrop, ok, verdictWith(unconfirmed, missing, duplicated), "missing", true},
		{"killed after --timeout", faultDrop, hung, verdictWith(), Hung, true},
		{"too many records in doubt", faultDrop, ok, verdict.Report{State: verdict.Pending}, CouldNotRun, true},
		{"a doubt with --strict", faultDrop, ok, verdict.Report{State: verdict.NotExactlyOnce}, InDoubt, true},

		{"a failed program in an outage", faultOutage, failed, verdictWith(missing), ProgramFailed, false},
		{"a program that hangs in an outage", faultOutage, hung, verdictWith(missing), Hung, false},
		{"an unconfirmed record in an outage", faultOutage, ok, verdictWith(unconfirmed), "unconfirmed", false},
		{"a missing record in an outage", faultOutage, ok, verdictWith(missing), "missing", true},
		{"a duplicate of a program that hangs in an outage", faultOutage, hung, verdictWith(duplicated), Duplicated, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, breaks := JudgeVerdict(Cell{API: "produce", Fault: c.fault}, c.end, &c.v, ""); got != c.want || breaks != c.breaks {
				t.Errorf("got %q and %v, want %q and %v", got, breaks, c.want, c.breaks)
			}
		})
	}
	t.Run("a duplicate after a fatal error, at least once", func(t *testing.T) {
		v := verdictWith(duplicated, missing)
		if got, breaks := JudgeVerdict(Cell{Fault: faultFatal}, failed, &v, verdict.PromiseAtLeastOnce); got != ProgramFailed || breaks {
			t.Errorf("got %q and %v", got, breaks)
		}
	})
}

func TestAllow(t *testing.T) {
	for _, c := range []struct {
		name, allow string
		outcomes    []Outcome
		want        Outcome // that breaks the cell
	}{
		{"a pattern allows any outcome", "produce/after/drop/*", []Outcome{Hung}, ""},
		{"a word allows all cells with it", "drop", []Outcome{Hung}, ""},
		{"an allowed outcome", "drop=duplicated", []Outcome{Duplicated}, ""},
		{"another outcome", "drop=duplicated", []Outcome{"missing"}, "missing"},
		{"an outcome of two words", "drop=program-failed", []Outcome{ProgramFailed}, ""},
		{"another pattern", "delay", []Outcome{Hung}, Hung},
		{"an allowed loss does not hide a duplicate", "drop=lost", []Outcome{Lost, Duplicated}, Duplicated},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, err := new(Program).ParseAllowance(c.allow)
			if err != nil {
				t.Fatal(err)
			}
			r := CellResult{Cell: newCell("produce", after, faultDrop, first, "")}
			for _, o := range c.outcomes {
				r.Problems = append(r.Problems, Problem{Outcome: o, Breaks: true})
			}
			if r.conclude(Excuses{Allowed: []Allowance{a}}); r.Breaks != (c.want != "") || r.Breaks && r.Outcome != c.want {
				t.Errorf("the outcome is %q, and breaks is %v; want %q", r.Outcome, r.Breaks, c.want)
			}
		})
	}
	_, err := new(Program).ParseAllowance("drop=gone")
	if want := `"drop=gone": unknown outcome "gone": want exactly once, falsely acknowledged, missing`; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got error %v, want %s...", err, want)
	}
}
