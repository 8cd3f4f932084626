package services

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// An appStock is how an order lowers the stock after it has read it. Without it, the order's transaction does both.
type appStock string

const (
	overwritesStock appStock = "overwrites"
	comparesStock   appStock = "compares" // and responds with 409 if it has changed
	copiesStock     appStock = "copies"   // the transaction lowers it, but the order keeps the value that was read
)

var errConflict = errors.New("the stock has changed")

// readStock returns the units that a design reads before its transaction.
func (s *shop) readStock() (units string, err error) {
	if s.ReadsStock != "" {
		err = s.transact("GET /select/stock", func(db *appDatabase) { units = db.find("stock", "sku", "tea")["units"] })
	}
	return units, err
}

// storeWithStock calls store in a transaction that has read some units before.
func (s *shop) storeWithStock(db *appDatabase, e event, units string, store func()) error {
	stock := db.find("stock", "sku", "tea")
	switch {
	case s.ReadsStock == comparesStock && stock["units"] != units:
		return errConflict
	case s.ReadsStock == overwritesStock:
		stock["units"] = units
	}
	store()
	if s.ReadsStock == copiesStock {
		db.find("orders", "id", e.ID)["units"] = units
	}
	return nil
}

// isPassed reports whether a relay will never take a row of the outbox, because it reads above its last id or keeps its claims.
func (d *appDesign) isPassed(db *appDatabase, r row) bool {
	id, _ := strconv.Atoi(r["id"])
	return d.KeepsClaims && r["locked_until"] != "" || d.AboveLastID && slices.ContainsFunc(db.tables["outbox"], func(other row) bool {
		sent, _ := strconv.Atoi(other["id"])
		return other["sent_at"] != "" && sent > id
	})
}

// auditOverlaps adds what only two requests at once can damage.
func (w *appWorld) auditOverlaps(l *ledger) {
	d, orders := w.app, w.db.tables["orders"]
	if d.ReadsStock != "" && w.db.find("stock", "sku", "tea")["units"] != strconv.Itoa(100-len(orders)) {
		l.Lost = append(l.Lost, "an update of the stock")
		l.damage(w.word("stock"), true)
	}
	for _, r := range orders {
		if d.Flow == sendThenCommit && d.Confirms && w.db.booked[r["ref"]] > 0 && r["status"] == w.word(statusNew) {
			l.Lost = append(l.Lost, "the confirmation of "+r["ref"])
			l.damage(w.word("orders"), true)
		}
	}
}

// TestTwoRequestsAtOnce plays each design in several styles, and with the choices that must not matter.
func TestTwoRequestsAtOnce(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design appDesign
		fault  string
		want   cell.Outcome
		says   check
	}{
		"a relay reads above its last id":  {appDesign{Flow: viaOutbox, Marks: true, AboveLastID: true}, trial.SlowCommit, cell.Lost, finds(cause.RelayPasses)},
		"a relay reads the unmarked rows":  {appDesign{Flow: viaOutbox, Marks: true}, trial.SlowCommit, cell.ExactlyOnce, nil},
		"an event comes before its row":    {appDesign{Flow: sendThenCommit, Confirms: true, WorkTime: time.Second / 10}, trial.SlowCommit, cell.WrongValue, both(finds(cause.WritesApart), says(inAdvice, "before its row is committed"))},
		"an event comes after its row":     {appDesign{Flow: viaOutbox, Confirms: true}, trial.SlowCommit, cell.ExactlyOnce, nil},
		"an order overwrites the stock":    {appDesign{Flow: viaOutbox, Stock: true, ReadsStock: overwritesStock}, trial.LostUpdate, cell.WrongValue, both(finds(cause.LosesUpdate), mentions("FOR UPDATE"))},
		"an order lowers it atomically":    {appDesign{Flow: viaOutbox, Stock: true}, trial.LostUpdate, cell.ExactlyOnce, nil},
		"an order gets 409 after a change": {appDesign{Flow: viaOutbox, Stock: true, ReadsStock: comparesStock}, trial.LostUpdate, cell.ExactlyOnce, nil},
		"each order has the same old copy": {appDesign{Flow: viaOutbox, Stock: true, ReadsStock: copiesStock}, trial.LostUpdate, cell.Undecided, says(inText, "no order fits all")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(4) {
				d := c.design
				d.style, d.Split, d.Times, d.Pays, d.Orders = styleOf(seed), seed%2 == 0, seed < 2, seed == 3, 2+int(seed)
				d.Books, d.Idempotent, d.Commits, d.OnFailure = booksRows, true, afterRecord, retries
				d.PollEvery = time.Second/10 + time.Duration(seed)*time.Second
				r := sweepApp(t, &d, "request/before/"+c.fault+"/POST-orders")
				if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks != r.ledgers[0].isBroken() {
					t.Errorf("want %s:\n%s", c.want, r)
				}
				t.Run(fmt.Sprint(seed), func(t *testing.T) { r.want(t, c.says) })
			}
		})
	}
}
