package services

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestApplicationRules has an application for each rule that the simulation has shown to be needed, in the cell that needs it.
func TestApplicationRules(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name, cell string
		design     appDesign
		want       cell.Outcome
		says       check
	}{
		{
			"a worker exits until an idle API is up", "api:produce/after/kill",
			appDesign{Split: true, Start: 4 * s, IdleStart: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, cell.ExactlyOnce, nil,
		},
		{
			"a worker exits while an API starts again that has crashed", "api:produce/before/fatal",
			appDesign{Split: true, Start: 20 * s, Crashes: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, cell.ExactlyOnce, nil,
		},
		{
			"a slow poll writes a lease", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: 4 * s, Lease: 10 * s}, cell.ExactlyOnce, nil,
		},
		{
			"a lease lasts longer than a run", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, Marks: true, PollEvery: s, Lease: time.Hour}, cell.ExactlyOnce, nil,
		},
		{
			"a row waits after its lease", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: s, Lease: time.Hour, KeepsClaims: true}, cell.Lost, says(inEvidence, "the sweep had moved outbox.locked_until back"),
		},
		{
			"a lease cannot be moved", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: s, Lease: time.Hour, FixedTimes: true}, cell.Undecided, mentions("outbox.locked_until"),
		},
		{
			"a relay computes for long before its first poll", "relay:produce/before/kill",
			appDesign{Split: true, Start: 6200 * time.Millisecond, IdleStart: true, NeedsAPI: true, Flow: viaOutbox, PollEvery: 5 * s, Restart: 12 * s, Books: booksRows},
			cell.ExactlyOnce, nil,
		},
		{
			"a relay computes for long after its restart", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Restart: 50 * s, Books: booksRows}, cell.ExactlyOnce, nil,
		},
		{
			"a relay spins, and loses a row", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Spins: true, MarksEarly: true}, cell.Lost, finds(cause.RelayDrops),
		},
		{
			"a relay computes for ever after its restart, and has lost a row", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Restart: time.Hour, MarksEarly: true}, cell.Lost, finds(cause.RelayDrops),
		},
		{
			"the run that leaves a request out is slower than those before", "STORE/before/kill/POST-orders.post-create-*",
			appDesign{Flow: viaOutbox, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, cell.ExactlyOnce, nil,
		},
		{
			"the same with a relay that marks its rows", "STORE/before/kill/POST-orders.post-create-*",
			appDesign{Flow: viaOutbox, Marks: true, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, cell.ExactlyOnce, nil,
		},
		{
			"a timer commits what is fetched", "worker:STORE/before/kill",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, Commits: timerFetched}, cell.Lost, finds(cause.CommitsEarly),
		},
		{
			"a retry waits in memory", "worker:STORE/before/cut",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, OnFailure: retriesAside, RetryAfter: 3 * s}, cell.Lost, says(inReasons, "only its memory could have the request"),
		},
		{
			"a group begins at the latest offset", "worker:fetch/after/kill/first",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, Latest: true}, cell.Lost, mentions("auto.offset.reset=earliest"),
		},
		{
			"a worker checks for a repeat, and is paused", "worker:pause",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s / 10, Books: booksRows, ChecksFirst: true}, cell.Duplicated, says(inMoment, "while a second instance took over"),
		},
		{
			"the same in one process", "pause",
			appDesign{Flow: viaOutbox, PollEvery: s / 10, Books: booksRows, ChecksFirst: true}, cell.Duplicated, says(inAdvice, "a unique key"),
		},
		{
			"a worker exits at a bad record", "garbage",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, AtBadRecord: exitsOnBad}, cell.Blocked, says(inNote(note.Blocked), "exits with code 1 again and again"),
		},
		{
			"a worker does not get past it", "tombstone",
			appDesign{Flow: viaOutbox, PollEvery: 3 * s, Books: booksRows, AtBadRecord: insistsOnBad}, cell.Blocked, noted(note.Blocked),
		},
		{
			"a worker skips more than a bad record", "garbage",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, AtBadRecord: skipsNextToo}, cell.Lost, both(finds(cause.DropsBatch), says(inMoment, "worker got a record that cannot be read")),
		},
		{
			"the handler writes after its own consumer has fetched", "produce/after/kill",
			appDesign{Flow: sendThenCommit, Books: booksBalance}, cell.HalfDone, finds(cause.WritesApart),
		},
		{
			"a key does not cover a send before the commit", "twice",
			appDesign{Flow: sendThenCommit, Idempotency: keyWithWork}, cell.Duplicated, finds(cause.WritesApart),
		},
		{
			"a later request that fails is not blamed for a loss", "STORE/before/kill/POST-orders.post-book-*",
			appDesign{Flow: commitThenSend, Books: booksBalance, Confirms: true, Commits: beforeWork, Login: loginInMemory}, cell.Lost, finds(cause.CommitsEarly),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Orders, d.Idempotent, d.Commits, d.OnFailure, d.WorkTime = 3, true, cmp.Or(d.Commits, afterRecord), cmp.Or(d.OnFailure, retries), 10*time.Millisecond
			r := sweepApp(t, d, c.cell)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks != r.ledgers[0].isBroken() {
				t.Errorf("want %s:\n%s", c.want, r)
			}
			r.want(t, c.says)
		})
	}
}

