package services

import (
	"fmt"
	"slices"
)

func refOf(n int) string { return fmt.Sprintf("o-%02d", n) }

// A trail is what a run has of one order.
type trail struct {
	rows, bookings int
	events         []string // their different ids, and the copies that their readers need not expect
	isQueued       bool     // in the outbox
	isUnread       bool     // the group has not committed an event
	isGivenUp      bool     // the worker has stored its failure, or it is a dead letter
}

func (w *appWorld) trailOf(ref string) trail {
	db, next := w.db, w.nextStart(ordersTopic, 0)
	t := trail{rows: len(db.where("orders", "ref", ref)), bookings: db.booked[ref], isGivenUp: db.gaveUp[ref]}
	t.isQueued = slices.ContainsFunc(db.where("outbox", "sent_at", ""), func(r row) bool { return w.eventOf(r["payload"]).Ref == ref && !w.app.isPassed(db, r) })
	for _, r := range w.read(ordersTopic, 0) {
		e := w.eventOf(string(r.Value))
		if e.Ref == ref && (w.app.hasAvoidableRepeats() || !slices.Contains(t.events, e.ID)) {
			t.events = append(t.events, e.ID)
		}
		t.isUnread = t.isUnread || e.Ref == ref && r.Offset >= next
	}
	for _, r := range w.read(deadTopic, 0) {
		t.isGivenUp = t.isGivenUp || w.eventOf(string(r.Value)).Ref == ref
	}
	return t
}

// auditOrders goes by the responses that the API has written, the steps of the database, and the log.
func (w *appWorld) auditOrders() *ledger {
	l, d := &ledger{}, w.app
	orders, events, books := w.word("orders"), w.topic(ordersTopic), w.word("bookings")
	if d.Books == booksBalance {
		books = w.word("balances")
	}
	for n := 1; n <= d.Orders; n++ {
		ref := refOf(n)
		t := w.trailOf(ref)
		hasRow := t.rows > 0 || d.Flow == onlySends || d.Flow == queueInMemory
		isSent, isBooked := hasRow && len(t.events) > 0, d.Books == "" || t.bookings > 0 || t.isGivenUp
		booksAgain := t.bookings == 1 && !d.Idempotent && (t.isQueued || w.worker.retrying == ref)
		damageMissing := func() {
			l.damage(orders, !hasRow)
			l.damage(events, len(t.events) == 0)
			l.damage(books, !isBooked)
		}
		switch {
		case max(t.rows, t.bookings, len(t.events)) > 1 || booksAgain:
			l.Doubled = append(l.Doubled, ref)
			l.damage(orders, t.rows > 1)
			l.damage(events, len(t.events) > 1)
			l.damage(books, t.bookings > 1)
		case isSent && isBooked:
		case t.isQueued || isSent && t.isUnread:
			l.Pending = append(l.Pending, ref)
		case w.acknowledged[ref]:
			l.Lost = append(l.Lost, ref)
			damageMissing()
		case t.rows+len(t.events) > 0:
			l.Half = append(l.Half, ref)
			damageMissing()
		}
		if w.acknowledged["pay "+ref] && w.db.find("orders", "ref", ref)["paid"] != "true" && t.rows == 1 {
			l.Lost = append(l.Lost, "pay "+ref)
			l.damage(orders, true)
		}
	}
	w.auditOverlaps(l)
	return l
}
