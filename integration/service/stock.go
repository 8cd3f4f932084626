package main

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs have the tables of schema.sql and stock.sql.
func init() {
	designs["subtracts"] = subtractFromStock
	designs["deliveries"] = archiveDeliveries
}

// subtractFromStock is not idempotent, and commits after each poll. No order has the id of its row.
func subtractFromStock() {
	database = open("DATABASE_URL")
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			time.Sleep(100 * time.Millisecond) // so that a pause comes before the work
			o := orderOf(r)
			check(transact(addRow(o), statement{"UPDATE stock SET available = available - $1 WHERE customer = $2", o.Cents, o.Customer}))
		}
		check(client.CommitUncommittedOffsets(ctx))
	}
}

// archiveDeliveries stores one row for each offset.
func archiveDeliveries() {
	handleRecords(func(r *kgo.Record) error {
		source := fmt.Sprintf("%d-%d", r.Partition, r.Offset)
		return statement{"INSERT INTO deliveries (order_id, source) VALUES ($1, $2) ON CONFLICT DO NOTHING", orderOf(r).ID, source}.run()
	})
}
