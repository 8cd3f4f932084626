package main

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() { designs["exits-when-idle"] = exitWhenIdle }

// exitWhenIdle books each order in the tables of schema.sql, and exits after an empty poll. With the bug "no-inbox", it books a copy again.
func exitWhenIdle() {
	database = open("DATABASE_URL")
	assigned := make(chan struct{})
	markAssigned := sync.OnceFunc(func() { close(assigned) })
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { markAssigned() }))
	defer client.Close()
	<-assigned
	for {
		records := pollFor(client, 500*time.Millisecond) // less than a sweep waits before its first input
		if len(records) == 0 {
			return
		}
		for _, r := range records {
			if o := orderOf(r); bug == "no-inbox" {
				check(addRow(o).run())
			} else {
				check(once(o, addRow(o)))
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}
