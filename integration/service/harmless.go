package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs lose and repeat no work, but a fault leaves them in an unusual state. They have the tables of harmless.sql.
func init() {
	designs["commits-last"] = withDatabase(commitLastFinished)
	designs["keeps-history"] = func() { handleRecords(storeWithHistory) }
	designs["versions"] = func() { handleEvents(storeWithVersion) }
	designs["api-breaker"] = withDatabase(apiWithBreaker)
}

func storeOnce(o order) error {
	return statement{"INSERT INTO bookings VALUES ($1, $2) ON CONFLICT DO NOTHING", o.ID, o.Cents}.run()
}

// commitLastFinished goes on after a failed write, and retries it when no record has come for a while.
// When nothing is unfinished, it commits the record that has finished last. After a retry, that is not the highest offset.
func commitLastFinished() {
	const backoff = 3 * time.Second
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var failed []*kgo.Record
	for {
		poll, cancel := context.WithTimeout(ctx, backoff)
		records := client.PollFetches(poll).Records()
		cancel()
		if len(records) == 0 {
			records, failed = failed, nil
		}
		for _, r := range records {
			if err := storeOnce(orderOf(r)); err != nil {
				log.Print(err)
				failed = append(failed, r)
			} else if len(failed) == 0 {
				check(client.CommitRecords(ctx, r))
			}
		}
	}
}

// storeWithHistory has one row for each order, and adds an entry to its history for each delivery.
func storeWithHistory(r *kgo.Record) error {
	const upsert = `INSERT INTO receipts VALUES ($1, $2, '["received"]') ON CONFLICT (id) DO UPDATE SET history = receipts.history || excluded.history`
	o := orderOf(r)
	return statement{upsert, o.ID, o.Cents}.run()
}

// storeWithVersion counts the changes of an order's status. An order that comes after its payment is never NEW, so it has one change fewer.
func storeWithVersion(e shopEvent) error {
	if !e.isPayment() {
		return statement{"INSERT INTO orders VALUES ($1, 'NEW', 1) ON CONFLICT DO NOTHING", e.ID}.run()
	}
	const upsert = "INSERT INTO orders VALUES ($1, 'PAID', 1) ON CONFLICT (id) DO UPDATE SET status = 'PAID', version = orders.version + 1 WHERE orders.status = 'NEW'"
	return statement{upsert, e.Order}.run()
}

// apiWithBreaker stores an order, and then logs it in the table audit, through a connection that it never opens again.
// After two failures of that log, a circuit breaker rejects each request before its work.
func apiWithBreaker() {
	const maxFailures = 2
	audit, err := database.Conn(ctx)
	check(err)
	var failures atomic.Int32
	routeOrders(http.StatusCreated, func(_ *http.Request, o newOrder) (any, error) {
		if failures.Load() >= maxFailures {
			return nil, errors.New("the circuit breaker is open")
		}
		if err := storeOnce(order{ID: o.Ref, Cents: o.Cents}); err != nil {
			return nil, err
		}
		_, err := audit.ExecContext(ctx, "INSERT INTO audit VALUES ($1)", o.Ref)
		if err != nil {
			failures.Add(1)
		}
		return o, err
	})
	serve()
}
