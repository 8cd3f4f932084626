package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the records at whose commit the program is killed, by one run that delivers all input again.

// replayFor returns that run, if the chosen trials have the kill before the first commit, and not only for the first record.
func (o *Options) replayFor(b *baseline.Baseline, chosen []trial.Trial) []trial.Trial {
	replay, applies := faults.Replay(b)
	isKill := func(t trial.Trial) bool { return t.Name() == cell.WithoutKind(killBeforeCommit(b, 0).Name()) }
	if !applies || !slices.ContainsFunc(chosen, isKill) || !o.Includes(killBeforeCommit(b, b.Profile.Kinds[0].Record-b.Profile.Kinds[0].MovedBy).Cell) {
		return nil
	}
	return []trial.Trial{replay}
}

func killBeforeCommit(b *baseline.Baseline, record int) trial.Trial {
	t := faults.KillAtCommit(cell.Before, b.NameOf(record), record)
	if len(b.Profile.Processes) > 0 {
		t.Process = b.Profile.Processes[0].Name
	}
	return t
}

// namedKills returns the kills at the records that a pattern or the earlier report names.
func (o *Options) namedKills(b *baseline.Baseline) (all []trial.Trial) {
	var records []int
	for _, name := range slices.Concat(o.Only, o.needed) {
		if record, ok := b.RecordNamed(cell.KindIn(name)); ok && b.Profile.Commits > 0 {
			records = text.AppendNew(records, record)
		}
	}
	for _, record := range records {
		t := killBeforeCommit(b, record)
		t.IsRedundant = true
		all = append(all, t)
	}
	return all
}

// killsAfter returns a kill for the first record of each kind that the replay has doubled in an output, unless a cell has shown that repeat.
// If no difference names a record, each kind gets one.
func (o *Options) killsAfter(b *baseline.Baseline, replay *result.CellResult, cells []*result.CellResult) (due []trial.Trial) {
	type repeat struct {
		kind int
		sink string
	}
	known := map[repeat]bool{}
	for _, c := range cells {
		for _, p := range c.Repeats() {
			known[repeat{p.Handler.Kind.Index(), p.Sink}], known[repeat{p.Handler.Kind.Index(), ""}] = true, true
		}
	}
	add := func(record int, sink string) {
		kind := b.KindOf(record)
		if kind < 0 || known[repeat{kind, sink}] || known[repeat{b.Profile.Like(kind, 0), sink}] {
			return
		}
		t := killBeforeCommit(b, record)
		hasRun := slices.ContainsFunc(cells, func(c *result.CellResult) bool { return c != nil && c.Name() == t.Name() })
		hasRun = hasRun || len(b.Probed()) == 1 && record == b.Spec.Input.FirstHit() // as the kill before the first commit
		if !hasRun && !slices.ContainsFunc(due, func(d trial.Trial) bool { return d.Record == record }) {
			t.MayKill = o.expectsKills(&b.Profile, t.Cell)
			due = append(due, t)
		}
	}
	isTaken := map[repeat]bool{}
	for _, d := range replay.Doubled() {
		if at := (repeat{b.KindOf(d.Input), d.Sink}); d.Input != compare.NoInput && !isTaken[at] {
			isTaken[at] = true
			add(d.Input, phrase.UserName(d.Sink))
		}
	}
	if len(replay.Doubled()) > 0 && len(isTaken) == 0 && len(b.Probed()) > 1 {
		for _, record := range b.Probed() {
			add(record, "")
		}
	}
	return due
}
