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
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// policyOf reads flags such as "--allow kill --forbid moved".
func policyOf(t *testing.T, flags string) (policy Policy) {
	words := strings.Fields(flags)
	for i := 0; i < len(words); i += 2 {
		s, err := ended.ParseWithPlace(words[i+1], slices.Concat(cell.OutcomeNames(), note.Names, []string{string(cell.Unproven)}))
		if err != nil {
			t.Fatal(err)
		}
		if words[i] == "--allow" {
			policy.Allow = append(policy.Allow, s)
		} else {
			policy.Forbid = append(policy.Forbid, s)
		}
	}
	return policy
}

// A shown is what one cell has shown.
type shown struct {
	fault    string
	problems []judge.Problem
	note     string
}

func (s shown) under(t *testing.T, policy Policy) *Result {
	c := CellResult{Cell: cell.New("input", cell.Before, s.fault, cell.First, ""), Outcome: cell.ExactlyOnce}
	if s.note != "" {
		c.notes = []note.Note{{Name: s.note}}
	}
	if s.note == note.Resent {
		c.Outcome = cell.Duplicated
	}
	c.conclude(s.problems, policy)
	return concluded(t, c, policy)
}

func harmless(fault string, outcomes ...cell.Outcome) shown {
	s := shown{fault: fault}
	for _, o := range outcomes {
		s.problems = append(s.problems, judge.Problem{Outcome: o})
	}
	return s
}

var (
	provedLoss   = shown{fault: cell.Kill, problems: []judge.Problem{{Outcome: cell.Lost, IsWrong: true}}}
	unprovenLoss = shown{fault: cell.Lag, problems: []judge.Problem{{Outcome: cell.Lost, IsWrong: true}}}
	stall        = harmless(cell.Fatal, cell.Stalled)
	block        = shown{cell.EmptyObject, []judge.Problem{{Outcome: cell.Blocked}}, note.Blocked}
	secondEffect = shown{fault: cell.Resent, note: note.Resent}
)

func TestState(t *testing.T) {
	for name, c := range map[string]struct {
		shown shown
		want  map[string]State // by the flags
	}{
		"a loss": {provedLoss, map[string]State{
			"": Failed, "--allow kill": Passed, "--allow lost": Passed, "--allow kill=lost": Passed, "--allow kill=duplicated": Failed, "--allow pause=lost": Failed,
			"--allow unproven": Failed, "--allow undecided": Failed, "--allow kill --forbid lost": Failed, "--allow lost --forbid kill": Passed,
		}},
		"an unproven loss": {unprovenLoss, map[string]State{
			"": Undecided, "--forbid lag": Failed, "--forbid unproven": Failed, "--forbid lag=lost": Failed, "--forbid undecided": Undecided, "--forbid kill": Undecided,
			"--allow lag": Passed, "--forbid lag --allow input/before/lag/first": Passed, "--forbid unproven --allow lag": Passed,
		}},
		"doubtful damage after a lag": {shown{fault: cell.Lag, problems: []judge.Problem{{Outcome: cell.WrongValue, IsWrong: true, Unproven: "it may be a history"}}}, map[string]State{
			"--forbid lag": Undecided, "--forbid lag=unproven": Failed, "--forbid lag --allow lag=unproven": Passed,
		}},
		"a stall": {stall, map[string]State{
			"": Undecided, "--allow stalled": Passed, "--forbid stalled": Failed, "--forbid fatal": Failed, "--forbid *": Failed, "--forbid stalled --allow fatal=stalled": Passed,
		}},
		"a hang in a lenient cell":   {harmless(cell.LongOutage, cell.Hung), map[string]State{"": Undecided, "--forbid hung": Failed}},
		"a doubt":                    {harmless(cell.Deadlock, cell.Undecided), map[string]State{"": Undecided, "--forbid undecided": Failed}},
		"a doubt behind a block":     {harmless(cell.Garbage, cell.Undecided, cell.Blocked), map[string]State{"": Passed, "--forbid undecided": Failed}},
		"a doubt in resent":          {harmless(cell.Resent, cell.Undecided), map[string]State{"": Passed, "--forbid undecided --forbid resent": Passed, "--forbid resent=undecided": Failed}},
		"a hang in resent":           {harmless(cell.Resent, cell.Hung), map[string]State{"": Undecided}},
		"a duplicate in resent":      {secondEffect, map[string]State{"": Passed, "--forbid resent": Failed, "--forbid resent=duplicated": Failed}},
		"a block":                    {block, map[string]State{"": Passed, "--forbid blocked": Failed, "--forbid empty-object": Failed, "--forbid garbage=blocked": Passed}},
		"a dead letter":              {harmless(cell.Fatal, cell.Moved), map[string]State{"": Passed, "--forbid moved": Failed}},
		"work that is given up":      {harmless(cell.Fatal, cell.GivenUp), map[string]State{"": Passed, "--forbid given-up": Failed}},
		"a fault that outlasts":      {harmless(cell.Deadlock, cell.Moved), map[string]State{"": Passed, "--forbid moved": Passed, "--forbid deadlock=moved": Failed, "--forbid deadlock": Failed}},
		"a duplicate under --expect": {harmless(cell.Kill, cell.Duplicated), map[string]State{"": Passed, "--forbid kill": Passed, "--forbid kill=duplicated": Failed}},
		"a note": {shown{fault: cell.Kill, note: note.Differs}, map[string]State{
			"": Passed, "--forbid differs": Failed, "--forbid kill": Passed, "--forbid pause=differs": Passed,
			"--forbid differs --allow kill": Failed, "--forbid differs --allow kill=differs": Passed,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for flags, want := range c.want {
				if got := c.shown.under(t, policyOf(t, flags)).State(); got != want {
					t.Errorf("with %q the sweep is %s, want %s", flags, got, want)
				}
			}
		})
	}
}

