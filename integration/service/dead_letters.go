package main

import (
	"encoding/json"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The designs of this file have dead letters.

func init() { designs["reconnect"], designs["dead-letters"] = reconnect, deadLetters }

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

// deadLetters bills each order, and sends a record that it cannot read to the dead letters. It exits if that fails.
func deadLetters() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if json.Valid(r.Value) {
				billOnce(orderOf(r))
				commit(client, r)
				continue
			}
			err := sendDeadLetter(client, r)
			if err != nil && bug == "only-counts" {
				err = client.ProduceSync(ctx, &kgo.Record{Topic: name("metrics"), Key: r.Key, Value: []byte("a dead letter has failed")}).FirstErr()
			}
			check(err)
			commit(client, r)
		}
	}
}
