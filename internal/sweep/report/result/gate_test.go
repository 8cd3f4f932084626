package result

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// failingFaults may fail a sweep without --forbid. This list never grows: give a new fault OnlyWarns.
var failingFaults = strings.Fields(`
	503 aborted ahead alone backlog crash cut dead-letter deadlock delay disconnect disturb drop empty-object error fatal gaps
	garbage handover join kill late-retry long-outage lose lost-update mid-poll move one-partition one-partition-fatal order outage
	overtaken partition-error pause rebalance replay resent response retriable retry-topic side-by-side sigterm sigterm-in-outage
	slow-commit tombstone twice unstorable`)

func TestNewFaultsOnlyWarn(t *testing.T) {
	for _, f := range faults.All() {
		t.Run(f.Name, func(t *testing.T) {
			// Neither another topic nor another kind of record makes a fault new.
			for _, position := range []string{cell.First, cell.FirstIn + "audit", cell.First + "@payments-2"} {
				at := cell.New("produce", cell.Before, f.Name, position, "")
				if slices.Contains(failingFaults, f.Name) {
					if r := worstSweep(t, at, nil); r.Passed() {
						t.Errorf("%s fails no sweep", at.Name())
					}
					continue
				}
				wantWarning(t, at)
			}
		})
	}
}

func wantWarning(t *testing.T, at cell.Cell) {
	if slices.Contains(note.Names, at.Fault) {
		t.Errorf("--forbid %s is an older value", at.Fault)
	}
	others := slices.DeleteFunc(faults.ThatOnlyWarn(), func(name string) bool { return name == at.Fault })
	r := worstSweep(t, at, slices.Concat(note.Names, others))
	if !r.Passed() || r.Cells[0].CallsFor(cell.DeadLetter) {
		t.Errorf("%s can fail a sweep without --forbid %s", at.Name(), at.Fault)
	}
	if !slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == at.Fault && !n.IsExempt }) {
		t.Errorf("no note offers --forbid %s: %v", at.Fault, r.Notes)
	}
	r = worstSweep(t, at, []string{at.Fault})
	if r.Broken != 1 || !slices.Contains(r.RepeatOf(&r.Findings[0]).Forbidden(), at.Fault) {
		t.Errorf("with --forbid %s, %d cells break, and the repeat forbids %q", at.Fault, r.Broken, r.RepeatOf(&r.Findings[0]).Forbidden())
	}
}

// worstSweep returns the result for a cell with every note and every outcome. Each breaks it, as some do with --strict or --ordered.
func worstSweep(t *testing.T, at cell.Cell, forbidden []string) *Result {
	c := CellResult{Cell: at, followUps: []string{cell.DeadLetter}}
	for _, name := range cell.OutcomeNames() {
		c.Problems = append(c.Problems, Breaking(judge.Problem{Outcome: cell.Outcome(name)}))
	}
	for _, name := range note.Names {
		c.notes = append(c.notes, note.Note{Name: name})
	}
	c.Regate(Excuses{Forbidden: forbidden})
	return concluded(t, c, forbidden)
}

func concluded(t *testing.T, c CellResult, forbidden []string) *Result {
	program, err := spec.New(spec.Program{Command: []string{"service"}}, pace.Timers{}, 0, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	r := &Result{Cells: []CellResult{c}}
	r.Conclude(&baseline.Baseline{Spec: program}, nil, forbidden)
	r.Summarize()
	return r
}

func TestExperimentKeepsForbiddenFault(t *testing.T) {
	c := CellResult{Cell: cell.New("produce", cell.Before, cell.Lag, cell.First, "")}
	c.conclude([]judge.Problem{{Outcome: cell.Lost, IsWrong: true, Finding: &compare.Finding{Kind: compare.Lost}}}, Excuses{Forbidden: []string{cell.Lag}})
	c.Problems[0].BlameMemory(&cause.Cause{Text: "it was only in memory", Advice: "store it"})
	c.rewriteReport()
	if !c.Breaks || !c.Problems[0].Breaks || len(c.notes) > 0 || !strings.Contains(c.Report, "store it") {
		t.Errorf("with a new cause, breaks is %v, with the notes %v and the report %q", c.Breaks, c.notes, c.Report)
	}
}

func TestGateChangesNoFact(t *testing.T) {
	at := cell.New("produce", cell.Before, cell.Fatal, cell.First, "")
	loss := judge.Problem{Outcome: cell.Lost, IsWrong: true, Sink: "orders", Evidence: "still missing", Unproven: "it may be on hold"}
	strict := []string{note.Unproven}
	for name, c := range map[string]struct {
		excused       Excuses
		breaks, warns bool
	}{
		"unproven":  {Excuses{}, false, true},
		"forbidden": {Excuses{Forbidden: strict}, true, false},
		"allowed":   {Excuses{Allowed: []ended.Allowance{{Pattern: "fatal"}}}, false, false},
		"known":     {Excuses{Forbidden: strict, KnownBugs: []Bug{bugOf(Breaking(loss), at)}}, false, false},
	} {
		got := CellResult{Cell: at}
		got.conclude([]judge.Problem{loss}, c.excused)
		if got.Breaks != c.breaks || got.HasNote() != c.warns {
			t.Errorf("%s: breaks is %v, with the notes %v", name, got.Breaks, got.notes)
		}
		if got.Outcome != cell.Lost || !got.HasDamage() || !reflect.DeepEqual(got.Problems[0].Problem, loss) {
			t.Errorf("%s: the cell is %s, with %+v", name, got.Outcome, got.Problems[0].Problem)
		}
	}
}

// The further run has a doubt and a note beside its allowed loss. They would fail --forbid undecided and --forbid differs.
func TestAllowedDamageOfFurtherRun(t *testing.T) {
	at := cell.New("produce", cell.Before, cell.Fatal, cell.First, "")
	first, further := CellResult{Cell: at, Outcome: cell.ExactlyOnce}, CellResult{Cell: at, notes: []note.Note{{Name: note.Differs}}}
	further.conclude([]judge.Problem{{Outcome: cell.Lost, IsWrong: true}, {Outcome: cell.Undecided}}, Excuses{Allowed: []ended.Allowance{{Pattern: "fatal"}}})
	first.AddDamageOf(further)
	if r := concluded(t, first, []string{note.Undecided, note.Differs}); first.Outcome != cell.Lost || !r.Passed() {
		t.Errorf("the cell is %s, and the notes are %v; want an allowed loss", first.Outcome, r.Notes)
	}
}

func TestAllowedLossBesideDuplicate(t *testing.T) {
	allowed := Excuses{Allowed: []ended.Allowance{{Pattern: "fatal"}}}
	run := func(problems ...judge.Problem) CellResult {
		c := CellResult{Cell: cell.New("produce", cell.Before, cell.Fatal, cell.First, "")}
		c.conclude(problems, allowed)
		return c
	}
	expected, loss := judge.Problem{Outcome: cell.Duplicated}, judge.Problem{Outcome: cell.Lost, IsWrong: true}
	for name, c := range map[string]CellResult{"in one run": run(expected, loss), "with --repeat": run(expected).Join(run(loss))} {
		if c.Outcome != cell.Lost || c.Breaks {
			t.Errorf("%s: the cell is %s, and breaks is %v; want an allowed loss", name, c.Outcome, c.Breaks)
		}
	}
}
