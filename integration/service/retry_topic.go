package main

import (
	"encoding/json"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The designs of this file use the database of DATABASE_URL. sql-retries is the other two in one process.
func init() {
	for name, run := range map[string]func(){
		"sql-first-try": tryOnce, "sql-second-try": retryOrders,
		"sql-retries": func() { go retryOrders(); tryOnce() },
	} {
		designs[name] = func() {
			database = open("DATABASE_URL")
			run()
		}
	}
}

// tryOnce writes a row of the ledger for each order, and sends the order to the topic later if that fails.
func tryOnce() {
	handleOrders(func(client *kgo.Client, o order) error {
		if err := once(o, addRow(o)); err == nil {
			return nil
		}
		value, err := json.Marshal(o)
		check(err)
		return client.ProduceSync(ctx, &kgo.Record{Topic: name("later"), Key: []byte(o.Customer), Value: value}).FirstErr()
	})
}

// retryOrders writes each order of the topic later, and then commits it.
func retryOrders() {
	client := newClient(producerOptions(), kgo.ConsumerGroup(name("billing-later")), kgo.ConsumeTopics(name("later")), kgo.DisableAutoCommit(),
		kgo.HeartbeatInterval(300*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))
	retry := func(r *kgo.Record) {
		o := orderOf(r)
		for once(o, addRow(o)) != nil {
			time.Sleep(slowWork)
		}
		if err := client.CommitRecords(ctx, r); err != nil {
			log.Print(err)
		}
	}
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if bug == "side-by-side" {
				go retry(r)
			} else {
				retry(r)
			}
		}
	}
}
