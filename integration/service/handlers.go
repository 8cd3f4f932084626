package main

import (
	"encoding/json"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// sql-events has a handler for each type of event. The events of one order share its id. BUG may have several bugs, with commas.
func init() {
	designs["sql-events"] = func() {
		database = open("DATABASE_URL")
		client := newClient(consumerOptions(), kgo.DisableAutoCommit())
		for {
			for r := range client.PollFetches(ctx).RecordsAll() {
				var e orderEvent
				check(json.Unmarshal(r.Value, &e))
				check(e.handle())
				check(client.CommitRecords(ctx, r))
			}
		}
	}
}

// sql-loader ends after each pass, and leaves a lone record for the next. It commits before it writes, so it is wrong.
func init() {
	designs["sql-loader"] = func() {
		database = open("DATABASE_URL")
		client := newClient(consumerOptions(), kgo.DisableAutoCommit())
		batch := pollFor(client, 2*time.Second)
		if len(batch) < 2 {
			batch = nil
		}
		check(client.CommitRecords(ctx, batch...))
		client.Close()
		time.Sleep(1500 * time.Millisecond)
		for _, r := range batch {
			check(addRow(orderOf(r)).run())
		}
		if batch != nil {
			check(statement{"UPDATE accounts SET balance = $1 WHERE customer = 'shop'", batch[len(batch)-1].Offset}.run())
		}
	}
}

type orderEvent struct {
	order
	Type string `json:"type"`
}

func (e orderEvent) handle() error {
	mark := order{ID: e.ID + " " + e.Type}
	row := statement{"INSERT INTO latest VALUES ($1, $2, $3)", mark.ID, e.ID, e.Cents}
	switch {
	case e.Type == "placed":
		return once(mark, row)
	case e.Type == "amended" && hasBug("swallows-errors"): // with the statements of the handler above
		log.Print(once(mark, row))
		return nil
	case e.Type == "amended":
		return once(mark, row)
	case hasBug("no-inbox"):
		return addRow(e.order).run()
	}
	return once(mark, addRow(e.order))
}