func TestAnswerNamesOnlyWhatWasAsked(t *testing.T) {
	doubtIn := func(fault, sink string) shown {
		return shown{fault: fault, problems: []judge.Problem{{Outcome: cell.Undecided, Sink: sink}}}
	}
	unprovenIn := func(fault, sink string) shown {
		return shown{fault: fault, problems: []judge.Problem{{Outcome: cell.Duplicated, IsWrong: true, Sink: sink, Unproven: "a timer may write it"}}}
	}
	doubledCall := func(fault, route string) shown {
		s := unprovenIn(fault, route)
		s.problems[0].Naming = judge.Naming{Ignore: route, Calls: route}
		return s
	}
	t.Run("--calls keeps the other routes", func(t *testing.T) {
		problem := Problem{Problem: doubledCall(cell.Kill, "POST /risk").problems[0], IsOpen: true}
		r := Result{
			Compared: []compare.Sink{{Name: compare.CallsSink.Named("POST /charges")}, {Name: compare.CallsSink.Named("POST /risk")}, {Name: "invoices"}},
			Cells:    []CellResult{{Cell: cell.New("fetch", cell.After, cell.Kill, cell.First, ""), Problems: []Problem{problem}, IsOpen: true}},
		}
		if q := r.question(); q == nil || q.Forbid != "--calls 'POST /risk' --calls 'POST /charges'" {
			t.Errorf("got %+v", q)
		}
	})
	t.Run("the flags", func(t *testing.T) {
		for _, c := range []struct {
			shown          shown
			ifRight, ifBug string
		}{
			{doubtIn(cell.Kill, "inbox"), "--allow kill=undecided:inbox", "--forbid kill=undecided:inbox"},
			{unprovenIn(cell.Kill, "beats"), "--allow kill=unproven:beats", "--forbid kill=unproven:beats"},
			{doubledCall(cell.Kill, "POST /risk"), "--ignore 'POST /risk'", "--calls 'POST /risk'"},
			// The question is whether that order can happen, and --ignore would hide a charge that a kill doubles.
			{doubledCall(cell.Lag, "POST /charges"), "--allow input/before/lag/first=unproven", "--forbid input/before/lag/first=unproven"},
		} {
			if q := c.shown.under(t, Policy{}).Question; q.Allow != c.ifRight || q.Forbid != c.ifBug {
				t.Errorf("the answers are %q and %q, want %q and %q", q.Allow, q.Forbid, c.ifRight, c.ifBug)
			}
		}
	})
	t.Run("another output stays open", func(t *testing.T) {
		for _, in := range []func(fault, sink string) shown{doubtIn, unprovenIn} {
			q := in(cell.Kill, "inbox").under(t, Policy{}).Question
			right, bug := policyOf(t, q.Allow), policyOf(t, q.Forbid)
			got := []State{in(cell.Kill, "inbox").under(t, right).State(), in(cell.Kill, "inbox").under(t, bug).State(), in(cell.Kill, "ledger").under(t, right).State()}
			if want := []State{Passed, Failed, Undecided}; !slices.Equal(got, want) {
				t.Errorf("with %s: got %s, want %s", q.Values, got, want)
			}
		}
	})
	t.Run("the answer to another doubt lets no doubled charge pass", func(t *testing.T) {
		for flags, want := range map[string]State{
			"--allow kill=unproven": Undecided, "--allow unproven": Undecided, "--allow kill=duplicated": Passed, "--forbid unproven": Failed,
		} {
			if got := doubledCall(cell.Kill, "POST /charges").under(t, policyOf(t, flags)).State(); got != want {
				t.Errorf("with %q the sweep is %s, want %s", flags, got, want)
			}
		}
	})
	t.Run("a dependency without a cell", func(t *testing.T) {
		withoutCellAt := func(name string, policy Policy) *Result {
			r := &Result{}
			r.AddNotes(policy, note.Note{Name: note.NoCell, Dependency: name})
			r.Summarize()
			return r
		}
		right := Policy{}
		right.Allow = policyOf(t, "--allow "+withoutCellAt("MAIL", Policy{}).Question.Values[0]).Allow
		if mail, db := withoutCellAt("MAIL", right).State(), withoutCellAt("DB", right).State(); mail != Passed || db != Undecided {
			t.Errorf("with %v the sweep is %s for MAIL, and %s for DB", right.Allow, mail, db)
		}
	})
}

