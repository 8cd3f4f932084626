package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Each of these designs has a mistake that looks like another. They have the tables of schema.sql.
func init() {
	designs["window"] = func() { handleRecords(addToWindow) }
	designs["hashes"] = func() { handleRecords(markByHash) }
	designs["statuses"] = func() {
		database = open("DATABASE_URL")
		handleOrders(sendStatuses)
	}
	designs["remembers"] = rememberPositions
}

// window has the sum of the orders that are committed, and not yet stored.
var window int

// addToWindow stores one row for every three orders.
func addToWindow(r *kgo.Record) error {
	if window += orderOf(r).Cents; r.Offset%3 < 2 {
		return nil
	}
	defer func() { window = 0 }()
	return statement{"INSERT INTO accounts VALUES ($1, $2) ON CONFLICT DO NOTHING", fmt.Sprint("window-", r.Offset/3), window}.run()
}

// markByHash marks an order before it counts the order. No call has a word of the order.
func markByHash(r *kgo.Record) error {
	err := statement{"INSERT INTO inbox (order_id) VALUES ($1)", fmt.Sprintf("h%x", sha256.Sum256(r.Value))}.run()
	if isDuplicateKey(err) {
		return nil
	} else if err != nil {
		return err
	}
	return statement{"UPDATE accounts SET balance = balance + $1 WHERE customer = 'shop'", 1000 * orderOf(r).Cents}.run()
}

// sendStatuses sends two records for each order, and ignores their errors. It never tries anything again.
func sendStatuses(client *kgo.Client, o order) error {
	send := func(status string) {
		log.Print(client.ProduceSync(ctx, kgo.StringRecord(fmt.Sprintf(`{"order": %q, "status": %q}`, o.ID, status))).FirstErr())
	}
	send("received")
	defer send("stored")
	return once(o, addRow(o))
}

// rememberPositions commits each record, but goes on from its own position when a partition comes back.
func rememberPositions() {
	var positions sync.Map // int64 by partition
	adjust := func(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
		for partition, committed := range offsets[name("orders")] {
			next, _ := positions.LoadOrStore(partition, committed.EpochOffset().Offset)
			offsets[name("orders")][partition] = kgo.NewOffset().At(next.(int64))
		}
		return offsets, nil
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.AdjustFetchOffsetsFn(adjust), kgo.BlockRebalanceOnPoll())
	for {
		for r := range client.PollRecords(ctx, 1).RecordsAll() {
			<-time.After(slowWork) // so that records are left for a second instance
			check(client.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
			positions.Store(r.Partition, r.Offset+1)
			check(client.CommitRecords(ctx, r))
		}
		client.AllowRebalance()
	}
}
