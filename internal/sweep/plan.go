package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file is the second step of a sweep. It chooses the cells from the baseline and the flags.

// allTrials returns all trials that a program has, and what does not apply to it.
func (o *Options) allTrials(b *baseline.Baseline) ([]trial.Trial, []trial.Untried) {
	if b.Program.KeepsRunning() {
		all, left := faults.Plan(&b.Profile)
		if two := b.Partitions.Two; two != nil {
			all, left = faults.AddTwoPartitions(all, left, &two.Profile)
		}
		faults.MarkQuick(all)
		return append(all, o.namedKills(b)...), append(b.Profile.HiddenCalls(), left...)
	}
	wait, _ := o.waitForClient(b)
	lengths := ended.Lengths{Delay: o.Delay, Outage: o.Outage, DefaultOutage: cmp.Or(wait, ended.OutageWithin(b.Timeout()))}
	all := b.Profile.TrialsOfEnded(lengths)
	for i, t := range all {
		all[i].ExtraTime = lengths.OutageIn(t.Cell)
		all[i].AwaitsClient = t.Fault == cell.LongOutage && wait > 0
		if t.Fault == cell.Delay && o.Timeout == 0 {
			all[i].ExtraTime = o.Delay
		}
	}
	faults.MarkQuickEnded(all)
	return all, b.Profile.TopicsWithoutCells()
}

func (o *Options) cellNames(b *baseline.Baseline) (names []string) {
	trials, _ := o.allTrials(b)
	for _, t := range trials {
		names = append(names, t.Name())
	}
	return names
}

// sweepAgain is for a "repeat with" whose cells are gone.
const sweepAgain = "if a fix has removed the cell, sweep again without --only"

// plan returns the trials to run, and what is left out. Only a shard may have no trial.
func (o *Options) plan(b *baseline.Baseline) (chosen []trial.Trial, left []trial.Untried, err error) {
	profile, w := &b.Profile, b.Profile.Workload
	all, left := o.allTrials(b)
	possible := trial.EndedTrials(ended.PossibleCells(w.Brokers, w.Upstream))
	includes, includesService := func(t trial.Trial) bool { return o.includesTrial(b, t) }, func(t trial.Trial) bool { return o.includesService(profile, t) }
	if b.Program.KeepsRunning() {
		possible = faults.PossibleServiceTrials(w.Brokers, w.Upstream)
	}
	if b.Program == spec.Application || len(profile.Processes) > 1 { // their cells depend on the program, so a shard goes by their names alone
		possible = nil
	}
	if err := o.checkCallNumbers(b, all); err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(all, includes) {
		if err := o.checkMatches(all); err != nil {
			return nil, nil, err
		}
		chosen = o.choose(all, possible, includes)
		for i := range chosen {
			chosen[i].MayKill = o.expectsKills(profile, chosen[i].Cell)
		}
		return chosen, slices.Concat(left, o.leftOut(b, all, chosen)), nil
	}
	if pattern, ok := o.atAnyPosition(all); ok {
		return nil, nil, fmt.Errorf("no cell to run: the program has that fault only at another call or record, as after a fix; sweep again without --only, or use --only %s", text.ShellWord(pattern))
	}
	sent := fmt.Sprintf("the program sends %d Produce, %d InitProducerId, %d OffsetCommit and %d EndTxn requests", w.Produces, w.Inits, w.Commits, w.TxnEnds)
	switch isSelected := len(o.Only)+len(o.Skip) > 0; {
	case b.Program == spec.Application && len(all) == 0:
		return nil, left, noCellError("no cell to run, because the sweep sees no write to the broker or to a dependency: name the database or the API with --dependency; " +
			"no fault hits what only --effects shows")
	case !isSelected:
		return nil, slices.Concat(left, o.leftOut(b, all, nil)), noCellError("no cell to run: " + sent)
	}
	hint := ""
	if b.Program == spec.Ends && slices.ContainsFunc(faults.PossibleServiceTrials(w.Brokers, w.Upstream), includesService) && len(o.Only) > 0 {
		hint = "; the cells of a service need --service"
	}
	if len(o.Only) > 0 {
		hint += "; " + sweepAgain
	}
	for _, u := range result.MergeReasons(result.WithoutGivenFlags(b.Spec, left)) {
		hint += "\n  not tried: " + u.Text()
	}
	if b.Program.KeepsRunning() { // many of its cells are at no request to Kafka
		return nil, nil, fmt.Errorf("no cell to run; --list without --only prints the cells%s", hint)
	}
	return nil, nil, fmt.Errorf("no cell to run: %s%s", sent, hint)
}

// A noCellError says why a program has no cell, whatever the user selects. It leaves the sweep undecided.
type noCellError string

func (e noCellError) Error() string { return string(e) }

// planCells is plan with --quick.
func (o *Options) planCells(b *baseline.Baseline, r *result.Result) ([]trial.Trial, []trial.Untried, error) {
	trials, left, err := o.plan(b)
	if err == nil && o.Quick {
		trials, left, err = o.keepQuick(trials, left, r)
	}
	keepCommandAtError(trials)
	return trials, left, err
}

// inAllShards returns the trials that would run without --shard.
func (o *Options) inAllShards(b *baseline.Baseline) []trial.Trial {
	whole := *o
	whole.Shard = Shard{}
	trials, _, _ := whole.planCells(b, &result.Result{}) // the plan of this shard has the error, too
	return trials
}

// keepQuick returns the trials that --quick runs, and adds the others to what is left out.
func (o *Options) keepQuick(trials []trial.Trial, left []trial.Untried, r *result.Result) ([]trial.Trial, []trial.Untried, error) {
	quick := slices.DeleteFunc(slices.Clone(trials), func(t trial.Trial) bool { return !o.hasTimeFor(t) })
	r.Quick, r.LeftOutByQuick = true, len(trials)-len(quick)
	if len(quick) == 0 && o.Shard.Count == 0 {
		return nil, nil, errors.New("no cell to run: --quick has none of the cells that --only selects; leave one of the two out")
	}
	if r.LeftOutByQuick > 0 {
		left = append(left, trial.Deselected(r.LeftOutByQuick, "--quick"))
	}
	return quick, left, nil
}

// expectsKills reports whether the user holds a program to its promise when it is killed in a cell.
func (o *Options) expectsKills(profile *trial.Profile, c cell.Cell) bool {
	covers := func(pattern string) bool { return faults.MatchesKill(profile, c, pattern) }
	allowsDamage := func(a ended.Selector) bool {
		answersDoubt := a.Outcome.IsDoubt() || a.Outcome == cell.Unproven // that must not take a kill from any cell
		return covers(a.Pattern) && !answersDoubt
	}
	return !slices.ContainsFunc(o.Skip, covers) && !slices.ContainsFunc(o.Allow, allowsDamage)
}
