package services

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func wantMistakes(t *testing.T, r *swept, want ...cause.Mistake) {
	t.Helper()
	var got []cause.Mistake
	for _, f := range r.Findings {
		if f.IsBug() {
			got = append(got, f.Mistake)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("the mistakes are %q, want %q:\n%s", got, want, r)
	}
}

func TestOneFindingForEachMistake(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design design
		want   []cause.Mistake
		says   check
	}{
		"no unique key":               {design{Sink: toTable}, []cause.Mistake{cause.RepeatsWork, cause.RetriesWork}, nil},
		"that, and an exit at errors": {design{Sink: toTable, OnFailure: exitsAtFailure}, []cause.Mistake{cause.RepeatsWork}, nil},
		"that, and a seek at errors":  {design{Sink: toTable, OnFailure: rewinds}, []cause.Mistake{cause.RepeatsWork, cause.RetriesWork}, nil},
		"that and a start at the end": {design{Sink: toTable, Latest: true}, []cause.Mistake{cause.BeginsLate, cause.RepeatsWork, cause.RetriesWork}, nil},
		"a commit at the exit":        {design{Sink: toTable, Key: true, OnFailure: exitsAtFailure, CommitsAtExit: true}, []cause.Mistake{cause.CommitsEarly}, says(inText, "while the program exited after a failure")},
		"a relay that claims rows":    {design{Sink: toMarkedOutbox, RelayEvery: fetchWait, Key: true, ClaimsRows: true}, []cause.Mistake{cause.RelayDrops}, says(inAdvice, "also those that it has claimed")},
		"a default after a failure":   {design{Sink: toTable, Key: true, Rate: 3, DefaultsRate: true}, []cause.Mistake{cause.GoesOnWrongly}, says(inAdvice, "work the record out again")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), nil)
			wantMistakes(t, r, c.want...)
			r.want(t, c.says)
			for _, broken := range r.Cells {
				if broken.Breaks && !slices.ContainsFunc(broken.Problems, func(p result.Problem) bool { return p.IsBug() && p.Number > 0 }) {
					t.Errorf("%s lacks the number of its bug:\n%s", broken.Name(), r)
				}
			}
		})
	}
}

func TestAdviceNamesNoGivenFlag(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	r := sweepDesign(t, plain(design{Sink: toTable, Key: true, Commits: beforeWork}), func(o *sweep.Options) {
		o.Only, o.Wait, o.Promises = []string{"offset_commit/after/kill"}, 2*time.Second, []string{"ledger=at-least-once"}
	})
	wantMistakes(t, r, cause.CommitsEarly)
	r.want(t, says(inAdvice, "it does not advise --wait or --expect"), says(inEvidence, "nor does the evidence"))
}

func TestDeadLetterWithoutGroup(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	r := sweepDesign(t, plain(design{Key: true, Assigns: true, Commits: never, OnBad: movesBad, SkipsDeadLetter: true}), only("dead-letter"))
	if r.State() != result.Undecided || r.Undecided != 1 {
		t.Error(r)
	}
}

// TestProcessToChange has a worker whose lost write is only a wrong amount, and whose repeats show when other processes are killed.
func TestProcessToChange(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	base := appDesign{Split: true, Flow: viaOutbox, PollEvery: time.Second / 10, Books: booksBalance, Commits: afterRecord, OnFailure: retries, Orders: 3}
	r := sweepApp(t, &base)
	if wantMistakes(t, r, cause.RepeatsWork, cause.RetriesWork); r.Findings[0].Process != "worker" || !slices.ContainsFunc(r.Findings[0].Cells, func(c string) bool { return strings.HasPrefix(c, "relay:") }) {
		t.Errorf("want the relay's cells in a finding about the worker:\n%s", r)
	}
	skips := base
	skips.OnFailure = skipsFailure
	r = sweepApp(t, &skips, "worker:STORE/before/cut")
	if wantMistakes(t, r, cause.CommitsEarly); r.Findings[0].Process != "worker" {
		t.Errorf("want a finding about the worker:\n%s", r)
	}
	r.want(t, says(inReasons, `worker has left out "POST /book/balances/inbox"`), omits("--ignore"))
}

