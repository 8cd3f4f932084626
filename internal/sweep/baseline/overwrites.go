package baseline

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file prepares the sweep of a service whose records may overwrite each other: it chooses the sinks that get snapshots, and aims the
// faults at records whose loss would show.

// A Stepwise is the run without faults that has fed records one by one.
type Stepwise struct {
	*compare.Snapshots
	Name string
	Acts *story.Run // may be nil
	Fed  []stage.Location

	// isUnordered says that rows may depend on the order of two partitions. Then only a record that came alone can be blamed.
	isUnordered bool
}

// NewSnapshots returns the snapshots that a further run has to take, or nil if no output needs them. x and y are the runs without faults.
func (b *Baseline) NewSnapshots(x, y *recording.Recording) *compare.Snapshots {
	sinks := map[string]compare.Doubt{}
	for _, sink := range b.mayBeOverwritten() {
		switch {
		case len(x.Outputs[sink]) > compare.MaxSnapshotRows:
			b.unseen = append(b.unseen, unseenSink{sink, fmt.Sprintf("it has more than %d rows", compare.MaxSnapshotRows)})
		case b.IsPolled(sink):
			sinks[sink] = compare.Polled
		default:
			sinks[sink] = compare.NoDoubt
		}
	}
	if len(sinks) == 0 || len(b.Profile.Kinds) == 0 {
		return nil
	}
	b.watched = slices.Sorted(maps.Keys(sinks))
	var partitions []trace.Partition
	numbers := make([]int, len(x.Fed))
	for i, at := range x.Fed {
		partitions = text.AppendNew(partitions, at.Partition)
		numbers[i] = slices.Index(partitions, at.Partition)
	}
	return b.Reference.NewSnapshots(sinks, numbers, x.Outputs, y.Outputs)
}

func (b *Baseline) mayBeOverwritten() (sinks []string) {
	for _, s := range b.Reference.Sinks() {
		isOutbox := b.IsPolled(s.Name) && !b.Reference.HasSharedKeys(s.Name)
		if b.Reference.MayOverwrite(s) && !isOutbox {
			sinks = append(sinks, s.Name)
		}
	}
	for _, sink := range b.Survey.WrittenTables {
		table := phrase.UserName(sink)
		changesRows := func(s access.Statement) bool { return len(s.SetsIn(table)) > 0 || s.DeletesFrom(table) }
		if !b.IsPolled(sink) && slices.ContainsFunc(b.Profile.Writes, func(w cell.Step) bool { return w.Access().Any(changesRows) }) {
			sinks = text.AppendNew(sinks, sink)
		}
	}
	return slices.DeleteFunc(sinks, func(sink string) bool { return slices.Contains(b.Expiring, sink) }) // the clock decides their rows
}

// LearnDelay reports whether a record that came alone has waited longer than the other runs without faults suggest. Then all runs wait longer,
// because a shorter input does not fill the last batch.
func (b *Baseline) LearnDelay(snapshots *compare.Snapshots, r *recording.Recording) bool {
	if len(snapshots.Overwritten()) == 0 || r.Survey.Pace.Silence <= b.Pace.Patience(b.Spec.Timers.Quiet) {
		return false
	}
	b.Pace.Silence = min(r.Survey.Pace.Silence, b.Spec.Timers.Stalled)
	return true
}

// UseSnapshots completes the kinds with the run that has taken the snapshots.
func (b *Baseline) UseSnapshots(snapshots *compare.Snapshots, r *recording.Recording) {
	if !snapshots.Has(b.Spec.Input.Len()) {
		for _, sink := range b.watched {
			if !b.Reference.OnlyGrows(sink) {
				b.unseen = append(b.unseen, unseenSink{sink, "the program did not write it for records that came one by one; let it write sooner"})
			}
		}
		return
	}
	isJoin := len(b.Spec.Input.Topics) > 1
	b.Stepwise = &Stepwise{Snapshots: snapshots, Name: r.Name, Fed: r.Fed, isUnordered: isJoin || snapshots.SharesRows()}
	if !r.Survey.LacksActs {
		b.Stepwise.Acts = story.NewRun(r.Acts, &r.Trace)
	}
	for sink, doubt := range snapshots.Overwritten() {
		if doubt == compare.NoDoubt {
			b.Profile.Overwritten = append(b.Profile.Overwritten, sink)
		}
	}
	slices.Sort(b.Profile.Overwritten)
	if b.Profile.Overwritten == nil {
		return
	}
	for kind := range b.Profile.Kinds {
		alike := b.recordsLike(kind, r)
		b.aim(kind, alike)
		b.findLateRetry(kind, alike)
	}
}

