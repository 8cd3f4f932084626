package main

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() {
	designs["exits-when-idle"] = func() { exitWhenIdle(bookOrder) }
	designs["latest-exits-when-idle"] = func() { exitWhenIdle(sqlLatest) }
	designs["exits-before-a-fetch"] = func() { check(newClient(producerOptions()).Ping(ctx)) }
}

// bookOrder books an order in the tables of schema.sql. With the bug "no-inbox", it books a copy again.
func bookOrder(_ *kgo.Client, o order) error {
	if bug == "no-inbox" {
		return addRow(o).run()
	}
	return once(o, addRow(o))
}

// exitWhenIdle is handleOrders for a service that exits after an empty poll.
func exitWhenIdle(handle func(*kgo.Client, order) error) {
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
			check(handle(client, orderOf(r)))
			check(client.CommitRecords(ctx, r))
		}
	}
}
