package main

import (
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The designs of this file do a part of their work later.

func init() {
	designs["timer"], designs["forward"], designs["reminder"], designs["batches"] = timer, forward, reminder, batches
}

// timer sends invoices without waiting, exits if one fails, and commits once a second.
func timer() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var sent []*kgo.Record
	for due := time.Now(); ; {
		for _, r := range pollFor(client, 50*time.Millisecond) {
			if len(sent) == 0 {
				due = time.Now().Add(time.Second)
			}
			client.Produce(ctx, invoice(orderOf(r).ID), func(_ *kgo.Record, err error) { check(err) })
			sent = append(sent, r)
		}
		if len(sent) == 0 || time.Now().Before(due) {
			continue
		}
		if bug != "does-not-flush" {
			check(client.Flush(ctx))
		}
		commit(client, sent...)
		sent = nil
	}
}

// forward writes each order with its customer as the key, and tries again after an error. It commits a batch when all of it is written.
func forward() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var retries sync.WaitGroup
	var send func(r *kgo.Record)
	send = func(r *kgo.Record) {
		switch err := client.ProduceSync(ctx, &kgo.Record{Key: []byte(orderOf(r).Customer), Value: r.Value}).FirstErr(); {
		case err == nil:
		case bug == "retries-later":
			retries.Go(func() {
				time.Sleep(4 * time.Second)
				send(r)
			})
		case bug == "retries-without-amount":
			r.Value = regexp.MustCompile(`"cents": \d+`).ReplaceAll(r.Value, []byte(`"cents": 0`))
			send(r)
		case bug == "logs-to-topic":
			client.ProduceSync(ctx, &kgo.Record{Topic: name("results"), Value: []byte(orderOf(r).ID + " FAILED")})
		case bug == "gives-up":
			check(client.ProduceSync(ctx, &kgo.Record{Topic: name("results"), Value: []byte(orderOf(r).ID + " VOID")}).FirstErr())
		default:
			send(r)
		}
	}
	batches := make(chan []*kgo.Record, 100)
	go func() {
		for batch := range batches {
			retries.Wait()
			commit(client, batch...)
		}
	}()
	for {
		batch := client.PollFetches(ctx).Records()
		for _, r := range batch {
			send(r)
		}
		batches <- batch
	}
}

// reminder bills each order at once, and writes an invoice three seconds later. It keeps the pending ones in files.
func reminder() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	remind := func(id string) {
		time.AfterFunc(3*time.Second, func() {
			check(client.ProduceSync(ctx, invoice(id)).FirstErr())
			appendLines("reminded", id)
		})
	}
	for _, id := range readLines("ledger*") {
		if bug != "timers-in-memory" && !slices.Contains(readLines("reminded"), id) {
			remind(id)
		}
	}
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			check(bill(r))
			remind(orderOf(r).ID)
			commit(client, r)
		}
	}
}

// batches bills two orders at a time, and commits what it has fetched once a second.
func batches() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var buffer, fetched []*kgo.Record
	flush := func() {
		for _, r := range buffer {
			billOnce(orderOf(r))
		}
		buffer = nil
	}
	for due := time.Now(); ; {
		for _, r := range pollFor(client, 50*time.Millisecond) {
			if len(fetched) == 0 {
				due = time.Now().Add(time.Second)
			}
			buffer, fetched = append(buffer, r), append(fetched, r)
			if len(buffer) == 2 {
				flush()
			}
		}
		if len(fetched) == 0 || time.Now().Before(due) {
			continue
		}
		if bug != "only-when-full" {
			flush()
		}
		commit(client, fetched...)
		fetched = nil
	}
}
