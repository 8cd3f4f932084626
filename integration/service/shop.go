package main

import (
	"encoding/json"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() { designs["sql-shop"] = sqlShop }

// sqlShop writes a row of the ledger for each order. Its bugs are independent of each other, and BUG lists them with commas.
func sqlShop() {
	database = open("DATABASE_URL")
	write := func(o order) error {
		if hasBug("checks-first") {
			return unless("ledger", o, addRow(o).run)
		}
		return statement{"INSERT INTO ledger (order_id, cents) SELECT $1, $2 WHERE NOT EXISTS (SELECT 1 FROM ledger WHERE order_id = $1)", o.ID, o.Cents}.run()
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		batch := client.PollFetches(ctx).Records()
		for _, r := range batch {
			var o order
			if err := json.Unmarshal(r.Value, &o); err != nil && hasBug("skips-the-rest") {
				break
			} else if err != nil {
				continue
			}
			if err := write(o); err != nil && !hasBug("swallows-errors") {
				log.Fatal(err)
			}
		}
		commit(client, batch...)
	}
}