func TestQuestionDecides(t *testing.T) {
	for _, s := range []shown{unprovenLoss, stall, harmless(cell.LongOutage, cell.Hung), harmless(cell.Kill, cell.Undecided, cell.Stalled)} {
		r := s.under(t, Policy{})
		allowed, forbidden := s.under(t, policyOf(t, r.Question.Allow)), s.under(t, policyOf(t, r.Question.Forbid))
		if !allowed.Passed() || forbidden.State() != Failed || allowed.Question != nil {
			t.Errorf("with %s the sweep is %s, and with %s it is %s", r.Question.Allow, allowed.State(), r.Question.Forbid, forbidden.State())
		}
		if repeat := forbidden.RepeatOf(&forbidden.Findings[0]); len(repeat.Forbid) == 0 {
			t.Errorf("the repeat after %s forbids nothing", r.Question.Forbid)
		}
		if got := provedLoss.under(t, policyOf(t, r.Question.Allow)).State(); got != Failed {
			t.Errorf("with %s a proved loss is %s", r.Question.Allow, got)
		}
		if got := s.under(t, Policy{}.Since(r)).State(); got != Passed {
			t.Errorf("%s: with its own report as the baseline, the sweep is %s", r.Question.Values, got)
		}
	}
	if got := stall.under(t, Policy{}.Since(unprovenLoss.under(t, Policy{}))).State(); got != Undecided {
		t.Errorf("a stall that the baseline lacks is %s", got)
	}
}

func TestSweepThatProvesNothing(t *testing.T) {
	policy := Policy{Unproven: "a database was refused"}
	r := provedLoss.under(t, policy)
	if remarks := r.Findings[0].Remarks(); r.State() != Undecided || !strings.Contains(remarks, policy.Unproven) {
		t.Errorf("the sweep is %s, with %q", r.State(), remarks)
	}
}

