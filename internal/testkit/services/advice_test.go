package services

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// advice has the beginning of each advice that a report may give, and whether following it corrects a mistake of the design. Any other is wrong.
var advice = []struct {
	begins string
	helps  func(*design) bool
}{
	{"commit offsets only after the", commitsTooEarly},
	{"commit offsets only after the work of their records is stored", func(d *design) bool { return d.ForgetsTable }},
	{"do not commit the record after the last attempt", commitsPastFailure},
	{"set auto.offset.reset=earliest", func(d *design) bool { return d.Latest }},
	{"do not commit past a record whose work has failed", commitsPastFailure},
	{"when a shutdown ends the retries", commitsPastFailure},
	{"after a commit that fails, exit", commitsPastFailure},
	{"do not commit past a record that waits for its retry", commitsPastFailure},
	{"an outage outlasts a few attempts", commitsPastFailure},
	{"wait for the result of each send and do not commit past a failure", commitsPastFailure},
	{"the program aborts the transaction, but reads on", commitsPastFailure},
	{"after the fault, ", commitsPastFailure},
	{"check the result of each send before the commit", goesOnAfterFailure},
	{"mark work as done only after the output is acknowledged", func(d *design) bool { return d.hasOutbox() && goesOnAfterFailure(d) }},
	{"let the relay mark or delete a row only after", func(d *design) bool { return d.hasOutbox() && goesOnAfterFailure(d) }},
	{"commit only up to the first unfinished record", func(d *design) bool { return d.CommitsHighest || commitsTooEarly(d) || d.OnFailure == retriesAside }},
	{"after a failure, go on with the rest of the poll", func(d *design) bool { return d.RewindsOne }},
	{"handle the records of a poll even if", func(d *design) bool { return d.DropsFetch }},
	{"commit only what is done", commitsTooEarly},
	{"handle the error of each record on its own", func(d *design) bool {
		return d.OnBad == dropsBatch || d.OnBad == stopsAtBad && d.Commits == timerFetched
	}},
	{"wait for the result of the dead letter's write", func(d *design) bool { return d.SkipsDeadLetter }},
	{"commit a record of the retry topic only when", func(d *design) bool { return d.Retrier.commitsEarly() }},
	{"check the status and the body of each response", func(d *design) bool { return d.IgnoresBody || commitsPastFailure(d) }},
	{"before partitions are revoked, finish their records or leave their offsets uncommitted", commitsTooEarly},

	{"after a failure, work the record out again", func(d *design) bool { return d.DefaultsRate || d.AddsAtRetry }},

	{"hold later records back until the retry", func(d *design) bool { return d.OnFailure == retriesBehind || d.OnFailure == retriesAside }},
	{"make the effect idempotent", repeatsWork},
	{"repeat only what has failed", repeatsWork},
	{"send an Idempotency-Key", repeatsWork},
	{"a call that fails may have had its effect", repeatsWork},
	{"commit the offsets in the transaction that writes the output", repeatsWork},
	{"an instance that was paused does not know", repeatsWork},
	{"let only one instance take each piece of work", func(d *design) bool { return d.SharesOutbox }},
	{"commit the offset after the last record", func(d *design) bool { return d.Commits == oneShort }},
	{"on SIGTERM, finish the work and commit it", func(d *design) bool { return !d.Graceful || d.Commits == never }},
	{"when partitions are revoked, commit what is done", func(d *design) bool { return d.Commits == never }},
}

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

// TestStories has what the text of a report says about one record.
func TestStories(t *testing.T) {
	for _, c := range []struct {
		name, cell string
		design     design
		want       string
	}{
		{"a commit before the write", "offset_commit/after/kill", design{Commits: beforeWork, Sink: toTopic, AtLeastOnce: true}, `
			offset committed  <- before its write is acknowledged | offset committed: handled, but the response is lost  <- before its write is acknowledged
			                                                      | killed, and started again at offset 4, past this record
			Produce to invoices                                   | <- missing`},
		{"a write that is repeated", "STORE/after/kill/1", design{Sink: toTable}, `
			POST /insert/ledger | POST /insert/ledger: handled, but the response is lost
			                    | killed, and started again at offset 1
			                    | fetched again
			                    | POST /insert/ledger  <- again
			offset committed    | offset committed`},
		{"a failure that is skipped", "STORE/before/503/1", design{OnFailure: skipsFailure, Key: true}, `
			                 | POST /charges: status 503
			POST /charges    | <- missing
			offset committed | offset committed`},
		{"a paused instance", "STORE/before/pause/1", design{Sink: toTable}, `
			                    | 2: fetched again
			POST /insert/ledger | 2: POST /insert/ledger
			offset committed    | 2: offset committed
			                    | 1: goes on
			                    | 1: POST /insert/ledger, which was held  <- again`},
		{"a start at the end", "backlog", design{Latest: true, Sink: toFile, Key: true}, `
			                         | the program is not running yet
			fetched                  |
			offset committed         | offset committed
			its output (in --effects), time unknown | <- missing`},
		{"a relay that goes on", "fatal", design{Sink: toOutbox, RelayEvery: fetchWait, OnFailure: skipsFailure, Key: true}, `
			offset committed    | offset committed
			                    | Produce to invoices: INVALID_RECORD
			Produce to invoices | <- missing
			POST /update/outbox | POST /update/outbox`},
		{"a transaction that skips a write", "fatal", design{Commits: inTransaction, Sink: toTopic, OnFailure: skipsFailure}, `
			                    | Produce to invoices: INVALID_RECORD
			Produce to invoices | <- missing
			offset committed    | offset committed`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), only(c.cell))
			_, story, _ := strings.Cut(r.String(), "the steps of")
			story, _, _ = strings.Cut(story, "its log:")
			if words := func(s string) string { return strings.Join(strings.Fields(s), " ") }; !strings.Contains(words(story), words(c.want)) {
				t.Errorf("want the story\n%s\ngot:\n%s", c.want, r)
			}
		})
	}
}

// TestAdvice has services for which a simpler rule would name another mistake.
func TestAdvice(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for _, c := range []struct {
		name, cell string
		design     design
		says, not  string
	}{
		{"a stall after an error", "STORE/before/cut/1", design{OnFailure: staysStuck, Key: true}, "it stalled after an error", "waits in a call"},
		{"a join that has lost its table", "offset_commit/after/kill", design{Joins: true, ForgetsTable: true, Key: true}, "For a join, read the topic of its table from the start", "committed before"},
		{"a relay that goes on", "fatal", design{Sink: toMarkedOutbox, RelayEvery: fetchWait, Commits: timerDone, CommitEvery: 10 * fetchWait, OnFailure: skipsFailure, Key: true}, "lost", "for done"},
		{"a second instance that begins at the end", "txn_offset_commit/before/pause", design{Latest: true, Commits: inTransaction, Sink: toTopic}, "auto.offset.reset=earliest", "committed before"},
		{"a second group that commits first", "garbage", design{Counts: true, OnBad: dropsBatch, Key: true}, "each record on its own", "committed before"},
		{"whose fetches look like those of the first", "garbage", design{Counts: true, OnBad: dropsBatch, Key: true}, "joins group", "fetched again"},
		{"one output may repeat", "backlog", design{Sink: toOutbox, RelayEvery: fetchWait, Key: true}, "duplicates are allowed in invoices", "lost or duplicated"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if r := sweepDesign(t, plain(c.design), only(c.cell)).String(); !strings.Contains(r, c.says) || strings.Contains(r, c.not) {
				t.Errorf("want %q, and not %q:\n%s", c.says, c.not, r)
			}
		})
	}
}
