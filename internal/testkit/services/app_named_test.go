package services

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
)

// TestApplicationRules has an application for each rule that the simulation has shown to be needed, in the cell that needs it.
func TestApplicationRules(t *testing.T) {
	skipIfShort(t)
	const s = time.Second
	for _, c := range []struct {
		name, cell string
		design     appDesign
		want       sweep.Outcome
		says       string
	}{
		{
			"a worker exits until an idle API is up", "api:produce/after/kill",
			appDesign{Split: true, Start: 4 * s, IdleStart: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, sweep.ExactlyOnce, "",
		},
		{
			"a worker exits while an API starts again that has crashed", "api:produce/before/fatal",
			appDesign{Split: true, Start: 20 * s, Crashes: true, NeedsAPI: true, Flow: onlySends, Books: booksRows}, sweep.ExactlyOnce, "",
		},
		{
			"a slow poll writes a lease", "produce/before/kill",
			appDesign{Flow: viaOutbox, PollEvery: 4 * s, Lease: 10 * s}, sweep.ExactlyOnce, "",
		},
		{
			"the run that leaves a request out is slower than those before", "STORE/before/kill/POST-orders.1",
			appDesign{Flow: viaOutbox, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, sweep.ExactlyOnce, "",
		},
		{
			"the same with a relay that marks its rows", "STORE/before/kill/POST-orders.1",
			appDesign{Flow: viaOutbox, Marks: true, PollEvery: s / 10, ColdSend: 15 * s, Books: booksRows}, sweep.ExactlyOnce, "",
		},
		{
			"a timer commits what is fetched", "worker:STORE/before/kill",
			appDesign{Split: true, Flow: onlySends, Books: booksRows, Commits: timerFetched}, sweep.Lost, "commit the offset only after",
		},
		{
			"the handler writes after its own consumer has fetched", "produce/after/kill",
			appDesign{Flow: sendThenCommit, Books: booksBalance}, sweep.HalfDone, "to an outbox table",
		},
		{
			"a key does not cover a send before the commit", "twice",
			appDesign{Flow: sendThenCommit, Idempotency: keyWithWork}, sweep.Duplicated, "to an outbox table",
		},
		{
			"a later request that fails is not blamed for a loss", "STORE/before/kill/POST-orders.2",
			appDesign{Flow: commitThenSend, Books: booksBalance, Confirms: true, Commits: beforeWork, Login: loginInMemory}, sweep.Lost, "commit the offset only after",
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
