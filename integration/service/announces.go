package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() { designs["announces"] = announceFirstOrder }

// announceFirstOrder is right unless it is killed. It bills each order, and sends an invoice that names the first one since its start.
func announceFirstOrder() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	hasAnnounced := false
	for {
		records := client.PollFetches(ctx).Records()
		if len(records) == 0 {
			continue
		}
		for _, r := range records {
			check(bill(r))
		}
		if !hasAnnounced {
			check(client.ProduceSync(ctx, invoice(orderOf(records[0]).ID)).FirstErr())
			hasAnnounced = true
		}
		check(client.CommitRecords(ctx, records...))
	}
}
