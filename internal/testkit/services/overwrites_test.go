package services

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// overwriting returns a read model with six events for most customers.
func overwriting(s shape, d design) *design {
	d.Shape, d.Events, d.Sink, d.Key = s, 6, toTable, true
	return plain(d).withEvents(rand.New(rand.NewPCG(1, 1)))
}

// TestOverwrites has a service for each rule about records that overwrite each other.
func TestOverwrites(t *testing.T) {
	const s, cut, killAtCommit = time.Second, "STORE/before/cut", "offset_commit/after/kill" + firstKind
	skips := design{OnFailure: skipsFailure, AtLeastOnce: true}
	withChildren := readModel{Children: true}
	isRight := hasOnlyCell(cell.ExactlyOnce)
	isMoved := holds("a moved record", func(s *swept) bool {
		return slices.ContainsFunc(s.Cells, func(c result.CellResult) bool { return c.Outcome == cell.Moved })
	})
	loses := func(sink string) check {
		return holds("a loss in "+sink, func(s *swept) bool {
			return s.hasFinding(func(f result.Finding) bool { return f.Outcome == cell.Lost && f.Sink == sink })
		})
	}
	for name, c := range map[string]struct {
		*design
		cell   string
		passes bool
		says   check
	}{
		"a price that stays old":     {overwriting(upserts, skips), cut + firstKind, false, says(inEvidence, "so that no later record hides the damage")},
		"a member of a document":     {overwriting(documents, skips), cut + firstKind, false, finds(cause.CommitsPastFailure)},
		"a row that is not deleted":  {overwriting(deletes, skips), cut + "@orders-*", false, says(inReasons, "is still there, which is deleted without faults")},
		"a commit before the status": {overwriting(statuses, design{Commits: beforeWork}), "overtaken", false, finds(cause.CommitsEarly)},
		"child rows in a second transaction": {
			overwriting(upserts, design{readModel: readModel{Children: true, Apart: true}, OnFailure: skipsFailure}), cut + "/2" + firstKind, false, both(loses("stock"), says(inText, `orders line 20 (cents "6812"): not applied to table "stock"`)),
		},
		"a batch with a timer": {
			overwriting(upserts, design{Works: timedBatches, BatchSize: 3, FlushAfter: 4 * s, OnFailure: skipsFailure}), cut + firstKind, false, both(loses("balances"), says(inText, `orders line 2 (cents "564"): not in table "balances"`)),
		},
		"a batch that is dropped": {overwriting(upserts, design{OnBad: dropsBatch}), "garbage", false, finds(cause.DropsBatch)},
		"a late retry":            {overwriting(upserts, design{OnFailure: retriesBehind, RetryAfter: 2 * s}), "late-retry", false, finds(cause.RetriesLate)},
		"the same before a rare commit": {
			overwriting(upserts, design{OnFailure: retriesBehind, RetryAfter: 2 * s, Commits: timerDone, CommitEvery: 30 * s}),
			"late-retry", false, finds(cause.RetriesLate),
		},
		"the same with a version": {
			overwriting(upserts, design{readModel: readModel{Versions: true}, OnFailure: retriesBehind, RetryAfter: 2 * s}), "late-retry", true, isRight,
		},
		"a slow retry":              {overwriting(upserts, design{OnFailure: retriesLater, RetryAfter: 20 * s}), cut + firstKind, true, isRight},
		"a DELETE as a dead letter": {overwriting(deletes, design{OnFailure: movesFailure}), cut, true, isMoved},
		"only full batches":         {overwriting(upserts, design{Works: fullBatches, BatchSize: 4}), "backlog", true, says(inUntested, "set its batch size to 1")},

		// A kill shifts full batches, so that other records wait in the last one.
		"shifted batches and rows that name no record": {
			overwriting(deletes, design{readModel: readModel{OldRows: true}, Works: fullBatches, BatchSize: 4}), killAtCommit, true, isRight,
		},
		"shifted batches and a row of a waiting record": {
			overwriting(upserts, design{readModel: readModel{Children: true, Apart: true}, Works: fullBatches, BatchSize: 3}), killAtCommit, true, isRight,
		},
		"shifted batches and child rows that no statement names": {
			overwriting(upserts, design{readModel: withChildren, Works: fullBatches, BatchSize: 3}), killAtCommit, true, isRight,
		},
		"shifted batches and a loss with another key": {
			overwriting(upserts, design{readModel: withChildren, Works: fullBatches, BatchSize: 5, Partitions: 3, Commits: afterBatch, Latest: true}),
			"fetch/after/kill", false, loses("stock"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, c.design, only(c.cell))
			if r.Passed() != c.passes {
				t.Errorf("want passed=%v:\n%s", c.passes, r)
			}
			r.want(t, c.says)
		})
	}
}

