package result

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says which cells have hit each kind of record or request, and which kinds and writes no cell has.

// A CoveredKind is a kind of record or request, with its cells.
type CoveredKind struct {
	Label   string        `json:"label"`          // its topic or route, and what sets it apart there
	Name    string        `json:"name,omitempty"` // in the names of its cells
	Count   int           `json:"count"`          // of its records or requests; 0 for the writes that none of the chosen ones makes
	Line    int           `json:"line,omitempty"` // where the input file has the record or request that faults hit
	Writes  []string      `json:"writes"`         // its outputs, each a phrase
	Cells   int           `json:"cells"`
	LeftOut bool          `json:"left_out,omitempty"` // it is beyond --max-kinds
	Steps   []CoveredStep `json:"steps"`
	Others  []CoveredCell `json:"other_cells,omitempty"` // at none of its steps, such as a kill at a commit of offsets

	// IsMinor says that it seems to be no handler of its own: it has no record, or no name and the steps of an earlier kind.
	IsMinor bool `json:"-"`
}

// A CoveredStep is a call or a Produce of a kind.
type CoveredStep struct {
	Text       string        `json:"text"`
	Process    string        `json:"process,omitempty"`
	Dependency string        `json:"dependency,omitempty"`
	Writes     bool          `json:"writes"`
	Cells      []CoveredCell `json:"cells"`
}

// A CoveredCell is a cell of a kind.
type CoveredCell struct {
	Name    string       `json:"name"`
	Phase   string       `json:"phase"`
	Fault   string       `json:"fault"`
	Outcome cell.Outcome `json:"outcome,omitempty"` // "" if it has not run
	Breaks  bool         `json:"breaks,omitempty"`
}

// placeOf returns the indexes of a trial's kind and step. The step is -1 if the trial is at none.
func placeOf(b *baseline.Baseline, t trial.Trial) (kind, step int) {
	profile := &b.Profile
	stepIn := func(k trial.Kind) int {
		return slices.IndexFunc(k.Steps, func(s trial.Step) bool { return s.IsHitBy(t) && (s.Instance == 0 || processOf(b, s) == t.Process) })
	}
	switch {
	case t.Request != "":
		kind = slices.IndexFunc(profile.Kinds, func(k trial.Kind) bool { return k.Name == t.Route() })
		if kind < 0 {
			kind = b.KindOf(t.RequestIndex)
		}
	case t.Kind == trial.OtherWrites:
		kind = len(profile.Kinds) - 1
	case t.Kind != "":
		kind = b.KindOf(t.Record)
	case t.Point.Dependency != "" && t.Point.Dependency != spec.RegistryVariable:
		kind = b.KindOf(profile.RecordOf(t.Point.Dependency))
	default:
		kind = slices.IndexFunc(profile.Kinds, func(k trial.Kind) bool { i := stepIn(k); return i >= 0 && k.Steps[i].HasCells })
		if kind < 0 {
			return max(0, b.KindOf(profile.Leading)), -1
		}
	}
	kind = max(0, kind)
	return kind, stepIn(profile.Kinds[kind])
}

func processOf(b *baseline.Baseline, s trial.Step) string {
	for i, name := range b.Spec.InstanceNames() {
		if trace.InstanceOf(i) == s.Instance {
			return name
		}
	}
	return ""
}

