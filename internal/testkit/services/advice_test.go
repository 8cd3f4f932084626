package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func commitsTooEarly(d *design) bool { return d.Commits == beforeWork || d.Commits == timerFetched }

func goesOnAfterFailure(d *design) bool {
	return d.OnFailure == skipsFailure || d.OnFailure == retriesAside
}

// commitsPastFailure includes a timer or another worker that commits while the service is still at a failed write.
func commitsPastFailure(d *design) bool {
	return goesOnAfterFailure(d) || d.Commits == timerFetched || d.CommitsHighest
}

func repeatsWork(d *design) bool { return !d.dropsRepeats() && d.Commits != inTransaction }

func (d *design) mistakeIn(f *result.Finding) mistake {
	if f.Advice == "" {
		return noAdvice
	}
	d = d.flawed()
	for _, a := range advice {
		if strings.HasPrefix(f.Advice, a.begins) && a.helps(d) {
			return ""
		}
	}
	return wrongAdvice
}

// TestStories has the steps of one record.
func TestStories(t *testing.T) {
	for _, c := range []struct {
		name, cell string
		design     design
		gist       string
	}{
		{"a commit before the write", "offset_commit/after/kill", design{Commits: beforeWork, Sink: toTopic, AtLeastOnce: true},
			"both commits are marked as early, the restart is past the record, and the Produce is missing"},
		{"a write that is repeated", "STORE/after/kill/1", design{Sink: toTable}, "the response to the insert is lost, and after the restart the insert is marked as a repeat"},
		{"a failure that is skipped", "STORE/before/503/1", design{OnFailure: skipsFailure, Key: true}, "the call gets 503 and is then missing, and the offset is committed"},
		{"a paused instance", "STORE/before/pause/1", design{Sink: toTable}, "instance 2 does the work, and the held insert of instance 1 is marked as a repeat"},
		{"a start at the end", "backlog", design{Latest: true, Sink: toFile, Key: true}, "the program is not running yet and never fetches, and the output in --effects is missing"},
		{"a relay that goes on", "fatal", design{Sink: toOutbox, RelayEvery: fetchWait, OnFailure: skipsFailure, Key: true},
			"after the commit, the Produce is rejected and missing, and the outbox is updated"},
		{"a transaction that skips a write", "fatal", design{Commits: inTransaction, Sink: toTopic, OnFailure: skipsFailure}, "the Produce is rejected and missing, and the offset is committed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			sweepDesign(t, plain(c.design), only(c.cell)).want(t, says(inStory, c.gist))
		})
	}
}

// TestAdvice has services for which a simpler rule would name another mistake.
func TestAdvice(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	hasTimeline := holds("a timeline in place of a story", func(s *swept) bool {
		return s.Findings[0].Story == nil && slices.ContainsFunc(s.Cells[0].Events, func(e trace.Event) bool { return e.Kind == trace.Joined })
	})
	mayRepeat := holds("duplicates to be allowed only in invoices", func(s *swept) bool { return !s.AtLeastOnce && slices.Equal(s.MayRepeat, []string{"invoices"}) })
	for _, c := range []struct {
		name, cell string
		design     design
		says       check
	}{
		{"a stall after an error", "STORE/before/cut/1", design{OnFailure: staysStuck, Key: true}, says(inAdvice, "it stalled after an error, and does not wait in a call")},
		{"a join that has lost its table", "offset_commit/after/kill", design{Joins: true, ForgetsTable: true, Key: true},
			both(findsOnly(cause.ForgetsState), says(inAdvice, "For a join, read the topic of its table from the start"))},
		{"a relay that goes on", "fatal", design{Sink: toMarkedOutbox, RelayEvery: fetchWait, Commits: timerDone, CommitEvery: 10 * fetchWait, OnFailure: skipsFailure, Key: true},
			both(hasOnlyCell(cell.Lost), findsOnly(cause.CommitsPastFailure))},
		{"a second instance that begins at the end", "txn_offset_commit/before/pause", design{Latest: true, Commits: inTransaction, Sink: toTopic},
			both(findsOnly(cause.BeginsLate), mentions("auto.offset.reset=earliest"))},
		{"a second group that commits first", "garbage", design{Counts: true, OnBad: dropsBatch, Key: true}, findsOnly(cause.DropsBatch)},
		{"whose fetches look like those of the first", "garbage", design{Counts: true, OnBad: dropsBatch, Key: true}, hasTimeline},
		{"one output may repeat", "backlog", design{Sink: toOutbox, RelayEvery: fetchWait, Key: true}, mayRepeat},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			sweepDesign(t, plain(c.design), only(c.cell)).want(t, c.says)
		})
	}
}