// TestJoinAndLastBatch checks which correct read models get the cell join.
// A service that leaves its last batch unwritten gets no join, because the join could change its final rows.
func TestJoinAndLastBatch(t *testing.T) {
	for name, c := range map[string]struct {
		design
		wantsJoin bool
	}{
		"an input that fills all batches": {design{Works: fullBatches, BatchSize: 4}, true},
		"no batches":                      {design{Commits: oneShort}, true},
		"a commit that is one short":      {design{Works: fullBatches, BatchSize: 4, Commits: oneShort}, false},
		"the same with a second group":    {design{Works: fullBatches, BatchSize: 4, Commits: oneShort, Counts: true}, false},
		"slow writes and a second group": {
			design{readModel: readModel{Children: true, Apart: true}, Works: fullBatches, BatchSize: 5, Commits: afterBatch, Counts: true, WorkTime: 300 * time.Millisecond}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Versions, c.Partitions = true, 2
			d := overwriting(upserts, c.design)
			r := sweepDesign(t, d, onlyAmong(t, d, "backlog", "join"))
			hasJoin := slices.ContainsFunc(r.Cells, func(one result.CellResult) bool { return one.Fault == "join" })
			if !r.Passed() || hasJoin != c.wantsJoin {
				t.Errorf("want a pass, and join=%v:\n%s", c.wantsJoin, r)
			}
			r.want(t, says(inNotTried, map[bool]string{false: "its last records may wait for a full batch", true: "no batch keeps the join from being tried"}[c.wantsJoin]))
		})
	}
}

func TestHiddenLossIsUntested(t *testing.T) {
	mixed, grouped := overwriting(statuses, design{}), overwriting(statuses, design{})
	slices.SortStableFunc(grouped.events, func(a, b order) int { return strings.Compare(a.Customer, b.Customer) })
	wantUntested(t, sweepDesign(t, mixed, only("backlog")), "")
	r := sweepDesign(t, grouped, only("backlog"))
	wantUntested(t, r, "put a record with another key between them")
	r.want(t, holds("a loss that may be hidden", (*swept).mayHideLoss))
	rejects := func(o *sweep.Options) { o.Only, o.GivenUp = []string{"backlog"}, []string{invoicesTopic} }
	wantUntested(t, sweepDesign(t, plain(design{Sink: toTopic}), rejects), "its only outputs without faults are dead letters")
}

// TestOldNamesOfDamage has reports with the names that a sweep gives without snapshots.
func TestOldNamesOfDamage(t *testing.T) {
	for _, c := range []struct {
		shape
		old cell.Outcome
	}{{statuses, cell.WrongValue}, {deletes, cell.Duplicated}} {
		d := overwriting(c.shape, design{OnFailure: skipsFailure})
		listed := sweepDesign(t, d, func(o *sweep.Options) { o.List = true })
		pattern := []string{"STORE/before/cut@" + listed.Kinds[len(listed.Kinds)-1].Name}
		r := sweepDesign(t, d, only(pattern...))
		if len(r.Cells) != 1 || r.Cells[0].Outcome != cell.Lost {
			t.Fatal(r)
		}
		r.Cells[0].Problems[0].Outcome = c.old
		earlier := filepath.Join(t.TempDir(), "earlier.json")
		if err := report.WriteFile(earlier, r.Result); err != nil {
			t.Fatal(err)
		}
		if r := sweepDesign(t, d, func(o *sweep.Options) { o.Only, o.Earlier = pattern, earlier }); !r.Passed() || r.Changes.Count(result.StillThere) != 1 {
			t.Errorf("want a known bug:\n%s", r)
		}
	}
}

// TestCostOfSums compares a service that adds to balances with one that adds rows.
func TestCostOfSums(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	runs := func(s sink) int64 {
		var n atomic.Int64
		sweepDesign(t, plain(design{Sink: s, Key: true}), func(o *sweep.Options) { o.Recorded = func(*recording.Recording) { n.Add(1) } })
		return n.Load()
	}
	if sums, rows := runs(toBalance), runs(toTable); sums > rows+1 {
		t.Errorf("%d runs for sums, and %d for rows", sums, rows)
	}
}

// TestSlowWorkerAndShorterInput has a correct application whose runs without faults send the next request before the worker has finished.
func TestSlowWorkerAndShorterInput(t *testing.T) {
	tier.Need(t, tier.Full)
	d := appDesignOf(2000008)
	if r := sweepApp(t, d); d.WorkTime < 2*time.Second || !r.Passed() {
		t.Error(r)
	}
}
