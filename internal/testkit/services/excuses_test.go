package services

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// styles has the model's own names, which the sweep knows, and nonsense with amounts of ten digits.
var styles = map[string]style{"English": {}, "nonsense": {Names: 7, Nonsense: true, Least: 2e9}}

func (s style) with(other style) style {
	other.Names, other.Nonsense, other.Least = s.Names, s.Nonsense, s.Least
	return other
}

// TestExcusesOfServices gives each service the same result in both languages.
func TestExcusesOfServices(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const cut = "STORE/before/cut/1"
	for _, c := range []struct {
		name, cell string
		design     design
		want       cell.Outcome
		state      result.State
		says       check
	}{
		{"an audit row excuses no loss", cut, design{style: style{Audit: true}, Sink: toTable, Key: true, OnFailure: skipsFailure}, cell.Lost, result.Failed, says(inReasons, "failed, too")},
		{"nor does a metric", "fatal", design{style: style{Metrics: namesFailure}, Sink: toTopic, OnFailure: skipsFailure}, cell.Lost, result.Failed, says(inReasons, "failed, too")},
		{"an audit row is printed", cut, design{style: style{Audit: true}, Sink: toTable, Key: true}, cell.ExactlyOnce, result.Passed, both(says(inNote(note.Differs), "is not compared"), mentions("--forbid differs"))},
		{"a dead letter has the value", cut, design{Sink: toTable, Key: true, OnFailure: movesFailure}, cell.Moved, result.Passed, says(inNote(note.Differs), "counts as moved")},
		{"a balance lacks a dead letter", cut, design{Sink: toBalance, Key: true, OnFailure: movesFailure}, cell.Moved, result.Passed, says(inNote(note.Differs), "counts as moved")},
		{"a dead letter fails", "dead-letter", design{OnBad: movesBad, SkipsDeadLetter: true, Key: true}, cell.Lost, result.Failed, nil},

		{"an invoice of 0 in a topic", cut, design{Sink: toTopic, Rate: 3, DefaultsRate: true, AtLeastOnce: true}, cell.WrongValue, result.Failed, says(inText, "the amount is 0")},
		{"in --effects", cut, design{Sink: toFile, Key: true, Rate: 3, DefaultsRate: true}, cell.WrongValue, result.Failed, says(inAdvice, "do not go on with a default")},
		{"in a call", cut, design{Key: true, Rate: 1, DefaultsRate: true}, cell.WrongValue, result.Failed, nil},
		{"a count of attempts is printed", "fatal", design{style: style{Attempts: true}, Sink: toTopic}, cell.ExactlyOnce, result.Passed, noted(note.Differs)},

		{"at least once allows a repeated amount", "STORE/after/cut/2", design{Sink: toBalance, Rate: 3, AtLeastOnce: true}, cell.WrongValue, result.Passed, says(inNote(note.Differs), "repeated work explains it")},
		{"also if it writes seconds after its last request", "fetch/after/sigterm",
			design{Sink: toBalance, AtLeastOnce: true, Commits: never, Counts: true, Works: timedBatches, BatchSize: 5, FlushAfter: 2300 * time.Millisecond}, cell.WrongValue, result.Passed, says(inNote(note.Differs), "repeated work explains it")},
		{"but not a lost one", "offset_commit/after/kill", design{Sink: toBalance, Rate: 3, AtLeastOnce: true, Commits: beforeWork}, cell.WrongValue, result.Failed, nil},
		{"nor one that no repeat has written", cut, design{Sink: toTable, AtLeastOnce: true, AddsAtRetry: true}, cell.WrongValue, result.Failed, nil},
	} {
		for language, s := range styles {
			t.Run(c.name+" in "+language, func(t *testing.T) {
				t.Parallel()
				d := plain(c.design)
				d.style = s.with(d.style)
				r := sweepDesign(t, d, only(c.cell+firstKind))
				if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.State() != c.state || r.ledgers[0].isBroken() != (c.state == result.Failed) {
					t.Errorf("want %s and %s:\n%s", c.want, c.state, r)
				}
				r.want(t, c.says)
			})
		}
	}
}

