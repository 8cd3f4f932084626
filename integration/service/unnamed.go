package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are right in their tables. They also ask the API of PAYMENTS_URL for a score, which is a query, and charge each order there.
// See charge for the bugs.
func init() {
	designs["checkout"] = withDatabase(func() {
		handleOrders(func(_ *kgo.Client, o order) error {
			if err := checkOut(o); err != nil {
				return err
			}
			return once(o, addRow(o))
		})
	})
	designs["api-checkout"] = withDatabase(func() {
		go relayEvents()
		routeOrders(http.StatusCreated, func(_ *http.Request, o newOrder) (any, error) {
			if err := checkOut(order{ID: o.Ref, Cents: o.Cents}); err != nil {
				return nil, err
			}
			return "created", save(insertOrder(o, new(int64)))
		})
		serve()
	})
	designs["redis-traces"] = withDatabase(func() { handleOrders(traceOrder) })
}

func checkOut(o order) error {
	if err := withRetries(func() error { return post("/risk/score", o) }); err != nil {
		return err
	}
	if err := withRetries(func() error { return post("/metrics", "alive") }); err != nil {
		return err
	}
	return withRetries(func() error { return charge(o) })
}

func post(path string, value any) error {
	body, err := json.Marshal(value)
	check(err)
	response, err := paymentsClient.Post(os.Getenv("PAYMENTS_URL")+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, response.Status)
	}
	return nil
}

// traceOrder is right in its tables. In Redis it has a total beside a time, and a list of samples that differs in each run.
func traceOrder(_ *kgo.Client, o order) error {
	commands := []string{fmt.Sprint("HINCRBY totals:all cents ", o.Cents), "HSET totals:all updated_at " + time.Now().Format(time.RFC3339Nano)}
	if o.ID == "o-01" { // the id of the process decides the length
		commands = append(commands, fmt.Sprintf(`EVAL "for i = 0, ARGV[1] do redis.call('rpush', 'samples', 'x') end return 1" 0 %d`, os.Getpid()%5003))
	}
	for _, command := range commands {
		if _, err := askRedis(command); err != nil {
			return err
		}
	}
	return once(o, addRow(o))
}
