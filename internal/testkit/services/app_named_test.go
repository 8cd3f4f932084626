package services

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestApplicationRules has an application for each rule that the simulation has shown to be needed, in the cell that needs it.
func TestApplicationRules(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name, cell string
		design     appDesign
		want       cell.Outcome
		says       string
	}{
		{
			"a worker exits until an idle API is up", "api:produce/after/kill",
			appDesign{Split: true, Start: 4 * s, IdleStart: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, cell.ExactlyOnce, "",
		},
		{
			"a worker exits while an API starts again that has crashed", "api:produce/before/fatal",
			appDesign{Split: true, Start: 20 * s, Crashes: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, cell.ExactlyOnce, "",
		},
		{
			"a slow poll writes a lease", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: 4 * s, Lease: 10 * s}, cell.ExactlyOnce, "",
		},
		{
			"a lease lasts longer than a run", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, Marks: true, PollEvery: s, Lease: time.Hour}, cell.ExactlyOnce, "",
		},
		{
			"a row waits after its lease", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: s, Lease: time.Hour, KeepsClaims: true}, cell.Lost, "the sweep had moved outbox.locked_until back",
		},
		{
			"a lease cannot be moved", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: s, Lease: time.Hour, FixedTimes: true}, cell.Undecided, "a lease in outbox.locked_until",
		},
		{
			"a relay computes for long before its first poll", "relay:produce/before/kill",
			appDesign{Split: true, Start: 6200 * time.Millisecond, IdleStart: true, NeedsAPI: true, Flow: viaOutbox, PollEvery: 5 * s, Restart: 12 * s, Books: booksRows},
			cell.ExactlyOnce, "",
		},
		{
			"a relay computes for long after its restart", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Restart: 50 * s, Books: booksRows}, cell.ExactlyOnce, "",
		},
		{
			"a relay spins, and loses a row", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Spins: true, MarksEarly: true}, cell.Lost, "let the relay mark",
		},
		{
			"a relay computes for ever after its restart, and has lost a row", "relay:produce/before/kill",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s, Restart: time.Hour, MarksEarly: true}, cell.Lost, "let the relay mark",
		},
		{
			"the run that leaves a request out is slower than those before", "STORE/before/kill/POST-orders.1",
			appDesign{Flow: viaOutbox, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, cell.ExactlyOnce, "",
		},
		{
			"the same with a relay that marks its rows", "STORE/before/kill/POST-orders.1",
			appDesign{Flow: viaOutbox, Marks: true, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, cell.ExactlyOnce, "",
		},
		{
			"a timer commits what is fetched", "worker:STORE/before/kill",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, Commits: timerFetched}, cell.Lost, "commit the offset only after",
		},
		{
			"a retry waits in memory", "worker:STORE/before/cut",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, OnFailure: retriesAside, RetryAfter: 3 * s}, cell.Lost, "only its memory could have the request",
		},
		{
			"a group begins at the latest offset", "worker:fetch/after/kill/first",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, Latest: true}, cell.Lost, "auto.offset.reset=earliest",
		},
		{
			"a worker checks for a repeat, and is paused", "worker:pause",
			appDesign{Split: true, Flow: viaOutbox, PollEvery: s / 10, Books: booksRows, ChecksFirst: true}, cell.Duplicated, "while a second instance took over",
		},
		{
			"the same in one process", "pause",
			appDesign{Flow: viaOutbox, PollEvery: s / 10, Books: booksRows, ChecksFirst: true}, cell.Duplicated, "a unique key",
		},
		{
			"a worker exits at a bad record", "garbage",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, AtBadRecord: exitsOnBad}, cell.Blocked, "exits with code 1 again and again",
		},
		{
			"a worker does not get past it", "tombstone",
			appDesign{Flow: viaOutbox, PollEvery: 3 * s, Books: booksRows, AtBadRecord: insistsOnBad}, cell.Blocked, "blocks its partition",
		},
		{
			"a worker skips more than a bad record", "garbage",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, AtBadRecord: skipsNextToo}, cell.Lost, "worker got a record that cannot be read",
		},
		{
			"the handler writes after its own consumer has fetched", "produce/after/kill",
			appDesign{Flow: sendThenCommit, Books: booksBalance}, cell.HalfDone, "to an outbox table",
		},
		{
			"a key does not cover a send before the commit", "twice",
			appDesign{Flow: sendThenCommit, Idempotency: keyWithWork}, cell.Duplicated, "to an outbox table",
		},
		{
			"a later request that fails is not blamed for a loss", "STORE/before/kill/POST-orders.2",
			appDesign{Flow: commitThenSend, Books: booksBalance, Confirms: true, Commits: beforeWork, Login: loginInMemory}, cell.Lost, "commit the offset only after",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Orders, d.Idempotent, d.Commits, d.OnFailure, d.WorkTime = 3, true, cmp.Or(d.Commits, afterRecord), cmp.Or(d.OnFailure, retries), 10*time.Millisecond
			r := sweepApp(t, d, c.cell)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks != r.ledgers[0].isBroken() || !strings.Contains(r.String(), c.says) {
				t.Errorf("want %s, and %q:\n%s", c.want, c.says, r)
			}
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
		says     string
	}{
		"an outbox":                   {appDesign{Flow: viaOutbox, PollEvery: time.Second / 10, Books: booksRows}, false, "so only what has a word of the input is judged there"},
		"a slow timer":                {appDesign{Flow: viaOutbox, PollEvery: time.Second / 10, OwnOrders: 3700 * time.Millisecond}, false, "without any input"},
		"a commit, then the send":     {appDesign{Flow: commitThenSend, Books: booksRows}, true, "to an outbox table"},
		"a worker that commits first": {appDesign{Split: true, Flow: onlySends, Books: booksRows, Commits: beforeWork}, true, "without any input"},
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
			if r.Broken > 0 != c.isBroken || !strings.Contains(r.String(), c.says) {
				t.Errorf("want broken=%v, and %q:\n%s", c.isBroken, c.says, r)
			}
		})
	}
}

// sweepModel checks each sentence of these reports.
func TestCausesWithAnOutbox(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design appDesign
		cell   string
		never  string
	}{
		"the key is stored after the work": {
			appDesign{Idempotency: keyAfter, ErrorsIn200: addsError, PollEvery: time.Second / 2}, "STORE/before/cut/POST-orders.2", "to an outbox",
		},
		"the relay marks a row during a later request": {
			appDesign{
				style: style{Attempts: true}, Marks: true, Lease: 20 * time.Minute, PollEvery: 4800 * time.Millisecond, Books: booksBalance, Commits: afterRecord,
				OnFailure: retries, WorkTime: time.Millisecond,
			}, "STORE/before/cut", "has left out",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Flow, d.Orders = viaOutbox, 3
			if r := sweepApp(t, d, c.cell); r.Passed() || strings.Contains(r.String(), c.never) {
				t.Errorf("want a bug without %q:\n%s", c.never, r)
			}
		})
	}
}
