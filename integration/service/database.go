package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// slowWork is how long the work on a record takes where it matters.
const slowWork = 200 * time.Millisecond

// ledger bills each order once, and then commits it.
func ledger() {
	options := consumerOptions()
	var pool chan<- *kgo.Record
	if bug == "pool" {
		options, pool = append(options, fetchOnlyInPoll), newPool()
	}
	client := newClient(options, kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			switch bug {
			case "commits-first":
				check(client.CommitRecords(ctx, r))
				check(bill(r))
				continue
			case "filters-and-commits-first":
				if check(client.CommitRecords(ctx, r)); orderOf(r).Cents > 2 {
					check(bill(r))
				}
				continue
			case "commits-its-offset":
				check(bill(r))
				check(client.CommitRecords(ctx, &kgo.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset - 1, LeaderEpoch: r.LeaderEpoch}))
				continue
			case "pool":
				pool <- r
			case "skips-failures":
				log.Print(bill(r))
			default:
				check(bill(r))
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

// storedPositionOr returns the last offset in the file DIR/position, or else the default.
func storedPositionOr(byDefault kgo.Offset) kgo.Offset {
	lines := readLines("position")
	if len(lines) == 0 {
		return byDefault
	}
	n, err := strconv.ParseInt(lines[len(lines)-1], 10, 64)
	check(err)
	return kgo.NewOffset().At(n)
}

// position has no group, and stores its position in a file.
func position() {
	start := storedPositionOr(kgo.NewOffset().AtStart())
	options := producerOptions()
	var pool chan<- *kgo.Record
	if bug == "stores-first" {
		options, pool = append(options, fetchOnlyInPoll), newPool()
	}
	client := newClient(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name("orders"): {0: start}}))
	for {
		records := client.PollFetches(ctx).Records()
		if len(records) == 0 {
			continue
		}
		for _, r := range records {
			if pool != nil {
				pool <- r
				continue
			}
			if bug == "ignores-errors" {
				log.Print(client.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
			} else {
				time.Sleep(slowWork)
			}
			check(bill(r))
		}
		appendLines("position", strconv.FormatInt(records[len(records)-1].Offset+1, 10))
	}
}

// buffer writes the orders in bulk, and commits them a little later. It is not idempotent, so it is right only if it is never killed.
func buffer() {
	var mu sync.Mutex
	var buffered, written []*kgo.Record
	var since time.Time // of the oldest record in memory
	commit := func(client *kgo.Client) {
		check(client.CommitRecords(ctx, written...))
		written = nil
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsRevoked(func(_ context.Context, client *kgo.Client, _ map[string][]int32) {
			mu.Lock()
			defer mu.Unlock()
			if bug != "keeps-revoked" {
				commit(client)
				buffered = nil
			}
		}))
	patience := 2 * time.Second
	if bug == "keeps-revoked" { // also on a busy machine, the rebalance has to come first
		patience *= 2
	}
	running := ctx
	if bug != "no-shutdown-hook" {
		running, _ = signal.NotifyContext(ctx, syscall.SIGTERM)
	}
	for running.Err() == nil {
		poll, cancel := context.WithTimeout(running, 50*time.Millisecond)
		records := client.PollFetches(poll).Records()
		cancel()
		mu.Lock()
		if len(buffered)+len(written) == 0 {
			since = time.Now()
		}
		buffered = append(buffered, records...)
		if len(buffered) >= 3 && len(written) == 0 || time.Since(since) > patience {
			for _, r := range buffered {
				appendLines("ledger", orderOf(r).ID)
			}
			buffered, written = nil, append(written, buffered...)
		}
		if len(written) > 0 && time.Since(since) > patience {
			commit(client)
		}
		mu.Unlock()
		client.AllowRebalance()
	}
	client.CloseAllowingRebalance()
}

// outbox relays the rows of the file DIR/outbox and of the ledger to Kafka, at least once.
func outbox() {
	client := newClient(producerOptions())
	for ; ; time.Sleep(slowWork) {
		for _, id := range slices.Concat(readLines("outbox"), readLines("ledger*")) {
			if slices.Contains(readLines("sent"), id) {
				continue
			}
			if bug == "marks-first" {
				appendLines("sent", id)
			}
			check(client.ProduceSync(ctx, invoice(id)).FirstErr())
			appendLines("sent", id)
		}
	}
}

// job bills the orders that are waiting, and ends.
func job() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.RequestRetries(0))
	want, err := strconv.Atoi(os.Getenv("ORDERS"))
	check(err)
	for n := 0; n < want; {
		for r := range client.PollFetches(ctx).RecordsAll() {
			n++
			check(bill(r))
			if client.CommitRecords(ctx, r) != nil && bug == "not-idempotent" {
				check(bill(r)) // it takes the failed commit for failed work
				for client.CommitRecords(ctx, r) != nil {
					// franz-go reports an error before it gives the connection up, so the next request may fail with it.
				}
			}
		}
	}
}
