package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are like those of api.go, and their bugs show only if two requests overlap. They also have the tables of api_overlap.sql.
//
//	api-relays    is api; with the bug reads-by-id, its relay remembers the last id
//	api-confirms  is api with a consumer that confirms each order which it finds; see the bug sends-first of save
//	api-locks     takes each order from a stock, under a row lock; the bugs overwrites and checks-then-takes have none
//	api-atomic    does that in one statement
//	api-versions  does it if the row has not changed since it was read, and otherwise responds with 409
//	api-seats     gives each order a seat that no other has, with a unique key; the bug checks-then-books has only a SELECT
//	api-salts     takes an item in one statement, and then salt as api-locks does
func init() {
	for name, run := range map[string]func(){
		"api-relays": func() {
			if bug == "reads-by-id" {
				go poll(sendAboveLastID)
			} else {
				go relayEvents()
			}
			api()
		},
		"api-confirms": func() { go relayEvents(); go confirmOrders(); api() },
		"api-locks":    func() { apiStock(takeLocked) },
		"api-atomic":   func() { apiStock(takeAtOnce) },
		"api-versions": func() { apiStock(takeIfUnchanged) },
		"api-seats":    func() { apiStock(bookSeat) },
		"api-salts":    func() { apiStock(takeWithSalt) },
	} {
		designs[name] = withDatabase(run)
	}
}

func sendAboveLastID() error {
	events, err := collect(statement{"SELECT id, topic, key, value FROM outbox WHERE id > (SELECT id FROM relay_position) ORDER BY id"}, (*event).columns)
	for _, e := range events {
		if err == nil {
			err = send(e)
		}
		if err == nil {
			err = statement{"UPDATE relay_position SET id = $1", e.ID}.run()
		}
	}
	return err
}

func confirmOrders() {
	client := newClient(append(consumerOptions(), kgo.DisableAutoCommit()))
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if json.Valid(r.Value) {
				check(statement{"SELECT pg_sleep(0.2)"}.run()) // other work, so that the order is there if its commit is not slow
				check(statement{"UPDATE orders SET status = 'confirmed' WHERE ref = $1", orderOf(r).ID}.run())
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

var errConflict = errors.New("sold out, or changed by another request")

// apiStock takes the item of an order from its URL.
func apiStock(take func(tx *sql.Tx, item string) error) {
	go relayEvents()
	routeOrders(http.StatusCreated, func(r *http.Request, o newOrder) (any, error) {
		return "ordered", save(func(tx *sql.Tx) (event, error) {
			if err := take(tx, r.FormValue("item")); err != nil {
				return event{}, err
			}
			return insertOrder(o, new(int64))(tx)
		})
	})
	serve()
}

func takeLocked(tx *sql.Tx, item string) error {
	query := "SELECT units FROM stock WHERE item = $1"
	if bug == "" {
		query += " FOR UPDATE"
	}
	var units int
	err := statement{query, item}.scan(tx, &units)
	switch {
	case err != nil:
		return err
	case units == 0:
		return errConflict
	case bug == "checks-then-takes":
		return statement{"UPDATE stock SET units = units - 1 WHERE item = $1", item}.change(tx, errConflict)
	}
	return statement{"UPDATE stock SET units = $2 WHERE item = $1", item, units - 1}.runIn(tx)
}

func takeAtOnce(tx *sql.Tx, item string) error {
	return statement{"UPDATE stock SET units = units - 1 WHERE item = $1 AND units > 0", item}.change(tx, errConflict)
}

func takeIfUnchanged(tx *sql.Tx, item string) error {
	var units, version int
	err := statement{"SELECT units, version FROM stock WHERE item = $1", item}.scan(tx, &units, &version)
	if err != nil {
		return err
	}
	if units == 0 {
		return errConflict
	}
	return statement{"UPDATE stock SET units = $2, version = version + 1 WHERE item = $1 AND version = $3", item, units - 1, version}.change(tx, errConflict)
}

func bookSeat(tx *sql.Tx, seat string) error {
	if bug == "" {
		return statement{"INSERT INTO seats (name, unique_name) VALUES ($1, $1) ON CONFLICT DO NOTHING", seat}.change(tx, errConflict)
	}
	var isTaken bool
	err := statement{"SELECT EXISTS (SELECT 1 FROM seats WHERE name = $1)", seat}.scan(tx, &isTaken)
	switch {
	case err != nil:
		return err
	case isTaken:
		return errConflict
	}
	return statement{"INSERT INTO seats (name) VALUES ($1)", seat}.change(tx, errConflict)
}

// takeWithSalt changes the row of its item first, and then the row that all requests share.
func takeWithSalt(tx *sql.Tx, item string) error {
	if err := takeAtOnce(tx, item); err != nil {
		return err
	}
	return takeLocked(tx, "salt")
}
