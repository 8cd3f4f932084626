package services

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// memory is what a transactional service keeps between two orders. No seed of the other tests chooses it, and it has no ledger.
type memory struct {
	Keeps      keeps
	IsCareless bool // it does not load its filter, keeps its cache at a rebalance, or commits before its window is written
	LeavesCopy bool // its filter does not commit a record that it drops
}

type keeps string

const (
	keepsFilter keeps = "filter" // the ids of the orders that have an invoice
	keepsCache  keeps = "cache"  // the total of each customer, which each invoice has as its amount
	keepsWindow keeps = "window" // the orders for the next invoice, which has the sum of windowSize of them
)

const windowSize = 3

// A state is the memory of one process.
type state struct {
	isLoaded bool
	seen     map[string]bool
	totals   map[string]int
	window   []*kgo.Record
}

// forget is called when the partitions are revoked.
func (s *service) forget() {
	if !s.IsCareless {
		s.state = state{}
	}
}

// load reads the invoices so far. It waits for the open transaction of another instance, which hides the later ones.
func (s *service) load() {
	s.state = state{isLoaded: true, seen: map[string]bool{}, totals: map[string]int{}}
	for from, end := (offsets{0: 0}), int64(1); from[0] < end && (s.Keeps != keepsFilter || !s.IsCareless); {
		resp, err := s.request(fetchRequest(s.world.topic(invoicesTopic), from, fetchWait))
		if err != nil {
			continue
		}
		end = resp.(*kmsg.FetchResponse).Topics[0].Partitions[0].HighWatermark
		var records []*kgo.Record
		records, from = recordsOf(resp, from)
		for _, r := range records {
			o, _ := s.parse(r)
			s.state.seen[o.ID], s.state.totals[o.Customer] = true, o.Cents
		}
	}
}

// remember is work for a service with memory.
func (s *service) remember(r *kgo.Record) {
	if !s.state.isLoaded && s.Keeps != keepsWindow {
		s.load()
	}
	o, _ := s.parse(r)
	publish := func() { s.attempt(s.design, o, func() error { return s.publish(o) }) }
	switch s.Keeps {
	case keepsFilter:
		if !s.state.seen[o.ID] {
			publish()
		} else if s.LeavesCopy {
			return
		}
		s.state.seen[o.ID] = true
	case keepsCache:
		o.Cents += s.state.totals[o.Customer]
		s.state.totals[o.Customer], s.producer.key = o.Cents, []byte(o.Customer)
		publish()
	case keepsWindow:
		s.state.window = append(s.state.window, r)
		if len(s.state.window) < windowSize && !s.IsCareless {
			return
		}
		if len(s.state.window) == windowSize {
			for _, earlier := range s.state.window[:windowSize-1] {
				other, _ := s.parse(earlier)
				o.Cents += other.Cents
				s.done(earlier)
			}
			s.state.window = nil
			publish()
		}
	}
	s.done(r)
}

// withMemory returns a service whose seed chooses its names, its amounts and the size of its input.
func withMemory(seed uint64, kind string, isWrong bool) *design {
	r := rand.New(rand.NewPCG(seed, 7))
	d := plain(design{Commits: inTransaction, Sink: toTopic, Graceful: r.IntN(2) == 0, Records: 12 + r.IntN(4), Partitions: 2})
	d.style = style{Names: styleOf(seed).Names, Nonsense: styleOf(seed).Nonsense, Least: styleOf(seed).Least}
	if kind == "join" {
		d.Joins, d.ForgetsTable = true, isWrong
		return d
	}
	d.memory = memory{Keeps: keeps(kind), IsCareless: isWrong}
	if d.Keeps == keepsWindow {
		d.Records, d.Partitions = windowSize*(4+r.IntN(2)), 1
	}
	return d
}

// TestMemory sweeps a wrong and a right service for each kind of state.
func TestMemory(t *testing.T) {
	tier.Need(t, tier.Full)
	for kind, want := range map[string]cause.Mistake{"filter": cause.ForgetsIDs, "cache": cause.KeepsCache, "join": cause.ForgetsState, "window": cause.ForgetsState} {
		for seed := uint64(1); seed <= 3; seed++ {
			t.Run(fmt.Sprint(kind, " ", seed), func(t *testing.T) {
				t.Parallel()
				s := sweepDesign(t, withMemory(seed, kind, true), nil)
				var got []cause.Mistake
				for _, f := range s.Findings {
					if f.Breaks {
						got = append(got, f.Mistake)
					}
				}
				if !slices.Equal(got, []cause.Mistake{want}) {
					t.Errorf("the wrong service has the bugs %q, want %s:\n%s", got, want, s)
				}
				if s = sweepDesign(t, withMemory(seed, kind, false), nil); s.State() == result.Failed || s.openBesideLag() != nil {
					t.Errorf("the right service does not pass, apart from a lag of its input:\n%s", s)
				}
			})
		}
	}
}

func hasNote(s *swept, name string) bool {
	return slices.ContainsFunc(s.Notes, func(n note.Note) bool { return n.Name == name })
}

