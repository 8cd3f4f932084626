package main

import (
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() { designs["unsent"] = unsent }

// unsent is a program that ends with exit code 0, although its record never leaves the client. With the bug "no-topic" it does
// not ask the broker to create its topic, and ignores the error. With "no-flush" it exits without a flush.
func unsent() {
	if bug == "no-topic" {
		options := []kgo.Opt{kgo.SeedBrokers(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")), kgo.DefaultProduceTopic("invoices")}
		newClient(options, kgo.MetadataMinAge(10*time.Millisecond)).ProduceSync(ctx, invoice("o-01"))
		return
	}
	client := newClient(producerOptions(), kgo.ManualFlushing())
	check(client.Ping(ctx))
	client.Produce(ctx, invoice("o-01"), nil)
	if bug != "no-flush" {
		check(client.Flush(ctx))
	}
}
