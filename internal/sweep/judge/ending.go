package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file judges how a run has ended: whether the program was blocked, kept exiting, hung or stalled.

// problemsOfEnding returns what is wrong with how a run has ended.
func problemsOfEnding(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules, differences *classified) []Problem {
	stopsAtBadRecord := rules.Goal == pace.PastBadRecord && (r.Ending == recording.Stuck || differences.isBehind)
	neededRestart := r.Stalled > 0 && !differences.lacksRecord() // after a loss, it was silent because it had nothing left to do
	switch {
	case differences.mayAwaitBatch:
		return nil
	case stopsAtBadRecord:
		p := blocked(r, differences.waitsIn)
		p.Advice, p.Evidence = cause.AdviceForBlocked(r, b), firstFailure(r, b)
		decision.Notes = append(decision.Notes, note.Note{Name: note.Blocked, Text: p.Text + "; to do: " + p.Advice})
		return []Problem{p}
	case r.Ending == recording.Crashing:
		return []Problem{{
			Outcome: cell.ProgramFailed, IsWrong: true, Advice: "read its output: the fault is over, so the program should recover",
			Text: fmt.Sprintf("%s exited %d times in a row without any work, last with exit code %d", phrase.NameOf(r.Crashing), r.Failures+1, r.ExitCode),
		}}
	case r.Ending == recording.TimedOut && r.Failing != nil:
		return []Problem{hungAtError(r)}
	case r.Ending == recording.TimedOut && b.Profile.IsAtTopicEnd(r.Cell):
		return []Problem{hungAtTopicEnd(b, r.Detail)}
	case r.Ending == recording.TimedOut:
		return []Problem{{Outcome: cell.Hung, IsWrong: true, Text: "the program did not finish: " + r.Detail, Advice: "read its output; if it only needs longer, raise --timeout"}}
	case r.Ending == recording.Stuck:
		return []Problem{stuckAtGap(r)}
	case differences.leavesBatch && !hasNewWorkAfterStop(r): // it was silent because its batch was not full
	case neededRestart && commitsBehindWork(r):
		decision.Notes = append(decision.Notes, note.Note{Name: note.LowCommit, Text: "after a fault, the program's last commit is behind work that it has finished, " +
			"so a restart repeats that work: commit up to the first unfinished record, and not the record that has finished last"})
	case neededRestart:
		return []Problem{stalled(r, b.Survey.Criteria.Strict, b.Spec.Wait)}
	}
	return nil
}

// blocked is the problem of a program that does not get past a bad record. waitsIn is the sink in which other records wait meanwhile, or "".
func blocked(r *recording.Recording, waitsIn string) Problem {
	p := Problem{Outcome: cell.Blocked, Text: cell.BadRecords[r.Cell.Fault] + " blocks its partition", Key: r.Cell.Name()}
	if r.Restarts > 0 && r.ExitCode != 0 {
		p.Text += fmt.Sprintf(": the program exits with code %d again and again", r.ExitCode)
	}
	if waitsIn != "" {
		p.Text += "; meanwhile records wait in " + phrase.SinkName(waitsIn)
	}
	return p
}

// firstFailure names the first call that a server has rejected since the fault, or returns "".
func firstFailure(r *recording.Recording, b *baseline.Baseline) string {
	start := r.StartOfFault()
	for _, a := range r.Acts {
		if a.Seconds >= start && b.IsNewFailure(a) {
			return fmt.Sprintf("%q at %s got %s", a.Text, a.Dependency, a.Error)
		}
	}
	return ""
}

// A write is the work for one input record in one place.
type write struct {
	input        int
	shape, topic string
}

// writesOf returns the writes of some acts that have had their effect, and when the last one has ended.
func writesOf(acts []trace.Act) (all map[write]bool, last float64) {
	all = map[write]bool{}
	for _, a := range acts {
		if !a.Writes || !a.Applied {
			continue
		}
		for _, input := range a.Inputs {
			all[write{input, a.Shape, a.Topic}], last = true, a.Ended
		}
	}
	return all, last
}

// hasNewWorkAfterStop reports whether the program may have needed the restart for some of its work.
func hasNewWorkAfterStop(r *recording.Recording) bool {
	stop := slices.IndexFunc(r.Acts, isStopWithoutFault)
	if stop < 0 || r.Failing != nil || len(r.Acts) >= trace.MaxActs {
		return true
	}
	before, _ := writesOf(r.Acts[:stop])
	all, _ := writesOf(r.Acts)
	return len(all) > len(before)
}

