package services

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// plain completes a design with the simplest choices.
func plain(d design) *design {
	d.Commits, d.Works, d.Sink = cmp.Or(d.Commits, afterRecord), cmp.Or(d.Works, inLine), cmp.Or(d.Sink, toAPI)
	d.OnFailure, d.OnBad = cmp.Or(d.OnFailure, retries), cmp.Or(d.OnBad, skipsBad)
	d.WorkTime, d.Records, d.Partitions = cmp.Or(d.WorkTime, 10*time.Millisecond), cmp.Or(d.Records, 12), cmp.Or(d.Partitions, 1)
	return &d
}

// firstKind makes a pattern leave out the cells of further kinds, such as those of the test orders.
const firstKind = "@1"

func only(patterns ...string) func(*sweep.Options) {
	return func(o *sweep.Options) { o.Only = patterns }
}

// TestRules has a service for each rule of the manual, in the cell that needs the rule.
func TestRules(t *testing.T) {
	const s = time.Second
	losesDeadLetter := func(sink string) check {
		return holds("a lost dead letter in "+sink, func(s *swept) bool {
			return s.hasFinding(func(f result.Finding) bool {
				return f.Mistake == cause.DropsDeadLetter && strings.Contains(f.Text, sink)
			})
		})
	}
	losesRange := holds("the loss of o-02 to o-11", func(s *swept) bool {
		return s.Findings[0].Records == 10 && s.Findings[0].Names[0] == "o-02" && strings.Contains(s.Findings[0].Text, "o-11")
	})
	for _, c := range []struct {
		name, cell string
		design     design
		want       cell.Outcome
		state      result.State
		says       check
	}{
		{"a second group commits what the first has not done", "garbage", design{Counts: true, OnBad: stopsAtBad, Key: true}, cell.Blocked, result.Passed, nil},
		{"the same after a failed call", "STORE/before/cut/1", design{Counts: true, OnFailure: retriesLater, RetryAfter: 8 * s, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"only the second group commits, and the next start fetches below that", "garbage", design{Counts: true, Commits: never, OnBad: stopsAtBad, Key: true}, cell.Blocked, result.Passed, noted(note.Blocked)},
		{"it commits so rarely that the run ends before the block is certain", "empty-object",
			design{Commits: timerDone, CommitEvery: 30 * time.Second, Startup: 7 * time.Second, OnBad: stopsAtBad, Sink: toTable, Key: true, Partitions: 3}, cell.Blocked, result.Passed, noted(note.Blocked)},
		{"it is blocked, and only a run without faults shows that it needs no full batch", "garbage",
			design{Startup: 33 * s, OnBad: stopsAtBad, Sink: toTable, Key: true, Graceful: true, Records: 11, Partitions: 2}, cell.Blocked, result.Passed, noted(note.Blocked)},
		{"it is blocked after writing a lone record that two groups have fetched", "empty-object",
			design{Counts: true, Works: timedBatches, BatchSize: 4, FlushAfter: 4 * s, Startup: 36 * s, OnBad: stopsAtBad, Sink: toTable, Key: true, Graceful: true, Records: 15, Partitions: 3},
			cell.Blocked, result.Passed, noted(note.Blocked)},
		{"the second group has committed all while the first is still at work", "garbage",
			design{Counts: true, Commits: never, Sink: toBalance, WorkTime: 300 * time.Millisecond, Graceful: true, AtLeastOnce: true, Records: 14, Partitions: 2}, cell.ExactlyOnce, result.Passed, nil},
		{"only the second group commits", "garbage", design{Counts: true, Commits: never, Latest: true, OnBad: stopsAtBad, Key: true}, cell.Undecided, result.Undecided, says(inText, "never commits")},

		{"a retry after 12 s", "STORE/before/cut/1", design{OnFailure: retriesLater, RetryAfter: 12 * s, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"ten attempts heal a cut", "STORE/before/cut/1", design{OnFailure: skipsFailure, Retries: 9, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"but no outage", "STORE/before/outage", design{OnFailure: skipsFailure, Retries: 9, Key: true}, cell.Lost, result.Failed, says(inText, "after several attempts had failed")},
		{"a commit on a timer does not end it", "STORE/before/outage", design{OnFailure: retriesAside, RetryAfter: s / 2, Key: true}, cell.Lost, result.Failed, says(inEvidence, "the loss has outlasted a kill")},
		{"a backoff outlasts it", "STORE/before/outage", design{OnFailure: retriesLater, RetryAfter: 3 * s, Key: true}, cell.ExactlyOnce, result.Passed, says(inNotTried, "a longer outage")},
		{"a dead letter after the last attempt", "STORE/before/outage", design{Sink: toTable, OnFailure: movesFailure, Retries: 2, Key: true}, cell.Moved, result.Passed, nil},
		{"a retry after a minute", "STORE/before/cut/1", design{OnFailure: retriesLater, RetryAfter: 60 * s, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"a retry after 90 s", "STORE/before/cut/1", design{OnFailure: retriesLater, RetryAfter: 90 * s, Key: true}, cell.Stalled, result.Undecided, says(inAdvice, "if it retries later")},
		{"a retry after 3 s charges twice", "STORE/after/cut/1", design{Works: inPool, OnFailure: retriesLater, RetryAfter: 3 * s}, cell.Duplicated, result.Failed, both(finds(cause.RetriesWork), says(inText, "after a call had failed"))},
		{"so does a restart", "STORE/after/cut/1", design{Works: inPool, OnFailure: staysStuck}, cell.Duplicated, result.Failed, finds(cause.RepeatsWork)},
		{"an error inside status 200", "response", design{HasResponse: true, IgnoresBody: true, Key: true}, cell.Lost, result.Failed, says(inStory, "status 200 of --response")},
		{"it reads the body", "STORE/before/response/1", design{HasResponse: true, Works: timedBatches, BatchSize: 4, FlushAfter: 5 * s, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"a retry from memory", "STORE/before/cut/1", design{OnFailure: retriesAside, RetryAfter: 3 * s, Key: true}, cell.Lost, result.Failed, says(inEvidence, "after a kill, a restart, a silence of 5s and SIGTERM")},

		{"a skip without commits", "produce/before/fatal", design{Sink: toTopic, Commits: never, OnFailure: skipsFailure, AtLeastOnce: true}, cell.Stalled, result.Undecided, says(inText, "skipped a record")},
		{"a relay that is stuck", "fatal", design{Sink: toOutbox, RelayEvery: s / 2, OnFailure: staysStuck, Key: true}, cell.Stalled, result.Undecided, nil},
		{"the same with rows that stay", "fatal", design{Sink: toMarkedOutbox, RelayEvery: s / 2, OnFailure: staysStuck, Key: true}, cell.Stalled, result.Undecided, nil},
		{"a relay that never gets its turn", "garbage", design{Sink: toOutbox, RelayEvery: 2 * s, OnBad: exitsAtBad, Key: true}, cell.Blocked, result.Passed, says(inNote(note.Blocked), `wait in table "outbox"`)},
		{"a relay that skips a row", "fatal", design{Sink: toOutbox, RelayEvery: s / 2, OnFailure: skipsFailure, Key: true}, cell.Lost, result.Failed, says(inEvidence, "the loss has outlasted a restart")},
		{"a slow relay", "backlog", design{Sink: toMarkedOutbox, RelayEvery: 5 * s, Key: true}, cell.ExactlyOnce, result.Passed, countsOneEach("invoices", 12)},
		{"two relays without a lock", "side-by-side", design{Sink: toOutbox, RelayEvery: s, RunsTwice: true, SharesOutbox: true, Key: true}, cell.Duplicated, result.Failed, forbidsNote(note.Doubled)},
		{"two relays with a leader", "side-by-side", design{Sink: toOutbox, RelayEvery: s, RunsTwice: true, Partitions: 2, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"two instances that commit late", "side-by-side", design{Commits: timerDone, CommitEvery: 30 * s, RunsTwice: true, Partitions: 2, AtLeastOnce: true}, cell.ExactlyOnce, result.Passed, nil},
		{"two instances without a group", "side-by-side", design{Assigns: true, Commits: never, RunsTwice: true}, cell.Duplicated, result.Failed, says(inText, "although nothing had failed")},
		{"a dead letter", "STORE/before/cut/1", design{Sink: toTable, OnFailure: movesFailure, Key: true}, cell.Moved, result.Passed, nil},

		{"a dead letter that fails is skipped", "dead-letter", design{OnBad: movesBad, SkipsDeadLetter: true, Key: true}, cell.Lost, result.Failed, losesDeadLetter("orders.DLT")},
		{"the same in a table", "dead-letter", design{Sink: toTable, OnBad: movesBad, BadToTable: true, SkipsDeadLetter: true, Key: true}, cell.Lost, result.Failed, losesDeadLetter("dead_letters")},
		{"the same with a commit on a timer", "dead-letter", design{OnBad: movesBad, SkipsDeadLetter: true, Commits: timerDone, CommitEvery: 30 * s, Key: true}, cell.Lost, result.Failed, nil},
		{"it is written again", "dead-letter", design{OnBad: movesBad, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"it is written to a table again", "dead-letter", design{Sink: toTable, OnBad: movesBad, BadToTable: true, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"a bad record is only logged", "dead-letter", design{Key: true}, cell.NotReached, result.Undecided, nil},

		{"a bad record counts for a batch, so the last one is never full", "empty-object",
			design{layout: layout{Layout: batchedOutputs}, Works: fullBatches, BatchSize: 4, Records: 12, Sink: toTopic, OnBad: batchesBad}, cell.Undecided, result.Passed, says(inText, "past the bad record")},
		{"the same with an output for each record", "garbage", design{Works: fullBatches, BatchSize: 4, OnBad: batchesBad, Key: true}, cell.Undecided, result.Passed, says(inText, "past the bad record")},
		{"the same with a timer, as advised", "garbage", design{Works: timedBatches, BatchSize: 4, FlushAfter: 3 * s, OnBad: batchesBad, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"the same batches stop at it", "empty-object",
			design{layout: layout{Layout: batchedOutputs}, Works: fullBatches, BatchSize: 4, Records: 12, Sink: toTopic, OnBad: stopsAtBad}, cell.Blocked, result.Passed, noted(note.Blocked)},
		{"a batch is committed before the bad record comes", "empty-object",
			design{Commits: timerFetched, CommitEvery: s, Works: fullBatches, BatchSize: 3, OnBad: stopsAtBad, Sink: toTable, Key: true}, cell.Lost, result.Failed, findsOnly("")},
		{"committed records are dropped, and the last one blocks", "garbage", design{Commits: oneShort, OnBad: dropsBatch, Key: true}, cell.Lost, result.Failed, losesRange},
		{"an exit at a bad record, and a start at the end", "garbage", design{Commits: afterBatch, Latest: true, OnBad: exitsAtBad, Key: true}, cell.Lost, result.Failed, finds(cause.BeginsLate)},

		{"the last batch is not full", "gaps", design{Works: fullBatches, BatchSize: 5, Partitions: 2, Commits: afterBatch, Key: true}, cell.ExactlyOnce, result.Passed, says(inWithoutFaults, "may wait for a full batch")},
		{"the same after a kill", "fetch/after/kill", design{Works: fullBatches, BatchSize: 5, Partitions: 2, Commits: afterBatch, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"only a kill leaves a rest", "offset_commit/after/kill", design{Works: fullBatches, BatchSize: 4, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"a rest that no batch explains", "STORE/after/kill/1", design{OnFailure: staysStuck, Key: true, RejectsRepeat: true, Sink: toTable, Records: 3}, cell.Undecided, result.Undecided, says(inText, "also after a restart")},
		{"a timer commits a batch that is not full", "alone", design{Works: fullBatches, BatchSize: 4, Commits: timerFetched, CommitEvery: 5 * s, Key: true}, cell.Lost, result.Failed, mentions(`"o-01"`)},
		{"the timer commits only what is done", "alone", design{Works: fullBatches, BatchSize: 4, Commits: timerDone, CommitEvery: 5 * s, Key: true}, cell.NotReached, result.Undecided, nil},
		{"a timer writes the batch first", "alone", design{Works: timedBatches, BatchSize: 4, FlushAfter: 2 * s, Commits: timerDone, CommitEvery: 5 * s, Key: true}, cell.ExactlyOnce, result.Passed, nil},
		{"records are filtered out", "backlog", design{Filters: true, Key: true}, cell.ExactlyOnce, result.Passed, says(inWithoutFaults, `no output names orders "o-03" (line 3), "o-08" (line 8)`)},
		{"each record is written twice", "backlog", design{WritesTwice: true}, cell.ExactlyOnce, result.Passed, mentions("--forbid " + note.Twice)},
		{"no group", "backlog", design{Assigns: true, Commits: never, Key: true}, cell.ExactlyOnce, result.Passed, both(says(inNote(note.Uncommitted), "reads its whole input again at each start"), mentions("--forbid "+note.Uncommitted))},

		{"a join", "ahead", design{Joins: true, Key: true}, cell.ExactlyOnce, result.Passed, holds("the files in order", func(s *swept) bool { return s.InOrder })},
		{"a join that commits first", "offset_commit/after/kill", design{Joins: true, Commits: beforeWork, Key: true}, cell.Lost, result.Failed, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), only(c.cell+firstKind))
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.State() != c.state {
				t.Errorf("want %s and %s:\n%s", c.want, c.state, r)
			}
			r.want(t, c.says)
		})
	}
}

// TestLastBatchOfSilentGroup has a worker that writes only full batches and never commits, beside a group that commits every record.
// A join would fill the batch of a record that has no output without faults.
func TestLastBatchOfSilentGroup(t *testing.T) {
	d := design{Counts: true, Commits: never, Works: fullBatches, BatchSize: 3, Sink: toTable, Key: true, Records: 13, Partitions: 3}
	r := sweepDesign(t, plain(d), nil)
	if !r.Passed() {
		t.Error(r)
	}
	r.want(t, says(inNotTried, "one of its groups commits no offsets"))
}

func TestForbidUndecided(t *testing.T) {
	r := sweepDesign(t, plain(design{Counts: true, Commits: never, Latest: true, OnBad: stopsAtBad, Key: true}), func(o *sweep.Options) {
		o.Only, o.Forbid = []string{"garbage"}, []string{"undecided"}
	})
	if r.State() != result.Failed || r.Broken != 1 || !r.isForbiddenBy("undecided") || !strings.Contains(r.String(), "--forbid undecided") {
		t.Error(r)
	}
}

func TestForbidShiftedBatch(t *testing.T) {
	d := design{layout: layout{Layout: batchedOutputs}, Works: fullBatches, BatchSize: 4, Records: 12, Sink: toTopic, OnBad: batchesBad}
	r := sweepDesign(t, plain(d), func(o *sweep.Options) {
		o.Only, o.Forbid = []string{"garbage"}, []string{"undecided", "blocked"}
	})
	if !r.Passed() || r.Cells[0].Outcome != cell.Undecided {
		t.Errorf("want a pass with an undecided cell:\n%s", r)
	}
}

// TestExcusedFromKills has a retry from memory, which only a kill loses.
func TestExcusedFromKills(t *testing.T) {
	allowance, err := sweep.ParseSelector(new(spec.Program), "kill")
	if err != nil {
		t.Fatal(err)
	}
	r := sweepDesign(t, plain(design{OnFailure: retriesAside, RetryAfter: 3 * time.Second, Key: true}), func(o *sweep.Options) {
		o.Only, o.Allow = []string{"STORE/before/cut/1"}, []ended.Selector{allowance}
	})
	if !r.Passed() || r.Cells[0].Restarts > 0 {
		t.Error(r)
	}
}

// TestInputOrder has a join whose runs without faults agree, because each wave has the customers of its orders.
func TestInputOrder(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Run("a cell feeds an order before its customer", func(t *testing.T) {
		r := sweepDesign(t, plain(design{Joins: true, Key: true, LateCustomer: true, Partitions: 2}), only("handover"))
		if r.State() != result.Undecided || r.InOrder || r.Cells[0].Outcome != cell.Undecided || !hasNote(r, note.TopicOrder) {
			t.Error(r)
		}
		r.want(t, says(inText, "does not happen if each input file is whole before the next"))
	})
	t.Run("the files are in the wrong order", func(t *testing.T) {
		r := sweepDesign(t, plain(design{Joins: true, Key: true}), func(o *sweep.Options) {
			o.Only = []string{"backlog"}
			slices.Reverse(o.Inputs)
		})
		if !strings.Contains(r.Error, "committed in both, but with an output in only one") || !strings.Contains(r.Error, "is the order of the files right?") {
			t.Error(r)
		}
	})
}

// TestSlowSweeps holds the virtual time of two sweeps that end late.
func TestSlowSweeps(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design  design
		want    cell.Outcome
		seconds float64
	}{
		"the end is not committed": {design{Commits: oneShort, OnFailure: skipsFailure, Sink: toTopic, AtLeastOnce: true}, cell.Lost, 40},
		"a crash loop":             {design{Sink: toTable, Key: true, RejectsRepeat: true, OnFailure: exitsAtFailure, Startup: 10 * time.Second}, cell.ProgramFailed, 170},
	} {
		t.Run(name, func(t *testing.T) {
			r := sweepDesign(t, plain(c.design), nil)
			if t.Logf("%.0f s", r.Seconds); len(r.Findings) == 0 || r.Findings[0].Outcome != c.want || r.Seconds > c.seconds {
				t.Errorf("want %s within %.0f s:\n%s", c.want, c.seconds, r)
			}
		})
	}
}

// TestFollowUp has the cell dead-letter only for a service with dead letters.
func TestFollowUp(t *testing.T) {
	for onBad, want := range map[onBad]bool{movesBad: true, skipsBad: false} {
		r := sweepDesign(t, plain(design{OnBad: onBad, Key: true}), only("input"))
		hasRun := slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Fault == "dead-letter" })
		if hasRun != want || r.Planned != len(r.Cells) || !r.Passed() {
			t.Errorf("want the cell: %v; %d are planned:\n%s", want, r.Planned, r)
		}
	}
}

// TestStalledSweep has a service that becomes ready while the sweep itself is held up for longer than it waits for a silent start.
func TestStalledSweep(t *testing.T) {
	if r := sweepDesign(t, plain(design{Key: true, Startup: time.Second, SlowLook: 11 * time.Second}), only("backlog")); !r.Passed() {
		t.Error(r)
	}
}

// TestFewRecords has a bug that only a full buffer shows.
func TestFewRecords(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for records, isFound := range map[int]bool{12: false, 50: true} {
		d := design{Works: timedBatches, BatchSize: 100, FlushAfter: 2 * time.Second, DropsOverflow: true, Key: true, Partitions: 2, Records: records}
		r := sweepDesign(t, plain(d), only("handover"))
		if r.Passed() == isFound {
			t.Errorf("%d records:\n%s", records, r)
		}
		r.want(t, says(inNotTried, map[bool]string{false: "may hide a bug in a buffer", true: "it asks for no more records"}[isFound]))
	}
}
