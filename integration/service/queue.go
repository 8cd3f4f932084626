package main

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// queue bills each order as a member of a share group. The next poll accepts the records of the one before.
func queue() {
	client := newClient(producerOptions(), kgo.ShareGroup(name("billing")), kgo.ConsumeTopics(name("orders")), kgo.FetchMaxWait(2*time.Second))
	pool := newPool()
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			switch {
			case bug == "pool":
				pool <- r
			case bug == "rejects-retries" && r.DeliveryCount() > 1:
				r.Ack(kgo.AckReject)
			case bug == "rejects-retries":
				check(bill(r))
				r.Ack(kgo.AckAccept)
				check(client.FlushAcks(ctx))
			default:
				check(bill(r))
			}
		}
	}
}
