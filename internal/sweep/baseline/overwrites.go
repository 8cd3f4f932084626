package baseline

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file prepares the sweep of a service whose records may overwrite each other: it chooses the sinks that get snapshots, and aims the
// faults at records whose loss would show.

// A Stepwise is the run without faults that has fed records one by one.
type Stepwise struct {
	*compare.Snapshots
	Name string
	Acts *story.Run // may be nil
	Fed  []trace.Location

	// IsUnordered says that rows may depend on the order of two partitions. Then only a record that came alone can be blamed.
	IsUnordered bool
}

// An UnseenSink may be overwritten, and has no snapshots to go by.
type UnseenSink struct{ Sink, Why string }

// NewSnapshots returns the snapshots that a further run has to take, or nil if no output needs them. x and y are the runs without faults.
func (b *Baseline) NewSnapshots(x, y *recording.Recording) *compare.Snapshots {
	sinks := map[string]compare.Doubt{}
	for _, sink := range b.mayBeOverwritten() {
		switch {
		case len(x.Outputs[sink]) > compare.MaxSnapshotRows:
			b.Unseen = append(b.Unseen, UnseenSink{sink, fmt.Sprintf("it has more than %d rows", compare.MaxSnapshotRows)})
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
	numbers := make([]int, len(x.Fed)) // the partition of each record, numbered across all topics
	for i, at := range x.Fed {
		partitions = text.AppendNew(partitions, at.Partition)
		numbers[i] = slices.Index(partitions, at.Partition)
	}
	return b.Reference.NewSnapshots(sinks, numbers, x.Outputs, y.Outputs)
}

// mayBeOverwritten returns the sinks in which a later record may repair the loss of an earlier one, as with the upsert of a price.
// It goes by the outputs without faults, and then by the statements that update or delete rows.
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
		if !b.IsPolled(sink) && slices.ContainsFunc(b.Profile.Writes, func(w trial.Step) bool { return w.Access().Any(changesRows) }) {
			sinks = text.AppendNew(sinks, sink)
		}
	}
	return slices.DeleteFunc(sinks, func(sink string) bool { return slices.Contains(b.Expiring, sink) }) // the clock decides their rows
}

// LearnDelay raises Pace.Silence, and reports true, if a record that came alone in r has waited longer for its write than runs would wait.
// For example, a consumer writes a partial batch only on a timer. A cell with a shorter input has to wait for that timer, too.
func (b *Baseline) LearnDelay(snapshots *compare.Snapshots, r *recording.Recording) bool {
	if len(snapshots.Overwritten()) == 0 || r.Survey.Pace.Silence <= b.Pace.Patience(b.Spec.Timers.Quiet) {
		return false
	}
	b.Pace.Silence = min(r.Survey.Pace.Silence, b.Spec.Timers.Stalled)
	return true
}

// UsuallyWritesLate reports whether the runs without faults have written a sink with snapshots on a timer, or after their last commit.
func (b *Baseline) UsuallyWritesLate() bool {
	return slices.ContainsFunc(b.watched, b.PollsWriteTo) || b.WritesLateIn(b.usualActs, b.Run)
}

// WritesLateIn reports whether some acts of a run write a sink with snapshots after their last commit.
func (b *Baseline) WritesLateIn(acts []trace.Act, run string) bool {
	for i, a := range slices.Backward(acts) {
		if a.Kind == trace.Committed {
			return slices.ContainsFunc(b.watched, func(sink string) bool { return IndexOfWrite(acts[i:], sink, run) >= 0 })
		}
	}
	return false
}

// HasOtherOutputs reports whether the first n records have their outputs in the sinks without snapshots, as far as words show that.
func (b *Baseline) HasOtherOutputs(outputs compare.Run, n int) bool {
	if b.Words == nil {
		return false
	}
	isDue := func(s compare.Subject) bool { return compare.IsOfOneRecord(s) && s.Input < n }
	for _, f := range b.Words.Compare(outputs) {
		isMissing := f.Kind == compare.Lost || f.Kind == compare.Waiting
		if isMissing && !slices.Contains(b.watched, f.Sink) && slices.ContainsFunc(f.Subjects, isDue) {
			return false
		}
	}
	return true
}

// UseSnapshots sets Stepwise and Profile.Overwritten from r, the run that has taken the snapshots. usual is the run that Survey is from.
// If records overwrite each other, it aims the faults of each kind at a record whose loss would show.
func (b *Baseline) UseSnapshots(snapshots *compare.Snapshots, r, usual *recording.Recording) {
	if snapshots.Has(b.Spec.Input.Len()) { // there is a snapshot after the last record
		b.setStepwise(snapshots, r)
	} else {
		b.markWatchedUnseen(r)
	}
	b.findLastBatch(snapshots, recording.ProgressOf(usual))
	if b.Profile.Overwritten == nil {
		return
	}
	for kind := range b.Profile.Kinds {
		alike := b.recordsLike(kind, r)
		b.aim(kind, alike)
		b.findLateRetry(kind, alike)
	}
}

// markWatchedUnseen notes that no snapshot can show an overwritten loss in the watched sinks. r is the run that should have taken them.
func (b *Baseline) markWatchedUnseen(r *recording.Recording) {
	why := "the program did not write it for records that came one by one; let it write sooner"
	if r.Restarts > 0 { // which has brought the rest of the input
		why = trial.NotAlone
	}
	for _, sink := range b.watched {
		if !b.Reference.OnlyGrows(sink) {
			b.Unseen = append(b.Unseen, UnseenSink{sink, why})
		}
	}
}