// cover sets Kinds. trials are those that were chosen.
func (r *Result) cover(b *baseline.Baseline, trials []trial.Trial) {
	for n, k := range b.Profile.Kinds {
		covered := CoveredKind{Label: k.Label, Name: k.Name, Count: k.Count, Line: k.Line, LeftOut: k.IsLeftOut, Writes: []string{}, Steps: []CoveredStep{}}
		covered.IsMinor = k.Record == trial.AnyRecord || k.IsUnnamed && b.Profile.Like(n, dependency.AnyInstance) < n
		covered.Writes = append(covered.Writes, phrase.PlaceNames(k.Sinks)...)
		for _, s := range k.Steps {
			covered.Steps = append(covered.Steps, CoveredStep{s.Text, processOf(b, s), s.Dependency, s.Writes, []CoveredCell{}})
			if s.Writes && len(k.Sinks) == 0 {
				covered.Writes = text.AppendNew(covered.Writes, s.Dependency)
			}
		}
		r.Kinds = append(r.Kinds, covered)
	}
	for i := 0; i < len(trials) && len(r.Kinds) > 0; i++ {
		t := trials[i]
		c := CoveredCell{Name: t.Name(), Phase: cmp.Or(t.Point.Phase, t.Phase), Fault: t.Fault}
		if result := r.cellNamed(c.Name); result != nil {
			c.countLike(result)
		}
		kind, step := placeOf(b, t)
		k := &r.Kinds[kind]
		k.Cells++
		if step < 0 {
			k.Others = append(k.Others, c)
		} else {
			k.Steps[step].Cells = append(k.Steps[step].Cells, c)
		}
	}
}

func (r *Result) cellNamed(name string) *CellResult {
	if i := slices.IndexFunc(r.Cells, func(c CellResult) bool { return c.Name() == name }); i >= 0 {
		return &r.Cells[i]
	}
	return nil
}

// uncovered returns a phrase for the kinds that no cell has hit, and one for such writes. trials has those that have run, and those that
// only --only or --shard has left out.
func (r *Result) uncovered(b *baseline.Baseline, trials []trial.Trial) (phrases []string) {
	profile := &b.Profile
	if len(profile.Kinds) == 0 {
		return nil
	}
	hasCell, isHit := make([]bool, len(profile.Kinds)), map[string]bool{}
	for _, t := range trials {
		if c := r.cellNamed(t.Name()); c != nil && (c.Outcome == cell.NotReached || c.Outcome == cell.CouldNotRun) {
			continue
		}
		kind, step := placeOf(b, t)
		hasCell[kind] = true
		for _, w := range profile.Writes {
			w.Nth = t.Point.Call.Nth
			isHit[w.Key()] = isHit[w.Key()] || w.IsHitBy(t) && (w.Instance == 0 || processOf(b, w) == t.Process)
		}
		steps := profile.Kinds[kind].Steps
		for i := step - 1; i >= 0 && (steps[i].InTxn || steps[i].Dependency != steps[step].Dependency); i-- { // a fault undoes its whole transaction
			isHit[steps[i].Key()] = isHit[steps[i].Key()] || steps[i].InTxn && steps[i].Dependency == steps[step].Dependency
		}
	}
	var labels, writes []string
	for n, k := range profile.Kinds {
		if !hasCell[n] && k.Name != trial.OtherWrites {
			labels = append(labels, k.Label)
		}
	}
	for _, w := range profile.Writes {
		if !isHit[w.Key()] {
			writes = text.AppendNew(writes, phrase.Quote(w.Text))
		}
	}
	if labels != nil {
		phrases = append(phrases, text.JoinSome(labels, maxInFirstLine, "other kind")+" got no cell")
	}
	if writes != nil {
		phrases = append(phrases, "no fault hit "+text.JoinSome(writes, maxInFirstLine, "other write"))
	}
	return phrases
}

// maxInFirstLine is the number of kinds, or of writes, that the first line of a report names.
const maxInFirstLine = 3

// kindsNotTried returns the kinds of records beyond the limit, and the fields whose values get no kinds.
func kindsNotTried(b *baseline.Baseline) (left []trial.Untried) {
	profile, n := &b.Profile, 0
	for _, k := range profile.Kinds {
		if k.IsLeftOut {
			n++
		}
	}
	if n > 0 && b.Program != spec.Application {
		left = trial.NotTried(text.Plural(n, "kind")+" of records", fmt.Sprint("only ", len(profile.Kinds)-n, " get cells"), fmt.Sprint("--max-kinds ", len(profile.Kinds)))
	}
	if len(profile.Data) > 0 {
		flag := fmt.Sprint("--max-kinds ", max(trial.MaxOperations, 2*len(profile.Kinds)))
		left = append(left, trial.Untried{What: "faults at each value of " + text.JoinSome(profile.Data, maxInFirstLine, "other field"), Why: "it seems to select no handler", Flag: flag})
	}
	return left
}
