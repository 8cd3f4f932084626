package main

import (
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

// These designs get their orders as HTTP requests on 127.0.0.1:$PORT, such as those of ../testdata. They use the database of
// DATABASE_URL with the tables of api.sql, and write the topics orders, payments and cancellations. Each is right without a bug.
//
//	api          writes a row and an event, with a relay in the same process; see save and saveOnce for the bugs
//	api-forward  only sends an event, and has no database; see send
//	api-accept   responds with 202 and does the work later; see apiAccept
//	api-timer    is api, and also takes an order of its own each 400 ms
//	api-alone    is api without the relay, for three processes with the next two
//	api-relay    sends the events of the outbox; see sendOutbox
//	api-worker   writes a row of the ledger for each event of orders; see book
func init() {
	designs["api-forward"] = apiForward
	for name, run := range map[string]func(){
		"api":        func() { go relayEvents(); api() },
		"api-timer":  func() { go relayEvents(); go orderOnTimer(); api() },
		"api-accept": apiAccept,
		"api-alone":  api,
		"api-relay":  relayEvents,
		"api-worker": apiWorker,
	} {
		designs[name] = withDatabase(run)
	}
}

func withDatabase(run func()) func() {
	return func() {
		database = open("DATABASE_URL")
		check(database.Ping())
		run()
	}
}

// A newOrder is the body of POST /orders.
type newOrder struct {
	Ref   string `json:"ref"`
	Cents int    `json:"cents"`
}

// tokenPrefix begins each token. No process stores tokens, so they are valid after a restart.
const tokenPrefix = "s3cret-"

var (
	errInvalid = errors.New("invalid request")
	errNoToken = errors.New("log in first")
)

func api() {
	route("POST /login", http.StatusOK, func(*http.Request) (any, error) {
		return map[string]string{"token": tokenPrefix + rand.Text()}, nil
	})
	routeOrders(http.StatusCreated, func(r *http.Request, o newOrder) (any, error) {
		var id int64 // stays 0 for a repeated key
		err := saveOnce(r.Header.Get("Idempotency-Key"), insertOrder(o, &id))
		return map[string]int64{"id": id}, err
	})
	route("POST /orders/{id}/pay", http.StatusOK, func(r *http.Request) (any, error) {
		if !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer "+tokenPrefix) {
			return nil, errNoToken
		}
		return "paid", saveOnce(r.Header.Get("Idempotency-Key"), payOrder(r.PathValue("id")))
	})
	route("POST /orders/{id}/cancel", http.StatusOK, func(r *http.Request) (any, error) {
		return "cancelled", save(cancelOrder(r.PathValue("id")))
	})
	serve()
}

func apiForward() {
	routeOrders(http.StatusAccepted, func(_ *http.Request, o newOrder) (any, error) {
		return "accepted", send(eventFor("orders", o))
	})
	serve()
}

// apiAccept has its queue in the table jobs, or with the bug in-memory in a channel.
func apiAccept() {
	queue := make(chan newOrder, 100)
	go func() {
		for o := range queue {
			check(save(insertOrder(o, new(int64))))
		}
	}()
	go poll(runJob)
	go relayEvents()
	routeOrders(http.StatusAccepted, func(_ *http.Request, o newOrder) (any, error) {
		if bug == "in-memory" {
			queue <- o
			return "accepted", nil
		}
		return "accepted", statement{"INSERT INTO jobs (ref, cents) VALUES ($1, $2)", o.Ref, o.Cents}.run()
	})
	serve()
}

func orderOnTimer() {
	for range time.Tick(400 * time.Millisecond) {
		if err := save(insertOrder(newOrder{Ref: rand.Text(), Cents: 1}, new(int64))); err != nil {
			log.Print(err)
		}
	}
}

// runJob deletes the oldest job in the transaction that does its work.
func runJob() error {
	var id int64
	var o newOrder
	err := statement{"SELECT id, ref, cents FROM jobs ORDER BY id LIMIT 1"}.scan(database, &id, &o.Ref, &o.Cents)
	if err == nil {
		err = save(func(tx *sql.Tx) (event, error) {
			err := statement{"DELETE FROM jobs WHERE id = $1", id}.change(tx, sql.ErrNoRows)
			if err != nil {
				return event{}, err
			}
			return insertOrder(o, new(int64))(tx)
		})
	}
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	return err
}

// poll calls work for ever, also after an error.
func poll(work func() error) {
	for range time.Tick(100 * time.Millisecond) {
		if err := work(); err != nil {
			log.Print(err)
		}
	}
}

func serve() { check(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil)) }

func routeOrders(status int, handle func(*http.Request, newOrder) (any, error)) {
	route("POST /orders", status, func(r *http.Request) (any, error) {
		var o newOrder
		if json.NewDecoder(r.Body).Decode(&o) != nil || o.Ref == "" {
			return nil, errInvalid
		}
		return handle(r, o)
	})
}

// route responds with the status and the result as JSON, unless handle fails.
func route(pattern string, status int, handle func(*http.Request) (any, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		result, err := handle(r)
		if err != nil {
			log.Print(err)
			http.Error(w, err.Error(), statusOf(err))
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(result) // the caller may be gone
	})
}

func statusOf(err error) int {
	switch {
	case errors.Is(err, errInvalid):
		return http.StatusBadRequest
	case errors.Is(err, errNoToken):
		return http.StatusUnauthorized
	case errors.Is(err, errConflict):
		return http.StatusConflict
	case errors.Is(err, sql.ErrNoRows):
		return http.StatusNotFound
	}
	return http.StatusServiceUnavailable
}
