package main

import (
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These wrong designs keep nothing in memory, and yet a restart damages their output. They have the tables of inventory.sql.
func init() {
	designs["replays"] = replays
	designs["releases-at-start"] = releasesAtStart
}

// replays has no group, and takes stock for all orders again at each start. It skips an order that fails.
func replays() {
	database = open("DATABASE_URL")
	client := newClient(producerOptions(), kgo.ConsumeTopics("orders"))
	for {
		for _, r := range client.PollFetches(ctx).Records() {
			take := statement{"UPDATE shelf SET units = units - $1", 2 * orderOf(r).Cents}
			giveBack := statement{"UPDATE shelf SET units = units + $1", orderOf(r).Cents}
			if err := transact(take, giveBack); err != nil {
				log.Print(err)
			}
		}
	}
}

// releasesAtStart takes the holds that it finds at its start for abandoned, and releases them.
func releasesAtStart() {
	database = open("DATABASE_URL")
	check(statement{"UPDATE holds SET units = 0 WHERE units > 0"}.run())
	handleRecords(func(r *kgo.Record) error {
		o := orderOf(r)
		return statement{"INSERT INTO holds VALUES ($1, $2) ON CONFLICT DO NOTHING", o.ID, o.Cents}.run()
	})
}