// commitsBehindWork reports whether the process that seemed to stall had made all writes, and had then committed a lower offset.
func commitsBehindWork(r *recording.Recording) bool {
	if hasNewWorkAfterStop(r) {
		return false
	}
	commits := slices.Concat(r.Trace.Commits, r.Trace.Rewinds)
	stop := slices.IndexFunc(r.Acts, isStopWithoutFault)
	isDone, lastWrite := writesOf(r.Acts[:stop])
	for w := range isDone {
		isBehind := func(c trace.Commit) bool {
			isAfterWork := lastWrite <= c.Seconds && c.Seconds < r.Acts[stop].Seconds
			return isAfterWork && c.Partition == r.Fed[w.input].Partition && c.Offset <= r.Fed[w.input].Offset
		}
		if slices.ContainsFunc(commits, isBehind) {
			return true
		}
	}
	return false
}

// stalled is the problem of a program that has finished its work only after an extra restart.
func stalled(r *recording.Recording, isStrict bool, wait time.Duration) Problem {
	p := Problem{
		Outcome: cell.Stalled, IsWrong: isStrict,
		Text: fmt.Sprintf("the program ran on and did nothing for %s, until it was started again", r.Stalled.Round(time.Second)),
	}
	if hasSkippedRecord(r) {
		p.Text = "the program skipped a record whose write had failed, and wrote it only after it was started again"
	}
	if r.HasStoppedFetching {
		p.Text = fmt.Sprintf("the process stopped fetching, and ran on for %s, until it was started again", r.Stalled.Round(time.Second))
		p.Advice = "its consumer has ended or hangs: let the process exit then, or fail its health check; if it only waits for a retry, " + offerWait(wait)
	}
	if r.StaysOutOfGroup() {
		p.Text, p.Advice = "the member never joined its group again, until the program was started again", cause.RejoinAdvice
	} else if r.Failing != nil {
		p.Text = "the program did not get on until it was started again: " + r.Failing.String()
	} else if r.GotError() {
		p.Advice = "it stalled after an error: let the program exit after a fatal error, or fail its health check; if it retries later, " + offerWait(wait)
	}
	return p
}

// hasSkippedRecord reports whether the process that seemed to stall had left a failed write behind, and made that write for later records.
func hasSkippedRecord(r *recording.Recording) bool {
	stop := slices.IndexFunc(r.Acts, isStopWithoutFault)
	writes := lists.Filter(r.Acts[:max(0, stop)], func(a trace.Act) bool { return a.Writes && len(a.Inputs) > 0 })
	first := slices.IndexFunc(writes, func(a trace.Act) bool { return a.Fault != "" && !a.Applied })
	if first < 0 {
		return false
	}
	failed := writes[first]
	later := lists.Filter(writes[first:], func(a trace.Act) bool { return a.Applied && a.Topic == failed.Topic && a.Shape == failed.Shape })
	isRetry := func(a trace.Act) bool { return slices.Contains(a.Inputs, failed.Inputs[0]) }
	return len(later) > 0 && !slices.ContainsFunc(later, isRetry)
}

func isStopWithoutFault(a trace.Act) bool { return a.Kind == trace.Stopped && a.Fault == "" }

// hungAtError is the problem of a program that keeps getting one error. It has no advice, because more time does not help, and only the
// program's author knows what does.
func hungAtError(r *recording.Recording) Problem {
	cause := r.Failing.String()
	return Problem{
		Outcome: cell.Hung, IsWrong: true, Text: "the program did not finish: " + cause, Cause: cause,
		Key: fmt.Sprint(r.Failing.Process, "\n", r.Failing.Dependency, "\n", r.Failing.Error),
	}
}

// stuckAtGap is the problem of a program that does not get past a gap in the offsets.
// For example, the records have the offsets 4 and 6, and 5 is a transaction marker. The program commits 5, and waits for a record there.
func stuckAtGap(r *recording.Recording) Problem {
	p := Problem{Outcome: cell.Stalled, IsWrong: true, Text: "the program stopped before the end of its input: cause unknown"}
	for _, at := range r.Fed {
		if committed := r.Trace.Inputs[at.Partition].Committed; committed > 0 && committed == at.Offset-1 {
			p.Text = "the program commits " + at.Partition.String() + " no further than to an offset that a transaction marker has"
			p.Advice = "do not wait for the next offset: markers and compaction leave gaps. Keep the offsets that were delivered, and commit up to the first that is not done"
		}
	}
	return p
}
