// Command order-service writes orders to the Kafka broker in KAFKA_BOOTSTRAP_SERVERS. The argument
// is the number of orders, 10 by default. The exit code is 1 if an order was not acknowledged.
// IDEMPOTENCE=false turns the producer's idempotence off.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	orders := 10
	if len(os.Args) > 1 {
		orders, _ = strconv.Atoi(os.Args[1])
	}
	var options []kgo.Opt
	if os.Getenv("IDEMPOTENCE") == "false" {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	if err := run(context.Background(), os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), orders, options...); err != nil {
		fmt.Fprintf(os.Stderr, "not every order was acknowledged: %v\n", err)
		os.Exit(1)
	}
	fmt.Printf("%d orders placed\n", orders)
}

// run writes the orders with a new producer.
func run(ctx context.Context, bootstrap string, orders int, options ...kgo.Opt) error {
	// Without AlwaysRetryEOF, franz-go gives up if the first request of a connection is cut.
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.AlwaysRetryEOF()}, options...)...)
	if err != nil {
		return err
	}
	defer client.Close()
	return place(ctx, client, orders)
}

// place writes the orders one after another. It stops at the first that is not acknowledged.
func place(ctx context.Context, client *kgo.Client, orders int) error {
	for n := range orders {
		order := kgo.KeyStringRecord(fmt.Sprintf("o-%d", n), fmt.Sprintf("order %d", n))
		order.Topic = "orders"
		if err := client.ProduceSync(ctx, order).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}
