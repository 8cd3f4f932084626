package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These designs keep state in memory, and have the tables of schema.sql and memory.sql. Each is right without the bug "forgets", or "keeps" for the cache.
func init() {
	designs["memory-filter"] = filterInMemory
	designs["memory-shortcut"] = shortcutInMemory
	designs["memory-cache"] = cacheInMemory
	designs["memory-join"] = joinInMemory
	designs["memory-window"] = windowInMemory
}

// filterInMemory drops an order that it has seen. Its inbox has the id of each order, or with the bug only the offset.
// It also keeps its next offset in a table, which a copy rightly changes.
func filterInMemory() {
	seen := map[string]bool{}
	handleRecords(func(r *kgo.Record) error {
		o := orderOf(r)
		err := statement{"UPDATE accounts SET balance = GREATEST(balance, $1) WHERE customer = 'shop'", r.Offset + 1}.run()
		if err != nil || seen[o.ID] {
			return err
		}
		seen[o.ID] = true
		mark := o
		if bug == "forgets" {
			mark.ID = fmt.Sprintf("partition%d-offset%d", r.Partition, r.Offset)
		}
		return once(mark, addRow(o))
	})
}

// shortcutInMemory only saves calls by its memory. When an order gets past that again, it counts the delivery and logs the order as a duplicate.
func shortcutInMemory() {
	seen := map[string]bool{}
	handleRecords(func(r *kgo.Record) error {
		o := orderOf(r)
		if seen[o.ID] {
			return nil
		}
		seen[o.ID] = true
		err := transact(markSeen(o), addRow(o), statement{"INSERT INTO results VALUES ($1, 'stored', 1)", o.ID})
		if !isDuplicateKey(err) {
			return err
		}
		return transact(statement{"UPDATE results SET deliveries = deliveries + 1 WHERE order_id = $1", o.ID}, statement{"INSERT INTO results VALUES ($1, 'duplicate', 1)", o.ID})
	})
}

// cacheInMemory reads each balance only once. Without the bug it does so again after each assignment.
func cacheInMemory() {
	balances := map[string]int{}
	var isStale atomic.Bool
	handleRecords(func(r *kgo.Record) error {
		if isStale.Swap(false) && bug != "keeps" {
			clear(balances)
		}
		o := orderOf(r)
		balance, isCached := balances[o.Customer]
		if !isCached {
			if err := (statement{"SELECT balance FROM accounts WHERE customer = $1", o.Customer}).scan(database, &balance); err != nil {
				return err
			}
		}
		err := transact(markSeen(o), statement{"UPDATE accounts SET balance = $1 WHERE customer = $2", balance + o.Cents, o.Customer})
		if isDuplicateKey(err) { // another instance may have changed the balance
			delete(balances, o.Customer)
			return nil
		}
		balances[o.Customer] = balance + o.Cents
		return err
	}, kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { isStale.Store(true) }))
}

// joinInMemory multiplies each order by the rate of its customer, from the topic rates. With the bug, a new process reads that topic
// from where the last one was, and takes a rate that it does not know for 0.
func joinInMemory() {
	options := append(producerOptions(), kgo.ConsumeTopics("rates"))
	if bug == "forgets" {
		options = append(options, kgo.ConsumerGroup("rates"), kgo.DisableAutoCommit())
	}
	table := newClient(options)
	hasReadAll := bug == "forgets" && hasCommitted(table, "rates")
	var rates sync.Map
	rateOf := func(customer string) int {
		stored, _ := rates.Load(customer)
		rate, _ := stored.(int)
		return rate
	}
	read := func() {
		for r := range table.PollFetches(ctx).RecordsAll() {
			rates.Store(orderOf(r).Customer, orderOf(r).Cents)
		}
		if bug == "forgets" {
			check(table.CommitUncommittedOffsets(ctx))
		}
	}
	if hasReadAll { // no order waits for a rate, but later rates still have to be read
		go func() {
			for {
				read()
			}
		}()
	}
	handleRecords(func(r *kgo.Record) error {
		o := orderOf(r)
		for rateOf(o.Customer) == 0 && !hasReadAll {
			read()
		}
		o.Cents *= rateOf(o.Customer)
		return once(o, addRow(o))
	})
}

// hasCommitted reports whether a group has an offset.
func hasCommitted(client *kgo.Client, group string) bool {
	response, err := (&kmsg.OffsetFetchRequest{Group: group}).RequestWith(ctx, client)
	check(err)
	return len(response.Topics) > 0
}

// windowInMemory stores one row with the sum of every three orders. With the bug it commits each order, and otherwise only a whole window.
func windowInMemory() {
	database = open("DATABASE_URL")
	var isStale atomic.Bool
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
			isStale.CompareAndSwap(false, len(added) > 0)
		}))
	sum, count := 0, 0
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if isStale.Swap(false) {
				sum, count = 0, 0
			}
			o := orderOf(r)
			sum, count = sum+o.Cents, count+1
			if count == 3 {
				o.Cents, sum, count = sum, 0, 0
				check(once(o, addRow(o)))
			}
			if count == 0 || bug == "forgets" {
				check(client.CommitRecords(ctx, r))
			}
		}
	}
}
