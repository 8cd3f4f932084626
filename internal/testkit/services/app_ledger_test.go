package services

import (
	"fmt"
	"slices"
)

// An appLedger is the truth about a run of an application. It comes from the responses that the API has written, the database and the log, and
// from no code of the sweep.
type appLedger struct {
	Lost    []string // the caller was told that it is done; an effect is missing, and no further start would write it
	Half    []string // the same for an order that has some effects, and whose caller was not told so
	Doubled []string // also if the application was about to book it again
	Pending []string // a further start would complete it
}

func (l *appLedger) isBroken() bool { return len(l.Lost)+len(l.Half)+len(l.Doubled) > 0 }

func refOf(n int) string { return fmt.Sprintf("o-%02d", n) }

// A trail is what a run has of one order.
type trail struct {
	rows, bookings int
	events         []string // their different ids
	isQueued       bool     // in the outbox
	isUnread       bool     // the group has not committed an event
	isGivenUp      bool     // it has the status FAILED, or is a dead letter
}

func (w *appWorld) trailOf(ref string) trail {
	db, next := w.db, w.nextStart(0)
	isFailed := func(r row) bool { return r["status"] == "FAILED" }
	t := trail{rows: len(db.where("orders", "ref", ref)), bookings: db.booked[ref]}
	t.isQueued = slices.ContainsFunc(db.where("outbox", "sent_at", ""), func(r row) bool { return eventOf(r["payload"]).Ref == ref })
	t.isGivenUp = slices.ContainsFunc(slices.Concat(db.where("orders", "ref", ref), db.where("bookings", "ref", ref)), isFailed)
	for _, r := range w.read(ordersTopic, 0) {
		e := eventOf(string(r.Value))
		if e.Ref == ref && !slices.Contains(t.events, e.ID) {
			t.events = append(t.events, e.ID)
		}
		t.isUnread = t.isUnread || e.Ref == ref && r.Offset >= next
	}
	for _, r := range w.read(deadTopic, 0) {
		t.isGivenUp = t.isGivenUp || eventOf(string(r.Value)).Ref == ref
	}
	return t
}

func (w *appWorld) auditOrders() (l appLedger) {
	d := w.app
	for n := 1; n <= d.Orders; n++ {
		ref := refOf(n)
		t := w.trailOf(ref)
		hasRow := t.rows > 0 || d.Flow == onlySends || d.Flow == queueInMemory
		isSent, isBooked := hasRow && len(t.events) > 0, d.Books == "" || t.bookings > 0 || t.isGivenUp
		booksAgain := t.bookings == 1 && !d.Idempotent && (t.isQueued || w.worker.retrying == ref)
		switch {
		case max(t.rows, t.bookings, len(t.events)) > 1 || booksAgain:
			l.Doubled = append(l.Doubled, ref)
		case isSent && isBooked:
		case t.isQueued || isSent && t.isUnread:
			l.Pending = append(l.Pending, ref)
		case w.acknowledged[ref]:
			l.Lost = append(l.Lost, ref)
		case t.rows+len(t.events) > 0:
			l.Half = append(l.Half, ref)
		}
		if w.acknowledged["pay "+ref] && w.db.find("orders", "ref", ref)["paid"] != "true" && t.rows == 1 {
			l.Lost = append(l.Lost, "pay "+ref)
		}
	}
	return l
}