// recordsLike returns the records with snapshots that can stand for the record of a kind, beginning with that one.
func (b *Baseline) recordsLike(kind int, r *recording.Recording) (alike []int) {
	k, singles := &b.Profile.Kinds[kind], b.Stepwise.Singles()
	if k.IsLeftOut || !slices.Contains(singles, k.Record) {
		return nil
	}
	// A trap that waits for a word of its record needs that in the call of the other record, too.
	callsOf := func(record int) (keys []string) {
		for _, a := range r.Survey.Alone[record] {
			if s, ok := b.stepOf(&a, r.Name); ok {
				needsWord := slices.ContainsFunc(k.Steps, func(own cell.Step) bool { return own.Of > 0 && own.Key() == s.Key() })
				keys = append(keys, fmt.Sprint(s.Key(), needsWord && !slices.Contains(a.Inputs, record)))
			}
		}
		return keys
	}
	for _, record := range singles {
		if record >= k.Record && b.KindOf(record) == kind && slices.Equal(callsOf(record), callsOf(k.Record)) {
			alike = append(alike, record)
		}
	}
	return alike
}

// outlivesNext reports whether an effect is still there after the next record of its partition. A consumer that logs an error
// and goes on passes the failed record only with the commit of that next one.
func (s *Stepwise) outlivesNext(record int, e compare.Effect) bool {
	isNext := func(at stage.Location) bool { return at.Partition == s.Fed[record].Partition }
	return slices.ContainsFunc(s.Fed[record+1:e.Until], isNext)
}

// aim moves the faults of a kind to the first of some records whose loss shows in most sinks. The cells keep their names.
func (b *Baseline) aim(kind int, records []int) {
	if records == nil {
		return
	}
	rank := func(record int) []int {
		effects, lasting := b.Stepwise.EffectsOf(record), 0
		for _, e := range effects {
			if b.Stepwise.outlivesNext(record, e) {
				lasting++
			}
		}
		return []int{len(effects), lasting}
	}
	k, best := &b.Profile.Kinds[kind], slices.MaxFunc(records, func(x, y int) int { return slices.Compare(rank(x), rank(y)) })
	for i, c := range b.Profile.Calls {
		if c.Record == k.Record {
			b.Profile.Calls[i].Record = best
		}
	}
	for i, s := range k.Steps {
		if s.Of > 0 {
			k.Steps[i].Of = best + 1
		}
		if slices.Contains(b.Profile.Overwritten, s.Topic) { // the usual cells at a Produce feed a third of the input at once
			k.Steps[i].HasCells = false
		}
	}
	k.Record, k.MovedBy, k.Line = best, best-k.Record, b.Spec.Input.Index.Input(best).Line
	for _, e := range b.Stepwise.EffectsOf(best) {
		k.Sinks = text.AppendNew(k.Sinks, e.Sink)
	}
	slices.Sort(k.Sinks)
}

// findLateRetry keeps the closest two records so far of which the later overwrites the earlier. The closer they are, the more likely a retry comes after both.
func (b *Baseline) findLateRetry(kind int, records []int) {
	if b.Stepwise.isUnordered {
		return
	}
	if len(b.Profile.Kinds[kind].Steps) == 0 && b.Profile.Overwrite != nil { // it has no write that could fail
		return
	}
	for _, older := range records {
		for _, e := range b.Stepwise.EffectsOf(older) {
			if e.Overwriter == compare.NoInput || !slices.Contains(b.Profile.Overwritten, e.Sink) {
				continue
			}
			if best := b.Profile.Overwrite; best == nil || e.Overwriter-older < best.Newer-best.Older {
				b.Profile.Overwrite = &cell.Overwrite{Kind: kind, Older: older, Newer: e.Overwriter, Until: b.Stepwise.Until(e.Overwriter), Sink: e.Sink}
			}
		}
	}
}
