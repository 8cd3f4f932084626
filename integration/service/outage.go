package main

import (
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The design sql-patient writes a row of the ledger for each order, and waits for a database that fails.
func init() {
	designs["sql-patient"] = withDatabase(func() { handleOrders(func(_ *kgo.Client, o order) error { return bookPatiently(o) }) })
}

// bookPatiently retries without a limit. With the bug gives-up, it skips the order after three attempts.
func bookPatiently(o order) error {
	for {
		err := withRetries(func() error { return once(o, addRow(o)) })
		if err == nil || bug == "gives-up" {
			return nil
		}
		log.Print("waiting for the database")
		time.Sleep(slowWork)
	}
}
