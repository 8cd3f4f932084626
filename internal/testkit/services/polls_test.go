package services

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// polls has the mistakes that show only while a service has several records. The zero value has none.
type polls struct {
	CommitsHighest bool // its pool commits the highest finished offset
	RewindsOne     bool // with rewinds, only the partition of the failed record
	DropsFetch     bool // it drops the records of a Fetch in which a partition has an error
	MarksEachItem  bool // it takes a list for done after its first item; no seed chooses this
}

// pollCells select the cells that need several records or items.
var pollCells = []string{"mid-poll", "partition-error", "last-write"}

// rewind seeks back to the rest of a poll, whose first record has failed.
func (s *service) rewind(rest []*kgo.Record) {
	failed := rest[0]
	s.mustRewind, s.open, s.taken[failed.Partition] = false, nil, failed.Offset
	if s.RewindsOne {
		rest = rest[:1]
	}
	for _, r := range slices.Backward(rest) {
		s.consumer.positions[r.Partition] = r.Offset
	}
	s.sleep(backoff)
}

func hasFailedPartition(resp kmsg.Response) bool {
	return slices.ContainsFunc(resp.(*kmsg.FetchResponse).Topics, func(t kmsg.FetchResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.FetchResponseTopicPartition) bool { return p.ErrorCode != 0 })
	})
}

// A pollKind names one mistake of polls, and its correction.
type pollKind string

const (
	poolCommits pollKind = "pool"
	pollRewinds pollKind = "rewind"
	fetchErrors pollKind = "fetch"
)

// pollsOf returns a design with one mistake of polls for an odd seed, and with its correction for an even seed.
func pollsOf(seed uint64) (*design, pollKind) {
	r, isWrong := rand.New(rand.NewPCG(seed, 6)), seed%2 == 1
	kind := []pollKind{poolCommits, pollRewinds, fetchErrors}[seed/4%3]
	for {
		d := anyDesign(r).refine(r, styleOf(seed))
		commitsFinished := d.Commits == afterRecord || d.Commits == timerDone
		writesDirectly := d.Sink != toFile && !d.hasOutbox()
		if d.chosenFlaws() != nil || !commitsFinished || !writesDirectly {
			continue
		}
		d.Joins, d.StaysBroken, d.Partitions = false, false, simtest.OneOf(r, 2, 3)
		switch kind {
		case poolCommits:
			d.Works, d.CommitsHighest = inPool, isWrong
		case pollRewinds:
			d.Works, d.OnFailure, d.RewindsOne = inLine, rewinds, isWrong
		case fetchErrors:
			d.DropsFetch = isWrong
		}
		return d, kind
	}
}

var pollSeeds = simulation{
	name: "polls", title: "several records at once", inCI: 12, first: 9100001, seeds: 48,
	maxWrongPasses: 1, maxCorrectFails: 0,
	never: []mistake{correctFails, falseBreak, noAdvice, wrongLabel, in(pollRewinds, wrongPasses), in(fetchErrors, wrongPasses)},
}

func TestPolls(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	pollSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		d, kind := pollsOf(seed)
		s := sweepDesign(t, d, nil)
		return s, scoreIn(kind, s)
	})
}

// TestPollCells has a wrong service and its correction for each cell that needs several records or items.
func TestPollCells(t *testing.T) {
	pool := design{Works: inPool, Commits: timerDone, CommitEvery: time.Second, Sink: toTable, Key: true}
	timer := design{Commits: timerDone, CommitEvery: time.Second, Sink: toTable, Key: true}
	rewindsTable := design{OnFailure: rewinds, Partitions: 3, Sink: toTable, Key: true}
	rewindsTopic := design{OnFailure: rewinds, Partitions: 3, Sink: toTopic, AtLeastOnce: true}
	lists := func(d design) *design { return plain(d).withLists(1, 1, 2, 6, 1, 1, 1, 1, 1) }
	inLaterItems := func(f flaw) func(*design) { return func(d *design) { d.Flawed, d.Flaw = laterItems, f } }
	commitsHighest, rewindsOne := func(d *design) { d.CommitsHighest = true }, func(d *design) { d.RewindsOne = true }
	for _, c := range []struct {
		cell  string
		right *design
		plant func(*design)
		want  cell.Outcome
		says  check
	}{
		{"STORE/before/overtaken/1", plain(pool), commitsHighest, cell.Lost, says(inAdvice, "first unfinished record")},
		{"STORE/before/outage/1", plain(pool), commitsHighest, cell.Lost, says(inAdvice, "first unfinished record")},
		{"STORE/before/mid-poll/1", plain(rewindsTable), rewindsOne, cell.Lost, finds(cause.DropsPoll)},
		{"produce/before/mid-poll/first", plain(rewindsTopic), rewindsOne, cell.Lost, finds(cause.DropsPoll)},
		{"fetch/after/partition-error/first", plain(rewindsTable), func(d *design) { d.DropsFetch = true }, cell.Lost, finds(cause.DropsFetch)},
		{"STORE/before/overtaken/last-write@orders-4", lists(timer), func(d *design) { d.MarksEachItem = true }, cell.Lost, says(inAdvice, "after the last write")},
		{"STORE/before/503/last-write@orders-4", lists(timer), inLaterItems("skips a failed write"), cell.Lost, finds(cause.CommitsPastFailure)},
		{"produce/before/fatal/last-write@orders-4", lists(design{Sink: toTopic}), inLaterItems("skips a failed write"), cell.Lost, says(inAdvice, "the result of each send")},
		{"offset_commit/before/kill/first", lists(design{Commits: afterBatch, Sink: toTable, Key: true}), inLaterItems("repeats work"), cell.Duplicated, finds(cause.RepeatsWork)},
	} {
		t.Run(c.cell, func(t *testing.T) {
			t.Parallel()
			if s := sweepDesign(t, c.right, only(c.cell)); !s.Passed() || s.Cells[0].Outcome != cell.ExactlyOnce {
				t.Errorf("the correct service:\n%s", s)
			}
			wrong := *c.right
			c.plant(&wrong)
			s := sweepDesign(t, &wrong, only(c.cell))
			if len(s.Findings) != 1 || !s.ledgers[0].isBroken() {
				t.Fatalf("want one finding, and damage:\n%s", s)
			}
			if f := s.Findings[0]; !f.Breaks || f.Outcome != c.want {
				t.Errorf("want %s:\n%s", c.want, s)
			}
			s.want(t, c.says)
		})
	}
}

// TestPollPlan has a service that gets all cells of TestPollCells.
func TestPollPlan(t *testing.T) {
	d := plain(design{Partitions: 2, Sink: toOutbox, RelayEvery: time.Second, Key: true}).withLists(1, 3, 2, 1, 1, 1)
	for isQuick, want := range map[bool]int{false: 4, true: 2} {
		s := sweepDesign(t, d, func(o *sweep.Options) {
			o.Quick, o.Only = isQuick, pollCells
		})
		if len(s.Cells) != want || !s.Passed() {
			t.Errorf("want %d cells that pass:\n%s", want, s)
		}
	}
}

func TestAllowedFailureCoversMidPoll(t *testing.T) {
	d := plain(design{Sink: toTopic, OnFailure: skipsFailure})
	for pattern, passes := range map[string]bool{"produce/before/fatal/first": true, "cut": false} {
		s := sweepDesign(t, d, func(o *sweep.Options) { o.Only, o.Allow = []string{"mid-poll"}, []ended.Selector{{Pattern: pattern}} })
		if s.Passed() != passes {
			t.Errorf("--allow %s:\n%s", pattern, s)
		}
	}
}