func TestDependencyWithoutCell(t *testing.T) {
	b := &baseline.Baseline{Program: spec.Service, WrittenDependencies: []string{"DB", "API"}}
	notes := withoutCells(b, []trial.Trial{{Point: trial.Point{Dependency: "API"}}})
	hadCell := &Result{Cells: []CellResult{{Cell: cell.New("DB", cell.Before, "cut", "1", "")}}}
	for name, c := range map[string]struct {
		policy Policy
		want   State
	}{
		"by default":            {Policy{}, Undecided},
		"allowed":               {policyOf(t, "--allow no-cell"), Passed},
		"all cells are allowed": {policyOf(t, "--allow *"), Undecided},
		"forbidden":             {policyOf(t, "--forbid no-cell"), Failed},
		"as in the baseline":    {Policy{}.Since(stall.under(t, Policy{})), Passed},
		"unlike the baseline":   {Policy{}.Since(hadCell), Undecided},
	} {
		var r Result
		if r.AddNotes(c.policy, notes...); r.State() != c.want || len(r.Notes) != 1 {
			t.Errorf("%s: the sweep is %s, want %s; the notes are %v", name, r.State(), c.want, r.Notes)
		}
	}
}

func concluded(t *testing.T, c CellResult, policy Policy) *Result {
	program, err := spec.New(spec.Program{Command: []string{"service"}}, pace.Timers{}, 0, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	r := &Result{Cells: []CellResult{c}}
	r.Conclude(&baseline.Baseline{Spec: program}, nil, nil, policy)
	r.Summarize()
	return r
}

func TestExperimentKeepsForbiddenFault(t *testing.T) {
	c := CellResult{Cell: cell.New("input", cell.Before, cell.Lag, cell.First, "")}
	c.conclude([]judge.Problem{{Outcome: cell.Lost, IsWrong: true, Finding: &compare.Finding{Kind: compare.Lost}}}, policyOf(t, "--forbid lag"))
	c.Problems[0].BlameMemory(&cause.Cause{Text: "it was only in memory", Advice: "store it"})
	c.rewriteReport()
	if !c.Breaks || !c.Problems[0].Breaks || len(c.notes) > 0 || !strings.Contains(c.Report, "store it") {
		t.Errorf("with a new cause, breaks is %v, with the notes %v and the report %q", c.Breaks, c.notes, c.Report)
	}
}

func TestGateChangesNoFact(t *testing.T) {
	at := cell.New("produce", cell.Before, cell.Fatal, cell.First, "")
	loss := judge.Problem{Outcome: cell.Lost, IsWrong: true, Sink: "orders", Evidence: "still missing", Unproven: "it may be on hold"}
	strict := policyOf(t, "--forbid unproven").Forbid
	for name, c := range map[string]struct {
		excused        Policy
		breaks, isOpen bool
	}{
		"unproven":  {Policy{}, false, true},
		"forbidden": {Policy{Forbid: strict}, true, false},
		"allowed":   {Policy{Allow: []ended.Selector{{Pattern: "fatal"}}}, false, false},
		"known":     {Policy{Forbid: strict, KnownBugs: []Bug{bugOf(Breaking(loss), at)}}, false, false},
	} {
		got := CellResult{Cell: at}
		got.conclude([]judge.Problem{loss}, c.excused)
		if got.Breaks != c.breaks || got.IsOpen != c.isOpen {
			t.Errorf("%s: breaks is %v, and open is %v", name, got.Breaks, got.IsOpen)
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
	further.conclude([]judge.Problem{{Outcome: cell.Lost, IsWrong: true}, {Outcome: cell.Undecided}}, Policy{Allow: []ended.Selector{{Pattern: "fatal"}}})
	first.policy = policyOf(t, "--forbid undecided --forbid differs")
	first.AddDamageOf(further)
	if r := concluded(t, first, first.policy); first.Outcome != cell.Lost || !r.Passed() {
		t.Errorf("the cell is %s, and the notes are %v; want an allowed loss", first.Outcome, r.Notes)
	}
}

func TestAllowedLossBesideDuplicate(t *testing.T) {
	allowed := Policy{Allow: []ended.Selector{{Pattern: "fatal"}}}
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
