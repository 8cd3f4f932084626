package play

import (
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file has the run that takes the snapshots.

// So many of the first records come one by one, and so many from the record of each kind. Faults hit those.
const (
	firstSingles  = 20
	singlesOfKind = 4
)

// maxSinglesTime is how long a slow program gets records one by one that no fault is aimed at.
const maxSinglesTime = 2 * time.Minute

// TakeSnapshots returns the script of a run without faults that feeds records one by one. It finishes the snapshots, unless the program
// holds its outputs back. Survey.Pace.Silence is how long a record has waited for its output.
func TakeSnapshots(snapshots *compare.Snapshots) *Script {
	script := surveying(func(p *Player) {
		p.beginSurvey()
		p.Rec.Survey.Alone = map[int][]trace.Act{}
		s, prefixes, began := &stepper{Player: p, snapshots: snapshots, commitsAfterWork: p.Base.Pace.Commits}, p.snapshotPrefixes(), time.Now()
		s.writesLate = p.Base.UsuallyWritesLate()
		for _, n := range slices.Sorted(maps.Keys(prefixes)) {
			isNeeded := prefixes[n]
			if isNeeded || !snapshots.AreSums() && time.Since(began) < maxSinglesTime {
				s.takeSnapshot(n)
			}
		}
		s.knowsDelay = false // the last batch is seldom full
		if outputs, _ := s.feed(p.Spec.Input.Len(), snapshots.IsFinal); !p.Failed() {
			snapshots.Finish(outputs)
			s.keep(p.Spec.Input.Len(), outputs)
		}
	})
	script.Snapshots = snapshots
	return script
}

// A stepper feeds the input from one snapshot to the next.
type stepper struct {
	*Player
	snapshots *compare.Snapshots
	hasOutput bool
	// knowsDelay says that a record has had the time to show the timer of a batch, which the other runs may always have filled.
	knowsDelay bool
	// commitsAfterWork says that the commit of the last record has come with the end of its work, and not by a timer.
	commitsAfterWork bool
	// writesLate says that the program was seen to change a sink with snapshots after its commit.
	writesLate bool
}

func (s *stepper) takeSnapshot(n int) {
	if s.Failed() {
		return
	}
	outputs, v := s.feed(n, s.snapshots.HasChanged)
	hasChanged := s.snapshots.HasChanged(outputs)
	s.hasOutput = s.hasOutput || hasChanged
	s.knowsDelay = s.knowsDelay || hasChanged || v.Idle > s.Spec.Timers.Stalled
	switch {
	case s.Failed(), s.Stage.Outputs.Unreadable() != nil:
	case hasChanged, v.Settled && !s.Base.Profile.HasSilentGroup: // otherwise the records may wait for a full batch
		s.snapshots.Add(n, outputs)
		s.keep(n, outputs)
	case s.hasOutput, n <= s.Base.Profile.Leading:
	case !s.Has(pace.Rested, v): // Kafka Streams holds its outputs back for 30 s
		s.Abandon("")
	}
}

// keep puts the outputs after n records into the recording, if the setting asks for that.
func (s *stepper) keep(n int, outputs compare.Run) {
	if s.at.KeepsSnapshots {
		s.Rec.Survey.Snapshots = append(s.Rec.Survey.Snapshots, recording.Snapshot{Records: n, Outputs: outputs})
	}
}

// snapshotPrefixes returns after how many records a snapshot is due, apart from the last, and whether it is needed although the program is slow.
func (p *Player) snapshotPrefixes() map[int]bool {
	in, prefixes := p.Spec.Input, map[int]bool{}
	for n := range firstSingles + 1 {
		prefixes[in.FirstHit()+n] = false
	}
	for _, record := range append(p.Base.Probed(), p.Base.Profile.Leading) {
		for n := range singlesOfKind + 1 {
			prefixes[record+n] = prefixes[record+n] || n <= 2 // before the record, after it, and after the next
		}
	}
	prefixes[in.Thirds(1)], prefixes[in.Thirds(2)] = true, true
	maps.DeleteFunc(prefixes, func(n int, _ bool) bool { return n < 1 || n >= in.Len() })
	return prefixes
}

// feed feeds records until there are n. It returns when the program has handled them and its outputs are enough, or when no more will come.
func (s *stepper) feed(n int, isEnough func(compare.Run) bool) (compare.Run, *stage.Snapshot) {
	survey := s.Rec.Survey
	survey.LacksActs = s.Stage.Kafka.Trace.MakeRoom() || survey.LacksActs
	earlier := len(s.actsOfInput())
	s.Stage.Input.Feed(n)
	s.clock.restart()
	var looked time.Time
	var silence time.Duration // the longest in which the outputs were not enough
	wasCommitted := false     // at such a look
	work := s.watchWork()
	v := s.Await(func(v *stage.Snapshot) bool {
		isHandled := s.Has(pace.Handled, v) || s.isDoneWithoutCommit(v, work)
		if !isHandled || time.Since(looked) < s.Spec.Timers.Wave {
			return false
		}
		looked = time.Now()
		outputs := s.lookNow()
		if isEnough(outputs) {
			s.writesLate = s.writesLate || wasCommitted
			survey.Pace.Silence = max(survey.Pace.Silence, silence)
			return true
		}
		silence, wasCommitted = max(silence, v.Idle), v.Settled
		return s.hasWaitedEnough(v) || s.isDoneWithoutChange(v, s.actsSince(earlier), outputs)
	})
	v = s.awaitEndOfWork(v)
	if s.Stage.Input.Fed() > n { // a restart has fed the rest
		s.Abandon("")
	}
	survey.Alone[n-1] = s.actsSince(earlier)
	s.writesLate = s.writesLate || s.Base.WritesLateIn(survey.Alone[n-1], s.Rec.Name)
	return s.lookNow(), v
}

// isDoneWithoutCommit reports whether a program that never commits has made its usual calls and writes for the records so far,
// and is silent for longer than ever without faults. That takes the place of the commit, for which each record would wait a second.
func (s *stepper) isDoneWithoutCommit(v *stage.Snapshot, work workWatch) bool {
	if !s.Base.NeverCommits {
		return false
	}
	if s.writesLate {
		return false // for example, a relay marks the row a moment later
	}
	if !v.Fetched || v.Idle < s.Base.Pace.Patience(s.Spec.Timers.Wave) {
		return false // a write without a word of the record may follow, such as that of a total
	}
	hasWorked, _ := work(v)
	return hasWorked
}

// actsSince returns the acts of the input after the first ones.
func (s *stepper) actsSince(earlier int) []trace.Act {
	acts := s.actsOfInput()
	return acts[min(earlier, len(acts)):]
}

func hasWrite(acts []trace.Act) bool {
	return slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Writes })
}

