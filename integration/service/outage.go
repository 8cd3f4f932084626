package main

import (
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The design sql-patient writes a row of the ledger for each order, and waits for a database that fails.
// The design charges-or-fails stores each order with the result of its charge, in the tables of api.sql.
func init() {
	designs["charges-or-fails"] = withDatabase(func() { handleOrders(chargeOrFail) })
	designs["sql-patient"] = withDatabase(func() { handleOrders(func(_ *kgo.Client, o order) error { return bookPatiently(o) }) })
}

func chargeOrFail(_ *kgo.Client, o order) error {
	status := "PAID"
	if withRetries(func() error { return charge(o) }) != nil {
		status = "FAILED"
	}
	return once(o, statement{"INSERT INTO orders (ref, cents, status) VALUES ($1, $2, $3)", o.ID, o.Cents, status})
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
