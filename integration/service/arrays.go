package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs collect orders in an array, which has an order twice after a kill. Nothing else in their outputs shows that.
func init() {
	designs["histories"] = func() { handleOrderRecords(addToHistory) }
	designs["digests"] = sendDigests
}

// addToHistory has the table of arrays.sql.
func addToHistory(o order, _ *kgo.Record) error {
	entry, err := json.Marshal([]map[string]any{{"id": o.ID, "at": time.Now()}})
	check(err)
	const add = "INSERT INTO histories VALUES ($1, $2) ON CONFLICT (customer) DO UPDATE SET orders = histories.orders || excluded.orders"
	return statement{add, o.Customer, string(entry)}.run()
}

// sendDigests keeps the ids in a file, and sends them in one record after a second without input.
func sendDigests() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		quiet, cancel := context.WithTimeout(ctx, time.Second)
		records := client.PollFetches(quiet).Records()
		cancel()
		for _, r := range records {
			appendLines("pending", orderOf(r).ID)
			check(client.CommitRecords(ctx, r))
		}
		if pending := readLines("pending"); len(records) == 0 && len(pending) > 0 {
			digest, err := json.Marshal(map[string]any{"at": time.Now(), "orders": pending})
			check(err)
			check(client.ProduceSync(ctx, &kgo.Record{Value: digest}).FirstErr())
			check(os.Remove(filepath.Join(dir, "pending")))
		}
	}
}