// isDoneWithoutChange reports whether the last records are done although they have changed no snapshot, as the order of a known customer
// changes no row of the customers. acts are those for these records.
func (s *stepper) isDoneWithoutChange(v *stage.Snapshot, acts []trace.Act, outputs compare.Run) bool {
	if !v.Settled || s.Base.Profile.HasSilentGroup {
		return false
	}
	if !s.hasOutput || !s.knowsDelay {
		return false // no record has shown yet when the program writes
	}
	if s.writesLate || !hasWrite(acts) {
		return false // the work may wait in a queue or for a timer
	}
	return s.Base.HasOtherOutputs(outputs, s.Stage.Input.Fed())
}

func (s *stepper) hasWaitedEnough(v *stage.Snapshot) bool {
	t := s.Spec.Timers
	if v.Idle > t.Stalled+t.Quiet {
		return true
	}
	isFilteredOut := v.Settled && s.Stage.Input.Fed() <= s.Base.Profile.Leading
	if !s.knowsDelay && !isFilteredOut {
		return false
	}
	return s.Has(pace.Rested, v) && v.Idle >= s.Rec.Survey.Pace.Patience(t.Quiet)
}

// awaitEndOfWork waits for the commit of a quiet program that may only pause within a record, as at a slow call between two writes.
func (s *stepper) awaitEndOfWork(v *stage.Snapshot) *stage.Snapshot {
	if v.Settled || !s.commitsAfterWork {
		s.commitsAfterWork = v.Settled
		return v
	}
	earlier := len(s.actsOfInput())
	v = s.AwaitFor(s.Spec.Timers.Stalled-v.Idle, func(v *stage.Snapshot) bool { return v.Settled })
	s.commitsAfterWork = v.Settled && hasWrite(s.actsSince(earlier))
	return v
}
