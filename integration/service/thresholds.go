package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are right, and one more valid record changes what they do with later ones. They have the tables of thresholds.sql.
func init() {
	designs["stock"] = func() { handleValid(reserve) }
	designs["meter"] = func() { handleValid(storeReading) }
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

// isDataException reports whether PostgreSQL has rejected a value, such as a text with a zero byte.
func isDataException(err error) bool {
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
