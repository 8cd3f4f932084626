package main

import (
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The designs of this file have dead letters.

func init() { designs["reconnect"] = reconnect }

func sendDeadLetter(client *kgo.Client, r *kgo.Record) error {
	return client.ProduceSync(ctx, &kgo.Record{Topic: name("orders.DLT"), Key: r.Key, Value: r.Value}).FirstErr()
}

// reconnect charges each order, and sends it to the dead letters if that keeps failing.
func reconnect() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var err error
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if bug != "stays-broken" {
				err = withRetries(func() error { return charge(orderOf(r)) })
			} else if err == nil {
				err = charge(orderOf(r))
			}
			if err != nil {
				log.Print(err)
				check(sendDeadLetter(client, r))
			}
			commit(client, r)
		}
	}
}
