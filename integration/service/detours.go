package main

import (
	"encoding/json"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The designs of this file are right, and do some of their work later or in another way.
func init() {
	designs["batched-model"], designs["full-batches"], designs["sql-defers"] = batchedModel, fullBatches, withDatabase(defersOrders)
}

// batchedModel is read-model with batches of two orders. It writes an order that stays alone after two seconds.
func batchedModel() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	conn, err := pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
	check(err)
	var batch []*kgo.Record
	for due := time.Now(); ; {
		for _, r := range pollFor(client, 50*time.Millisecond) {
			batch, due = append(batch, r), time.Now().Add(2*time.Second)
		}
		if len(batch) == 0 || len(batch) == 1 && time.Now().Before(due) {
			continue
		}
		for _, r := range batch {
			check(storeLatest(conn, orderOf(r)))
		}
		commit(client, batch...)
		batch = nil
	}
}

// fullBatches is read-model with batches of exactly two orders. A last order stays unwritten and uncommitted.
func fullBatches() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	conn, err := pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
	check(err)
	var waiting []*kgo.Record
	for {
		for waiting = append(waiting, client.PollFetches(ctx).Records()...); len(waiting) >= 2; waiting = waiting[2:] {
			check(storeLatest(conn, orderOf(waiting[0])))
			check(storeLatest(conn, orderOf(waiting[1])))
			commit(client, waiting[1])
		}
	}
}

// defersOrders is sql-retries, but also sends each order of ana to the topic later without an error.
func defersOrders() {
	go retryOrders()
	handleOrders(func(client *kgo.Client, o order) error {
		if o.Customer != "ana" && once(o, addRow(o)) == nil {
			return nil
		}
		value, err := json.Marshal(o)
		check(err)
		return client.ProduceSync(ctx, &kgo.Record{Topic: name("later"), Value: value}).FirstErr()
	})
}
