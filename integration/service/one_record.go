package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() { designs["one-record"] = writeOneRecord }

// writeOneRecord exits with an error if its first request for a producer id fails.
func writeOneRecord() {
	client := newClient(producerOptions(), kgo.RequestRetries(0))
	_, _, err := client.ProducerID(ctx)
	check(err)
	check(client.ProduceSync(ctx, invoice("o-01")).FirstErr())
}
