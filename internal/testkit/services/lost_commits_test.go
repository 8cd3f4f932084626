package services

import (
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file has consumers whose commits have no effect, and correct ones that look alike.

func joinsAfter(d time.Duration) func(*world, stage.Launch) {
	return func(w *world, _ stage.Launch) { w.lateJoin = d }
}

func stopsCommits(w *world, _ stage.Launch) { w.stopsCommits = true }

func retains(millis int64) func(*world, stage.Launch) {
	return func(w *world, _ stage.Launch) { w.retention = &millis }
}

// rejectsCommit lets one commit of each cell fail.
func rejectsCommit(t *testing.T, code string, nth int) func(*world, stage.Launch) {
	return func(w *world, l stage.Launch) {
		if l.Cell.Fault == "" {
			return
		}
		if err := w.Fault(fmt.Sprintf("error %s before offset_commit nth=%d", code, nth)); err != nil {
			t.Error(err)
		}
	}
}

func TestLostCommits(t *testing.T) {
	const s = time.Second
	staysOut, expired := finds(cause.StaysOut), finds(cause.ExpiresOffsets)
	graceful := design{Graceful: true}
	for name, c := range map[string]struct {
		design design
		change func(*world, stage.Launch)
		cell   string
		want   cell.Outcome
		state  result.State
		says   check
	}{
		"a member never joins again":      {graceful, joinsAfter(time.Hour), "rebalance", cell.Duplicated, result.Failed, staysOut},
		"its work is idempotent":          {design{Key: true}, joinsAfter(time.Hour), "rebalance", cell.ExactlyOnce, result.Passed, says(inNote(note.Rebalance), "never joins its group again")},
		"it may repeat work":              {design{AtLeastOnce: true}, joinsAfter(time.Hour), "rebalance", cell.Duplicated, result.Passed, says(inNote(note.Rebalance), "never joins its group again")},
		"a member joins after a minute":   {graceful, joinsAfter(60 * s), "rebalance", cell.ExactlyOnce, result.Passed, notNoted(note.Rebalance)},
		"it joins after the sweep's wait": {graceful, joinsAfter(72 * s), "rebalance", cell.Duplicated, result.Undecided, says(inDoubt, "Kafka would have waited 5m0s")},
		"it joins, and commits no more":   {graceful, stopsCommits, "rebalance", cell.Duplicated, result.Failed, both(finds(cause.DropsCommit), says(inText, "never committed after the rebalance"))},
		"it commits on a slow timer":      {design{Commits: timerDone, CommitEvery: 30 * s, Graceful: true}, joinsAfter(0), "rebalance", cell.ExactlyOnce, result.Passed, nil},
		"the last commit is rejected":     {design{}, rejectsCommit(t, "UNKNOWN_SERVER_ERROR", 12), "backlog", cell.Duplicated, result.Failed, both(finds(cause.DropsCommit), mentions("UNKNOWN_SERVER_ERROR"))},
		"a later commit makes up for it":  {design{}, rejectsCommit(t, "UNKNOWN_SERVER_ERROR", 11), "backlog", cell.ExactlyOnce, result.Passed, nil},
		"the client repeats it":           {design{}, rejectsCommit(t, "COORDINATOR_LOAD_IN_PROGRESS", 12), "backlog", cell.ExactlyOnce, result.Passed, nil},
		"expired offsets repeat work":     {graceful, retains(0), "sigterm", cell.Duplicated, result.Failed, expired},
		"expired offsets skip records":    {design{Graceful: true, Latest: true}, retains(0), "sigterm", cell.Lost, result.Failed, expired},
		"offsets stay for a day":          {graceful, retains((24 * time.Hour).Milliseconds()), "sigterm", cell.ExactlyOnce, result.Passed, omits("retention")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) {
				o.Only = []string{c.cell + firstKind}
				changeWorlds(o, c.change)
			})
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.State() != c.state {
				t.Fatalf("want one cell that is %s, and %s:\n%s", c.want, c.state, r)
			}
			r.want(t, c.says)
		})
	}
}

func TestLostCommitsOfApplication(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world, stage.Launch)
		cell   string
		says   check
	}{
		"a member never joins again": {joinsAfter(time.Hour), "rebalance", finds(cause.StaysOut)},
		"expired offsets":            {retains(0), "offset_commit/after/kill", finds(cause.ExpiresOffsets)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &appDesign{Split: true, Flow: onlySends, Books: booksRows, Orders: 3, Commits: afterRecord, OnFailure: retries, WorkTime: 10 * time.Millisecond}
			o := d.options(t, c.cell)
			changeWorlds(&o, c.change)
			r := sweepModel(t, d, o)
			if r.State() != result.Failed {
				t.Fatal(r)
			}
			r.want(t, c.says)
		})
	}
}

// TestLowSumOfSilentGroup has a worker that never commits and hangs after a failure, beside a group that commits every record.
func TestLowSumOfSilentGroup(t *testing.T) {
	d := design{Counts: true, Commits: never, OnFailure: staysStuck, Sink: toBalance, Key: true, WorkTime: 300 * time.Millisecond}
	if r := sweepDesign(t, plain(d), only("STORE/before/503/1"+firstKind)); r.State() != result.Undecided || r.Cells[0].Outcome != cell.Stalled {
		t.Error(r)
	}
}

// TestSlowConsumerWithoutCommits has a service that works on one Fetch for longer than calls alone keep a run going.
func TestSlowConsumerWithoutCommits(t *testing.T) {
	for _, work := range []time.Duration{300 * time.Millisecond, 1500 * time.Millisecond} {
		t.Run(work.String(), func(t *testing.T) {
			t.Parallel()
			d := design{Assigns: true, Commits: never, Sink: toBalance, WorkTime: work}
			if r := sweepDesign(t, plain(d), only("STORE/after/cut/1"+firstKind)); r.State() != result.Failed {
				t.Errorf("without a key:\n%s", r)
			}
			d.Key = true
			if r := sweepDesign(t, plain(d), only("STORE/after/cut/1"+firstKind)); !r.Passed() || len(r.Cells) != 1 {
				t.Errorf("with a key:\n%s", r)
			}
		})
	}
}
