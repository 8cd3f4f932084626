package main

import (
	"encoding/json"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// sql-validates checks each order, and stores a poll in one transaction. If the database rejects that, it stores the orders one by one.
// Its bugs: exits-if-incomplete, exits-if-rejected, and drops-poll, which reads on without a commit.
func init() { designs["sql-validates"] = storeValidPolls }

func storeValidPolls() {
	database = open("DATABASE_URL")
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		records := client.PollFetches(ctx).Records()
		inserts := validInserts(records)
		err := transact(inserts...)
		switch {
		case !isDataException(err), bug == "exits-if-rejected":
			check(err)
		case bug == "drops-poll":
			continue
		default:
			for _, insert := range inserts {
				if err := insert.run(); !isDataException(err) {
					check(err)
				}
			}
		}
		check(client.CommitRecords(ctx, records...))
	}
}

// withoutFrame removes the id of a schema from the beginning of a value.
func withoutFrame(value []byte) []byte {
	const frameLength = 5
	if len(value) > frameLength && value[0] == 0 {
		return value[frameLength:]
	}
	return value
}

func validInserts(records []*kgo.Record) (inserts []statement) {
	for _, r := range records {
		var o struct {
			ID    string
			Cents int32 // as Java's int
		}
		switch err := json.Unmarshal(withoutFrame(r.Value), &o); {
		case err != nil:
			log.Print(err)
		case o.ID != "" && isMySQL: // INSERT IGNORE would cut a long text
			inserts = append(inserts, statement{"INSERT INTO inbox (order_id) VALUES ($1) ON DUPLICATE KEY UPDATE order_id = order_id", o.ID})
		case o.ID != "":
			inserts = append(inserts, statement{"INSERT INTO inbox (order_id) VALUES ($1) ON CONFLICT DO NOTHING", o.ID})
		case bug == "exits-if-incomplete":
			check(errIncomplete)
		}
	}
	return inserts
}
