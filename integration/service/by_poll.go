package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() { designs["announces"] = announcePolls }

// announcePolls is right unless it is killed. It bills each order, and sends an invoice that names the first one of all that have come without a pause.
func announcePolls() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var waiting []*kgo.Record
	for {
		pause, cancel := context.WithTimeout(ctx, 400*time.Millisecond)
		records := client.PollFetches(pause).Records()
		cancel()
		waiting = append(waiting, records...)
		if len(records) > 0 || len(waiting) == 0 {
			continue
		}
		for _, r := range waiting {
			check(bill(r))
		}
		check(client.ProduceSync(ctx, invoice(orderOf(waiting[0]).ID)).FirstErr())
		check(client.CommitRecords(ctx, waiting...))
		waiting = nil
	}
}