// TestCopyOfRelayIsNoRetry has one process, whose relay fails to mark a row. Its consumer gets the record twice, and retries nothing.
func TestCopyOfRelayIsNoRetry(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	d := appDesign{Flow: viaOutbox, PollEvery: 5 * time.Second, Marks: true, Books: booksBalance, Commits: afterRecord, OnFailure: retries, WorkTime: 300 * time.Millisecond, Orders: 3}
	r := sweepApp(t, &d, "STORE/before/outage/POST-orders.post-finish-outbox")
	r.want(t, findsOnly(cause.RepeatsWork), says(inAdvice, "a record may come again"))
}

func TestChangesOfFindings(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const sigterm = "fetch/after/sigterm/first"
	isFixed := holds("a fix at SIGTERM", func(s *swept) bool { return slices.Contains(s.Changes.Findings[0].Fixed, sigterm) })
	hasSpread := holds("a spread to SIGTERM", func(s *swept) bool { return slices.Contains(s.Changes.Findings[0].Spread, sigterm) })
	lacksNote := holds("the block to be gone", func(s *swept) bool { return slices.Contains(s.Changes.NotesGone, note.Blocked) })
	for name, c := range map[string]struct {
		before, after design
		only          []string
		status        result.Status
		says          check
	}{
		"one mistake with three kinds of trouble": {design{Sink: toTable, OnFailure: exitsAtFailure}, design{Sink: toTable, OnFailure: exitsAtFailure}, nil, result.StillThere, nil},
		"the same, corrected":                     {design{Sink: toTable, OnFailure: exitsAtFailure}, design{Sink: toTable, Key: true}, nil, result.BugGone, nil},
		"a dead letter": {
			design{Key: true, OnBad: movesBad, SkipsDeadLetter: true}, design{Key: true, OnBad: movesBad}, []string{"dead-letter"}, result.BugGone, nil,
		},
		"a part is corrected": {
			design{Sink: toTable, Commits: timerDone, CommitEvery: 5 * time.Second}, design{Sink: toTable, Commits: timerDone, CommitEvery: 5 * time.Second, Graceful: true}, []string{"kill", "sigterm"},
			result.StillThere, both(isFixed, says(inSummary, "it no longer shows in fetch/after/sigterm/first")),
		},
		"it spreads to SIGTERM": {
			design{Key: true, Commits: beforeWork, WorkTime: time.Second, Graceful: true}, design{Key: true, Commits: beforeWork, WorkTime: time.Second}, []string{"kill", "sigterm"},
			result.StillThere, both(hasSpread, says(inSummary, "it has spread to fetch/after/sigterm/first")),
		},
		"a note": {design{Sink: toTable, OnBad: stopsAtBad}, design{Sink: toTable}, []string{"STORE/after/kill", "garbage"}, result.StillThere, both(lacksNote, says(inSummary, "notes gone"))},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := saved(t, sweepDesign(t, plain(c.before), only(c.only...)))
			r := sweepDesign(t, plain(c.after), func(o *sweep.Options) { o.Only, o.Earlier = c.only, file })
			if !r.Passed() || r.Changes.Count(c.status) != 1 {
				t.Errorf("want a pass with one finding that is %s:\n%s", c.status, r)
			}
			r.want(t, c.says)
		})
	}
}

func TestRepeatAtAnotherCall(t *testing.T) {
	for _, pattern := range []string{"STORE/after/kill/7", "STORE/after/kill@orders-3", "STORE/after/kill/1@orders-3"} {
		r := sweepDesign(t, plain(design{Key: true}), only(pattern))
		if !strings.HasSuffix(r.Error, "use --only STORE/after/kill") {
			t.Errorf("the error for %s is %q", pattern, r.Error)
		}
	}
}

func TestRepeatWithoutItsCell(t *testing.T) {
	const again = "if a fix has removed the cell, sweep again without --only"
	if r := sweepDesign(t, plain(design{Key: true}), only("produce/before/fatal/first")); !strings.Contains(r.Error, again) {
		t.Errorf("the error is %q", r.Error)
	}
	r := sweepDesign(t, plain(design{Key: true}), only("produce/before/fatal/first", "garbage"))
	if len(r.Cells) > 0 || !strings.Contains(r.Error, "--only produce/before/fatal/first ") {
		t.Errorf("beside a cell that is left, want an error that names the pattern:\n%s", r)
	}
}