func TestResent(t *testing.T) {
	for _, c := range []struct {
		name              string
		design            design
		hasNote, restarts bool
		says              check
	}{
		{"a transaction does not help", design{Commits: inTransaction, Sink: toTopic}, true, false, says(inNote(note.Resent), `second effect in topic "invoices"`)},
		{"a balance grows", design{Sink: toBalance, Key: true, AddsAgain: true}, true, true, says(inNote(note.Resent), `second effect in table "balances"`)},
		{"a key drops the copy", design{Sink: toTable, Key: true}, false, true, says(inTried, "an event that is sent again")},
		{"the effect waits for a timer", design{Sink: toTable, Works: timedBatches, BatchSize: 50, FlushAfter: 10 * fetchWait}, true, false, nil},
		{"the effect waits for the stop", design{Sink: toTable, Works: timedBatches, BatchSize: 4, FlushAfter: 99 * fetchWait, Graceful: true}, true, false, nil},
		{"the copy does not fill a batch", design{Sink: toTable, Works: fullBatches, BatchSize: 2}, false, true, nil},
		{"the program holds its commit back", design{Sink: toTable, Key: true, Commits: timerDone, CommitEvery: 60 * fetchWait}, false, false, nil},
		{"the restart repeats the input", design{Sink: toBalance, Key: true, AddsAgain: true, Commits: never}, true, true, says(inText, "has also read its input again")},
		{"the copy blocks it", design{Sink: toTable, Key: true, RejectsRepeat: true, OnFailure: exitsAtFailure}, true, true, says(inNote(note.Resent), "blocks its partition")},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := sweepDesign(t, plain(c.design), only("resent"))
			if !s.Passed() || hasNote(s, note.Resent) != c.hasNote || (s.Cells[0].Restarts > 0) != c.restarts {
				t.Errorf("want a pass; note: %t, restart: %t:\n%s", c.hasNote, c.restarts, s)
			}
			s.want(t, c.says)
		})
	}
}

func TestFilterThatDoesNotCommit(t *testing.T) {
	for _, isWrong := range []bool{true, false} {
		d := withMemory(1, "filter", isWrong)
		d.LeavesCopy = true
		if s := sweepDesign(t, d, only("resent")); s.Passed() == isWrong || hasNote(s, note.Resent) {
			t.Errorf("want no note, and a bug only if the filter forgets:\n%s", s)
		}
	}
}

// repeatLines adds the fourth and the fifth record to the end of the input.
func repeatLines(t *testing.T, o *sweep.Options) {
	_, path, _ := strings.Cut(o.Inputs[0], "=")
	data, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, slices.Concat(data, bytes.Join(bytes.SplitAfter(data, []byte("\n"))[3:5], nil)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestEqualRecords(t *testing.T) {
	const repeats = `the input repeats orders "o-04" (line 4), "o-05" (line 5); a copy `
	for _, c := range []struct {
		name, cell      string
		design          design
		passes, hasNote bool
		says            check
	}{
		{"once", "kill", design{Sink: toTable, Key: true}, true, false, says(inWithoutFaults, repeats+`adds no output to table "ledger"`)},
		{"twice", "kill", design{Sink: toTopic, Commits: inTransaction}, true, true, says(inWithoutFaults, repeats+`has a second effect in topic "invoices"`)},
		{"twice, as is allowed", "kill", design{Sink: toTopic, AtLeastOnce: true}, true, false, says(inWithoutFaults, repeats+"has a second effect")},
		{"the copy waits behind a bad record", "garbage", design{Sink: toTopic, Commits: inTransaction, OnBad: stopsAtBad}, true, true, noted(note.Blocked)},
		{"a duplicate is named", "offset_commit/before/kill" + firstKind, design{Sink: toTopic, Commits: timerDone, CommitEvery: 10 * fetchWait}, false, true, mentions(`"o-04"`)},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := sweepDesign(t, plain(c.design), func(o *sweep.Options) { o.Only = []string{c.cell}; repeatLines(t, o) })
			if s.Passed() != c.passes || hasNote(s, note.Resent) != c.hasNote || len(s.Untested)+s.Undecided > 0 {
				t.Errorf("want pass: %t, note: %t:\n%s", c.passes, c.hasNote, s)
			}
			s.want(t, c.says)
			if !c.passes && !slices.Contains(s.Findings[0].Names, "o-04") {
				t.Errorf("the bug names %q", s.Findings[0].Names)
			}
		})
	}
}

func TestTopicOrder(t *testing.T) {
	s := sweepDesign(t, plain(design{Joins: true, Key: true}), only("ahead"))
	if !s.Passed() || !s.InOrder || !hasNote(s, note.TopicOrder) {
		t.Errorf("want a pass with the files in order, and a note:\n%s", s)
	}
}

func TestResentInQuickSweep(t *testing.T) {
	hasCell := func(d design) bool {
		s := sweepDesign(t, plain(d), func(o *sweep.Options) { o.Quick, o.List = true, true })
		return strings.Contains(s.String(), "input/after/resent")
	}
	if !hasCell(design{Key: true}) || hasCell(design{Key: true, AtLeastOnce: true}) {
		t.Error("want the cell only if duplicates are forbidden")
	}
}
