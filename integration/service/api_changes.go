package main

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A change writes rows, and returns the event that announces them.
type change func(pgx.Tx) (event, error)

func insertOrder(o newOrder, id *int64) change {
	return func(tx pgx.Tx) (event, error) {
		return eventFor("orders", o), tx.QueryRow(ctx, "INSERT INTO orders (ref, cents) VALUES ($1, $2) RETURNING id", o.Ref, o.Cents).Scan(id)
	}
}

func payOrder(id string) change {
	return func(tx pgx.Tx) (event, error) {
		var o newOrder
		err := tx.QueryRow(ctx, "UPDATE orders SET paid = true WHERE id::text = $1 RETURNING ref, cents", id).Scan(&o.Ref, &o.Cents)
		return eventFor("payments", o), err
	}
}

func cancelOrder(id string) change {
	return func(tx pgx.Tx) (event, error) {
		var o newOrder
		err := tx.QueryRow(ctx, "UPDATE orders SET status = 'cancelled' WHERE id::text = $1 RETURNING ref, cents", id).Scan(&o.Ref, &o.Cents)
		return eventFor("cancellations", o), err
	}
}

func sendsAfterCommit() bool {
	return bug == "commits-first" || bug == "buffers" || bug == "ignores-error"
}

// save commits a change together with its event in the outbox. Its bugs send the event before or after the commit.
func save(c change) error {
	var e event
	err := pgx.BeginFunc(ctx, database, func(tx pgx.Tx) (err error) {
		e, err = c(tx)
		if err != nil || sendsAfterCommit() {
			return err
		}
		if bug == "sends-first" {
			return send(e)
		}
		_, err = tx.Exec(ctx, "INSERT INTO outbox (topic, key, value) VALUES ($1, $2, $3)", e.Topic, e.Key, e.Value)
		return err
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
		err = keyInserted(database.QueryRow(ctx, insertKeySQL, key))
		if err == nil {
			err = save(c)
		}
	case bug == "key-after":
		err = checkKey(key)
		if err == nil {
			err = save(c)
		}
		if err == nil {
			err = statement{insertKeySQL, key}.run()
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

const insertKeySQL = "INSERT INTO idempotency_keys VALUES ($1) ON CONFLICT DO NOTHING RETURNING key"

func withKey(key string, c change) change {
	return func(tx pgx.Tx) (event, error) {
		err := keyInserted(tx.QueryRow(ctx, insertKeySQL, key))
		reliesOnCheck := bug == "checks-first" && errors.Is(err, errRepeated)
		if err != nil && !reliesOnCheck {
			return event{}, err
		}
		return c(tx)
	}
}

// keyInserted reads the result of insertKeySQL.
func keyInserted(result pgx.Row) error {
	err := result.Scan(new(string))
	if errors.Is(err, pgx.ErrNoRows) {
		return errRepeated
	}
	return err
}

func checkKey(key string) error {
	var found bool
	err := database.QueryRow(ctx, "SELECT EXISTS (SELECT FROM idempotency_keys WHERE key = $1)", key).Scan(&found)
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
		for r := range client.PollFetches(ctx).RecordsAll() {
			if json.Valid(r.Value) || bug == "stops-at-bad-event" {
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
