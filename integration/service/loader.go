package main

import (
	"encoding/json"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func init() {
	designs["loader"], designs["sql-expiry"] = withDatabase(loader), withDatabase(expiringInbox)
}

// loader stores its position with its rows, in the tables of loader.sql. It also commits what it has fetched, and never reads that.
func loader() {
	var next int64
	check(statement{"SELECT next_offset FROM progress"}.scan(database, &next))
	client := newClient(producerOptions(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name("orders"): {0: kgo.NewOffset().At(next)}}))
	admin, isRestart := kadm.NewClient(client), len(readLines("started")) > 0
	appendLines("started", "yes")
	for {
		records := client.PollFetches(ctx).Records()
		if len(records) == 0 {
			continue
		}
		check(admin.CommitAllOffsets(ctx, name("billing"), kadm.OffsetsFromRecords(*records[len(records)-1])))
		var work []statement
		for _, r := range records {
			var o order
			err := json.Unmarshal(r.Value, &o)
			if err != nil && bug == "skips-after-restart" && isRestart {
				log.Print(err)
				work = nil
				continue
			}
			check(err)
			work = append(work, addRow(o))
		}
		if bug == "lists-its-loads" && records[0].Offset == next { // each process has a row
			work = append(work, statement{"INSERT INTO loads (tool) VALUES ('loader')"})
		}
		check(transact(append(work, statement{"UPDATE progress SET next_offset = $1", records[len(records)-1].Offset + 1})...))
	}
}

// expiringInbox deletes its old marks at each start. The ledger has a check of its own.
func expiringInbox() {
	expire := statement{"DELETE FROM inbox WHERE seen < $1", time.Now().UTC()}
	if bug == "deletes-the-ledger" {
		expire = statement{"DELETE FROM ledger"}
	}
	check(expire.run())
	handleOrders(func(_ *kgo.Client, o order) error {
		return unless("ledger", o, func() error { return once(o, addRow(o)) })
	})
}