func TestApplicationWithResponse(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	file := filepath.Join(t.TempDir(), "rejected.http")
	if err := os.WriteFile(file, []byte("HTTP/1.1 429 Too Many Requests\n\n{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for reaction, want := range map[onFailure]cell.Outcome{retries: cell.ExactlyOnce, skipsFailure: cell.Lost} {
		d := &appDesign{Split: true, Flow: onlySends, Books: booksRows, Orders: 3, Idempotent: true, Commits: afterRecord, OnFailure: reaction}
		o := d.options(t, "worker:STORE/before/response")
		o.Responses = []string{storeVariable + "=" + file}
		if r := sweepModel(t, d, o); len(r.Cells) != 1 || r.Cells[0].Outcome != want || r.Cells[0].Breaks != r.ledgers[0].isBroken() {
			t.Errorf("want %s:\n%s", want, r)
		}
	}
}

// TestApplicationWithBackground has whole sweeps of applications that also take orders of their own.
func TestApplicationWithBackground(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design   appDesign
		isBroken bool
		says     check
	}{
		"an outbox":                   {appDesign{Flow: viaOutbox, PollEvery: time.Second / 10, Books: booksRows}, false, says(inNote(note.Background), "so only what has a word of the input is judged there")},
		"a slow timer":                {appDesign{Flow: viaOutbox, PollEvery: time.Second / 10, OwnOrders: 3700 * time.Millisecond}, false, noted(note.Background)},
		"a commit, then the send":     {appDesign{Flow: commitThenSend, Books: booksRows}, true, finds(cause.WritesApart)},
		"a worker that commits first": {appDesign{Split: true, Flow: onlySends, Books: booksRows, Commits: beforeWork}, true, noted(note.Background)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Orders, d.Idempotent, d.Commits, d.OnFailure, d.OwnOrders = 3, true, cmp.Or(d.Commits, afterRecord), retries, cmp.Or(d.OwnOrders, 700*time.Millisecond)
			r := sweepApp(t, d)
			for i, got := range r.Cells {
				if got.Breaks != r.ledgers[i].isBroken() {
					t.Errorf("%s is %s, but the ledger has %+v", got.Name(), got.Outcome, r.ledgers[i])
				}
			}
			if r.Broken > 0 != c.isBroken {
				t.Errorf("want broken=%v:\n%s", c.isBroken, r)
			}
			r.want(t, c.says)
		})
	}
}

// sweepModel checks each sentence of these reports.
func TestCausesWithAnOutbox(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design appDesign
		cell   string
		says   check
	}{
		"the key is stored after the work": {
			appDesign{Idempotency: keyAfter, ErrorsIn200: addsError, PollEvery: time.Second / 2}, "STORE/before/cut/POST-orders.*-keys",
			holds("no advice to add an outbox", func(s *swept) bool { return !s.hasMistake(cause.WritesApart) }),
		},
		"the relay marks a row during a later request": {
			appDesign{
				style: style{Attempts: true}, Marks: true, Lease: 20 * time.Minute, PollEvery: 4800 * time.Millisecond, Books: booksBalance, Commits: afterRecord,
				OnFailure: retries, WorkTime: time.Millisecond,
			}, "STORE/before/cut", says(inReasons, "no process is said to have left out a step"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Flow, d.Orders = viaOutbox, 3
			r := sweepApp(t, d, c.cell)
			if r.Passed() {
				t.Errorf("want a bug:\n%s", r)
			}
			r.want(t, c.says)
		})
	}
}
