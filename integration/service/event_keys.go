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
	drawKey := keyDrawer()
	sendEvent := func(kind, ref string, cents int) error {
		key := ref
		switch bug {
		case "own-keys":
			key = kind + "-" + ref
		case "random-keys":
			key = drawKey(kind, ref)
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

// keyDrawer returns random keys. With the file $LUCK, which all runs share, a test decides what chance does in a cell:
// the events of an order get one partition in its first run, and different ones afterwards.
func keyDrawer() func(kind, ref string) string {
	file := os.Getenv("LUCK")
	if file == "" || os.Getenv("FENCEPOST_CELL") == "none" {
		return func(string, string) string { return rand.Text() }
	}
	if _, err := os.Stat(file); err == nil {
		return func(kind, ref string) string { return kind + "-" + ref }
	}
	check(os.WriteFile(file, nil, 0o600))
	return func(_, ref string) string { return ref }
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