// setStepwise sets Stepwise and Profile.Overwritten. r is the run that has taken the snapshots.
func (b *Baseline) setStepwise(snapshots *compare.Snapshots, r *recording.Recording) {
	isJoin := len(b.Spec.Input.Topics) > 1
	b.Stepwise = &Stepwise{Snapshots: snapshots, Name: r.Name, Fed: r.Fed, IsUnordered: isJoin || snapshots.SharesRows()}
	if !r.Survey.LacksActs {
		b.Stepwise.Acts = story.NewRun(r.Acts, &r.Trace)
	}
	for sink, doubt := range snapshots.Overwritten() {
		if doubt == compare.NoDoubt {
			b.Profile.Overwritten = append(b.Profile.Overwritten, sink)
		}
	}
	slices.Sort(b.Profile.Overwritten)
}

// recordsLike returns the records to which the faults of a kind can move: the kind's own record, and the later records of the kind that
// have snapshots and cause the same calls. r is the run that has fed them one by one.
func (b *Baseline) recordsLike(kind int, r *recording.Recording) (alike []int) {
	k, singles := &b.Profile.Kinds[kind], b.Stepwise.Singles()
	if k.IsLeftOut || !slices.Contains(singles, k.Record) {
		return nil
	}
	type call struct {
		key        string
		evadesTrap bool // the kind's trap waits for a word of the record, and the call has none
	}
	callsOf := func(record int) (calls []call) {
		for _, a := range r.Survey.Alone[record] {
			if s, ok := b.stepOf(&a, r.Name); ok {
				needsWord := slices.ContainsFunc(k.Steps, func(own trial.Step) bool { return own.IsAimed() && own.Key() == s.Key() })
				calls = append(calls, call{key: s.Key(), evadesTrap: needsWord && !slices.Contains(a.Inputs, record)})
			}
		}
		return calls
	}
	for _, record := range singles {
		if record >= k.Record && b.KindOf(record) == kind && slices.Equal(callsOf(record), callsOf(k.Record)) {
			alike = append(alike, record)
		}
	}
	return alike
}

// OutlivesNext reports whether an effect is still there after the next record of its partition. A consumer that logs an error
// and goes on passes the failed record only with the commit of that next one.
func (s *Stepwise) OutlivesNext(record int, e compare.Effect) bool {
	isNext := func(at trace.Location) bool { return at.Partition == s.Fed[record].Partition }
	return slices.ContainsFunc(s.Fed[record+1:e.Until], isNext)
}

// mostVisible returns the record whose loss would show best: it changes the most sinks, and then has the most effects that outlive the next
// record. Of equal records it returns the first.
func (s *Stepwise) mostVisible(records []int) int {
	rank := func(record int) []int {
		effects := s.EffectsOf(record)
		lasting := lists.Filter(effects, func(e compare.Effect) bool { return s.OutlivesNext(record, e) })
		return []int{len(effects), len(lasting)}
	}
	return slices.MaxFunc(records, func(x, y int) int { return slices.Compare(rank(x), rank(y)) })
}

// aim moves the faults of a kind to the candidate record whose loss would show best. The cells keep their names.
func (b *Baseline) aim(kind int, candidates []int) {
	if candidates == nil {
		return
	}
	k := &b.Profile.Kinds[kind]
	best := b.Stepwise.mostVisible(candidates)
	for i, c := range b.Profile.Calls {
		if c.Record == k.Record {
			b.Profile.Calls[i].Record = best
		}
	}
	for i, s := range k.Steps {
		if s.IsAimed() {
			k.Steps[i].Of = lists.At(best)
		}
		if slices.Contains(b.Profile.Overwritten, s.Topic) {
			// The step needs cells of its own, because the usual cells at a Produce feed a third of the input at once.
			k.Steps[i].HasCells = false
		}
	}
	k.MovedBy = best - k.Record
	k.Record = best
	k.Line = b.Spec.Input.Index.Input(best).Line
	for _, e := range b.Stepwise.EffectsOf(best) {
		k.Sinks = text.AppendNew(k.Sinks, e.Sink)
	}
	slices.Sort(k.Sinks)
}

// findLateRetry looks among the records of a kind for one that a newer record overwrites, as with two prices of one item.
// Profile.Overwrite keeps the closest such pair of all kinds, because there a retry of the older record most likely comes after the newer one.
func (b *Baseline) findLateRetry(kind int, records []int) {
	if b.Stepwise.IsUnordered {
		return
	}
	if len(b.Profile.Kinds[kind].Steps) == 0 && b.Profile.Overwrite != nil { // the kind has no write that could fail
		return
	}
	for _, older := range records {
		for _, e := range b.Stepwise.EffectsOf(older) {
			if e.Overwriter == compare.NoInput || !slices.Contains(b.Profile.Overwritten, e.Sink) {
				continue
			}
			if best := b.Profile.Overwrite; best == nil || e.Overwriter-older < best.Newer-best.Older {
				b.Profile.Overwrite = &trial.Overwrite{Kind: kind, Older: older, Newer: e.Overwriter, Until: b.Stepwise.Until(e.Overwriter), Sink: e.Sink}
			}
		}
	}
}
