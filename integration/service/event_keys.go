package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The design order-events sends an event for an order and one for its cancellation. The design order-rows keeps the open orders in the table latest.
//
// Both events have the order as their key. With the bug own-keys each has another, and with random-keys a new one in each run.
func init() { designs["order-events"], designs["order-rows"] = orderEvents, orderRows }

func orderEvents() {
	sendEvent := func(kind, ref string, cents int) error {
		key := ref
		switch bug {
		case "own-keys":
			key = kind + "-" + ref
		case "random-keys":
			key = rand.Text()
		}
		return send(event{Topic: name("orders"), Key: key, Value: fmt.Sprintf(`{"type": %q, "ref": %q, "cents": %d}`, kind, ref, cents)})
	}
	routeOrders(http.StatusCreated, func(_ *http.Request, o newOrder) (any, error) {
		return map[string]string{"id": o.Ref}, sendEvent("created", o.Ref, o.Cents)
	})
	route("POST /orders/{id}/cancel", http.StatusOK, func(r *http.Request) (any, error) {
		return "cancelled", sendEvent("cancelled", r.PathValue("id"), 0)
	})
	serve()
}

func orderRows() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	conn, err := pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
	check(err)
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			var e struct {
				Ref   string
				Cents int
			}
			check(json.Unmarshal(r.Value, &e))
			check(storeLatest(conn, order{Customer: e.Ref, Cents: e.Cents}))
			check(client.CommitRecords(ctx, r))
		}
	}
}