// TestExcusesOfApplications does the same for applications.
func TestExcusesOfApplications(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const before, after = "worker:STORE/before/cut", "worker:STORE/after/cut"
	audit := style{Audit: true, Metrics: countsFailure}
	for _, c := range []struct {
		name, cell string
		design     appDesign
		want       cell.Outcome
		breaks     bool
		says       check
	}{
		{"an audit row excuses no duplicate", after, appDesign{style: audit, Books: booksRows}, cell.Duplicated, true, nil},
		{"nor a doubled balance", after, appDesign{style: audit, Books: booksBalance}, cell.WrongValue, true, nil},
		{"a dead letter excuses no duplicate", "worker:offset_commit/before/kill", appDesign{Books: booksRows, OnFailure: movesFailure}, cell.Duplicated, true, nil},
		{"an audit row excuses no loss", before, appDesign{style: audit, Books: booksRows, Idempotent: true, OnFailure: skipsFailure}, cell.Lost, true, says(inReasons, "failed, too")},
		{"a dead letter", before, appDesign{Books: booksBalance, Idempotent: true, Confirms: true, OnFailure: movesFailure}, cell.Moved, false, says(inNote(note.Differs), "counts as moved")},
		{"a status", before, appDesign{Books: booksBalance, Idempotent: true, Confirms: true, OnFailure: recordsFailure}, cell.GivenUp, false, says(inNote(note.GivenUp), "has the status")},
		{"a status in a new row", before, appDesign{Books: booksRows, Idempotent: true, OnFailure: recordsFailure}, cell.GivenUp, false, says(inNote(note.GivenUp), "has the status")},
		{"a status in a new table", before, appDesign{Books: booksBalance, Idempotent: true, Pays: true, OnFailure: recordsFailure}, cell.GivenUp, false, says(inNote(note.GivenUp), "it is given up")},
		{"a row stays as it was", before, appDesign{Books: booksRows, Idempotent: true, Confirms: true, OnFailure: skipsFailure}, cell.Lost, true, nil},
		{"attempts of a worker", before, appDesign{style: style{Attempts: true}, Books: booksRows, Idempotent: true}, cell.ExactlyOnce, false, noted(note.Differs)},
		{"attempts of a relay", "relay:produce/before/fatal", appDesign{style: style{Attempts: true}, Marks: true}, cell.ExactlyOnce, false, noted(note.Differs)},
		{"an error inside status 200", "api:STORE/before/cut/POST-orders.post-create-*", appDesign{ErrorsIn200: clearsOK}, cell.ExactlyOnce, false, mentions("--forbid " + note.NoConfirmation)},
	} {
		for language, s := range styles {
			t.Run(c.name+" in "+language, func(t *testing.T) {
				t.Parallel()
				d := withOutbox(c.design)
				d.style = s.with(d.style)
				r := sweepApp(t, d, c.cell)
				if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Passed() == c.breaks || r.ledgers[0].isBroken() != c.breaks {
					t.Errorf("want %s and breaks=%v:\n%s", c.want, c.breaks, r)
				}
				r.want(t, c.says)
			})
		}
	}
}

func withOutbox(d appDesign) *appDesign {
	d.Split, d.Flow, d.PollEvery, d.Orders, d.WorkTime = true, viaOutbox, time.Second/5, 3, 10*time.Millisecond
	d.Commits, d.OnFailure = afterRecord, cmp.Or(d.OnFailure, retries)
	return &d
}

// TestStatusWithoutFlag has an application that gives an order up, and a user who has not named the status.
func TestStatusWithoutFlag(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for _, c := range []struct {
		language string
		books    appBooks
		confirms bool
		want     cell.Outcome
	}{
		{"English", booksRows, true, cell.GivenUp},
		{"nonsense", booksRows, true, cell.Undecided},
		{"nonsense", booksRows, false, cell.Undecided},
		{"English", booksBalance, false, cell.Undecided}, // only a new table has it, and the worker insists on that write
		{"nonsense", booksBalance, false, cell.Undecided},
	} {
		d := withOutbox(appDesign{style: styles[c.language], Books: c.books, Confirms: c.confirms, Idempotent: true, OnFailure: recordsFailure})
		o := d.options(t, "worker:STORE/before/cut")
		o.GivenUp = nil
		r, isOpen := sweepModel(t, d, o), c.want == cell.Undecided
		if r.Broken > 0 || r.Passed() == isOpen || r.Cells[0].Outcome != c.want || strings.Contains(strings.Join(inAdvice(r), "\n"), "--given-up") != isOpen {
			t.Errorf("want %s:\n%s", c.want, r)
		}
	}
}

// TestUnjudgedAmount has a balance that lacks records in a cell which counts only words.
func TestUnjudgedAmount(t *testing.T) {
	for onBad, want := range map[onBad]bool{dropsBatch: true, skipsBad: false} {
		r := sweepDesign(t, plain(design{Sink: toBalance, AtLeastOnce: true, OnBad: onBad}), only("garbage"))
		if r.notesDamage([]string{"balances"}) != want {
			t.Errorf("want the note: %t\n%s", want, r)
		}
	}
}
