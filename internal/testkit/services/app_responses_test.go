package services

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestErrorsInsideStatus200 has applications that report a failure in the body.
func TestErrorsInsideStatus200(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const cut, fatal = "STORE/before/cut/POST-orders.post-create-*", "produce/before/fatal"
	for _, c := range []struct {
		name, cell string
		design     appDesign
		want       cell.Outcome
		says       check
	}{
		{"an error in place of the id", cut, appDesign{ErrorsIn200: addsError, Flow: viaOutbox, Stock: true}, cell.ExactlyOnce, nil},
		{"a flag is false", fatal, appDesign{ErrorsIn200: clearsOK, Flow: onlySends, Books: booksBalance}, cell.ExactlyOnce, nil},
		{"names that mean nothing", cut, appDesign{style: style{Names: 7, Nonsense: true}, ErrorsIn200: clearsOK, Flow: viaOutbox}, cell.ExactlyOnce, nil},
		{"a later request needs the id", cut, appDesign{ErrorsIn200: addsError, Flow: viaOutbox, Pays: true, Login: loginInTable}, cell.ExactlyOnce, nil},
		{"the error leaves a row behind", fatal, appDesign{ErrorsIn200: clearsOK, Flow: commitThenSend}, cell.HalfDone, says(inText, "got 200 without a confirmation")},
		{"the usual response hides the error", fatal, appDesign{ErrorsIn200: clearsOK, Flow: onlySends, IgnoresError: true}, cell.Lost, says(inText, "it got 200, and nothing says that a confirmation is missing")},
		{"a replay hides the loss", "STORE/after/kill/POST-orders.*-keys", appDesign{ErrorsIn200: clearsOK, Flow: viaOutbox, Idempotency: keyBefore}, cell.Lost, both(finds(cause.WeakKey), says(inText, "after a retry"))},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := &c.design
			d.Orders, d.Idempotent, d.Commits, d.OnFailure, d.WorkTime, d.PollEvery = 3, true, afterRecord, retries, 10*time.Millisecond, time.Second
			r := sweepApp(t, d, c.cell)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks != r.ledgers[0].isBroken() {
				t.Errorf("want %s:\n%s", c.want, r)
			}
			r.want(t, c.says)
		})
	}
}

// TestLoginNeedsNoEffect has a login that stores its session in memory.
func TestLoginNeedsNoEffect(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	d := &appDesign{Flow: onlySends, Login: loginInMemory, Orders: 2}
	o := d.options(t, "produce/after/disconnect")
	o.Forbid = []string{"no-effect"}
	if r := sweepModel(t, d, o); !r.Passed() {
		t.Errorf("with a login:\n%s", r)
	}
	file := d.requests() + "###\nPUT http://127.0.0.1:{port:web}/login\n"
	if err := os.WriteFile(o.Requests, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := sweepModel(t, d, o); r.Passed() || !strings.Contains(strings.Join(inNote(note.NoEffect)(r), "\n"), "PUT /login") {
		t.Errorf("with a request whose token nothing uses:\n%s", r)
	}
}
