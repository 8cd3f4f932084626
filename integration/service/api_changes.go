package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A change writes rows, and returns the event that announces them.
type change func(*sql.Tx) (event, error)

func insertOrder(o newOrder, id *int64) change {
	return func(tx *sql.Tx) (event, error) {
		return eventFor("orders", o), insert(tx, statement{"INSERT INTO orders (ref, cents) VALUES ($1, $2)", o.Ref, o.Cents}, id)
	}
}

func payOrder(id string) change { return updateOrder(id, "paid = true", "payments") }

func cancelOrder(id string) change { return updateOrder(id, "status = 'cancelled'", "cancellations") }

func updateOrder(id, assignment, topic string) change {
	return func(tx *sql.Tx) (event, error) {
		update := "UPDATE orders SET " + assignment + " WHERE id::text = $1"
		query := update + " RETURNING ref, cents"
		if isMySQL {
			query = "SELECT ref, cents FROM orders WHERE id = $1"
			if err := (statement{update, id}).runIn(tx); err != nil {
				return event{}, err
			}
		}
		var o newOrder
		err := statement{query, id}.scan(tx, &o.Ref, &o.Cents)
		return eventFor(topic, o), err
	}
}

func sendsAfterCommit() bool {
	return bug == "commits-first" || bug == "buffers" || bug == "ignores-error"
}

// save commits a change together with its event in the outbox. Its bugs send the event before or after the commit.
func save(c change) error {
	var e event
	err := inTransaction(database, func(tx *sql.Tx) (err error) {
		e, err = c(tx)
		if err != nil || sendsAfterCommit() {
			return err
		}
		if bug == "sends-first" {
			return send(e)
		}
		return statement{"INSERT INTO outbox (topic, key, value) VALUES ($1, $2, $3)", e.Topic, e.Key, e.Value}.runIn(tx)
	})
	if err != nil || !sendsAfterCommit() {
		return err
	}
	return send(e)
}

var errRepeated = errors.New("the key was seen before")

// saveOnce saves a change once for each idempotency key. It inserts the key first and in the same transaction, so an equal request waits for the outcome.
func saveOnce(key string, c change) (err error) {
	switch {
	case key == "":
		return save(c)
	case bug == "key-before":
		err = insertKey(database, key)
		if err == nil {
			err = save(c)
		}
	case bug == "key-after":
		err = checkKey(key)
		if err == nil {
			err = save(c)
		}
		if err == nil {
			err = insertKey(database, key)
		}
	case bug == "checks-first":
		err = checkKey(key)
		if err == nil {
			err = save(withKey(key, c))
		}
	default:
		err = save(withKey(key, c))
	}
	if errors.Is(err, errRepeated) {
		return nil
	}
	return err
}

// insertKey returns errRepeated if the key is there already.
func insertKey(in session, key string) error {
	return statement{"INSERT INTO idempotency_keys VALUES ($1) ON CONFLICT DO NOTHING", key}.change(in, errRepeated)
}

func withKey(key string, c change) change {
	return func(tx *sql.Tx) (event, error) {
		err := insertKey(tx, key)
		reliesOnCheck := bug == "checks-first" && errors.Is(err, errRepeated)
		if err != nil && !reliesOnCheck {
			return event{}, err
		}
		return c(tx)
	}
}

func checkKey(key string) error {
	var found bool
	err := statement{"SELECT EXISTS (SELECT 1 FROM idempotency_keys WHERE key = $1)", key}.scan(database, &found)
	if found {
		return errRepeated
	}
	return err
}

// apiWorker books each order. With the bug no-group it has no offsets, and begins at the end of the topic.
func apiWorker() {
	options := append(consumerOptions(), kgo.DisableAutoCommit())
	if bug == "no-group" {
		options = append(producerOptions(), kgo.ConsumeTopics(name("orders")), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	}
	client := newClient(options)
	for {
		isDropped := false
		for r := range client.PollFetches(ctx).RecordsAll() {
			isDropped = isDropped || bug == "drops-batch" && !json.Valid(r.Value)
			if json.Valid(r.Value) && !isDropped || bug == "stops-at-bad-event" {
				check(book(orderOf(r)))
			}
			if bug != "no-group" {
				check(client.CommitRecords(ctx, r))
			}
		}
	}
}

// book writes a row of the ledger, once for each order unless it has a bug.
func book(o order) error {
	switch bug {
	case "gives-up":
		return bookPatiently(o)
	case "books-again":
		return addRow(o).run()
	case "checks-then-books":
		return unless("ledger", o, addRow(o).run)
	case "retries-from-memory":
		if err := once(o, addRow(o)); err != nil {
			time.AfterFunc(time.Minute, func() { check(book(o)) })
		}
		return nil
	case "marks-first":
		return unless("inbox", o, func() error { return oneByOne(markSeen(o), addRow(o)) })
	case "books-in-parts":
		return unless("ledger", o, func() error {
			return oneByOne(addRow(o), statement{"INSERT INTO ledger (cents, order_id) VALUES ($1, $2)", -o.Cents, o.ID})
		})
	}
	return once(o, addRow(o))
}

// oneByOne runs two statements without a transaction.
func oneByOne(first, second statement) error {
	if err := first.run(); err != nil {
		return err
	}
	return second.run()
}
