package main

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// This design has the input and the tables of related.go.
func init() { designs["steps"] = steps }

// steps stores which steps each order has taken. It never commits, so each start reads all events again. It polls a table as a relay does.
func steps() {
	database = open("DATABASE_URL")
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			check(statement{"SELECT value FROM dead_letters FOR UPDATE SKIP LOCKED"}.run())
		}
	}()
	client := newClient(consumerOptions(), eventTopics(), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			e, ok := eventOf(r)
			if !ok {
				continue
			}
			err := statement{"INSERT INTO history VALUES ($1, $2) ON CONFLICT DO NOTHING", cmp.Or(e.Order, e.ID), r.Topic}.run()
			if !isDataException(err) {
				check(err)
			}
		}
	}
}
