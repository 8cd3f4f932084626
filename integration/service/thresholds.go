package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are right, and one more valid record changes what they do with later ones. They have the tables of thresholds.sql.
func init() {
	designs["stock"] = func() { handleValid(reserve) }
	designs["meter"] = func() { handleValid(storeReading) }
	designs["freezes"] = func() { handleValid(bookUnlessFrozen) }
	designs["sequence"] = func() { handleValid(bookInSequence) }
	designs["seats"] = func() { handleValid(issueTickets) }
	designs["notes"] = func() { handleValid(storeNote) }
	designs["prices"] = func() { handleValid(storePrice) }
}

var errIncomplete = errors.New("a field is missing")

// handleValid skips a record that can never be stored, and exits after any other error.
func handleValid[T any](handle func(T) error) {
	handleRecords(func(r *kgo.Record) error {
		var value T
		if err := json.Unmarshal(r.Value, &value); err != nil {
			log.Print(err)
			return nil
		}
		err := handle(value)
		if errors.Is(err, errIncomplete) || isDataException(err) {
			log.Print(err)
			return nil
		}
		return err
	})
}

// isDataException reports whether the database has rejected a value, such as a text with a zero byte.
func isDataException(err error) bool {
	if rejected, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return string(rejected.SQLState[:2]) == "22"
	}
	var rejected *pgconn.PgError
	return errors.As(err, &rejected) && strings.HasPrefix(rejected.Code, "22")
}

type reservation struct{ ID, Item string }

// reserve takes one item from the stock for each order. An order gets no row if no item is left.
func reserve(r reservation) error {
	if r.ID == "" || r.Item == "" {
		return errIncomplete
	}
	err := inTransaction(database, func(tx *sql.Tx) error {
		err := statement{"UPDATE stock SET remaining = remaining - 1 WHERE item = $1 AND remaining > 0", r.Item}.change(tx, sql.ErrNoRows)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		return statement{"INSERT INTO reservations VALUES ($1, $2)", r.ID, r.Item}.runIn(tx)
	})
	if isDuplicateKey(err) {
		return nil
	}
	return err
}

// A reading keeps its numbers as text, so that the decoder does not reject a huge one.
type reading struct {
	Meter      string
	Seq, Watts json.Number
}

// storeReading ignores a reading unless its sequence number is the highest so far.
func storeReading(r reading) error {
	if r.Meter == "" || r.Seq == "" || r.Watts == "" {
		return errIncomplete
	}
	return inTransaction(database, func(tx *sql.Tx) error {
		err := statement{"UPDATE meters SET seq = $2 WHERE meter = $1 AND seq < $2", r.Meter, r.Seq.String()}.change(tx, sql.ErrNoRows)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		return statement{"INSERT INTO readings VALUES ($1, $2, $3)", r.Meter, r.Seq.String(), r.Watts.String()}.runIn(tx)
	})
}

type booking struct {
	ID, Customer      string
	Cents, Seq, Seats int64
}

// storeBooking stores a booking, or a dead letter if the database rejects it.
func storeBooking(tx *sql.Tx, b booking) error {
	if err := (statement{"SAVEPOINT booking"}).runIn(tx); err != nil {
		return err
	}
	err := statement{"INSERT INTO bookings VALUES ($1, $2, $3) ON CONFLICT DO NOTHING", b.ID, b.Customer, b.Cents}.runIn(tx)
	if !isDataException(err) {
		return err
	}
	if err := (statement{"ROLLBACK TO booking"}).runIn(tx); err != nil {
		return err
	}
	return statement{"INSERT INTO dead_letters VALUES ($1)", []byte(b.ID)}.runIn(tx)
}

// bookUnlessFrozen freezes an account at a huge amount, and books nothing for it from then on.
func bookUnlessFrozen(b booking) error {
	if b.ID == "" {
		return errIncomplete
	}
	if b.Cents > 1_000_000 {
		return statement{"INSERT INTO frozen VALUES ($1) ON CONFLICT DO NOTHING", b.Customer}.run()
	}
	return inTransaction(database, func(tx *sql.Tx) error {
		var isFrozen bool
		err := statement{"SELECT EXISTS (SELECT FROM frozen WHERE customer = $1)", b.Customer}.scan(tx, &isFrozen)
		if err != nil || isFrozen {
			return err
		}
		return storeBooking(tx, b)
	})
}

// bookInSequence drops a booking unless its sequence number is the highest so far. A dead letter uses its number up, too.
func bookInSequence(b booking) error {
	if b.ID == "" {
		return errIncomplete
	}
	return inTransaction(database, func(tx *sql.Tx) error {
		err := statement{"UPDATE meters SET seq = $1 WHERE seq < $1", b.Seq}.change(tx, sql.ErrNoRows)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		return storeBooking(tx, b)
	})
}

// issueTickets builds a row for each seat.
func issueTickets(b booking) error {
	if b.ID == "" {
		return errIncomplete
	}
	if b.Seats > 10_000_000 {
		return errors.New("out of memory") // in place of filling it
	}
	var rows []statement
	for seat := range b.Seats {
		rows = append(rows, statement{"INSERT INTO tickets VALUES ($1, $2) ON CONFLICT DO NOTHING", b.ID, seat})
	}
	return transact(rows...)
}

// storePrice keeps the last price of each item. It stores no text, so the database accepts any copy of a record.
func storePrice(p struct{ Item, Cents int64 }) error {
	if p.Item == 0 {
		return errIncomplete
	}
	return statement{"INSERT INTO prices VALUES ($1, $2) ON CONFLICT (item) DO UPDATE SET cents = excluded.cents", p.Item, p.Cents}.run()
}

// storeNote removes zero bytes, so the copy of a record overwrites its row.
func storeNote(n struct {
	Item int64
	Note string
}) error {
	if n.Item == 0 {
		return errIncomplete
	}
	return statement{"INSERT INTO notes VALUES ($1, $2) ON CONFLICT (item) DO UPDATE SET note = excluded.note", n.Item, strings.ReplaceAll(n.Note, "\x00", "")}.run()
}
