package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These wrong designs have a mistake that a kill does not explain. Those with a database have the tables of bystanders.sql.
func init() {
	designs["retries-poll"] = withDatabase(retryPoll)
	designs["pays-first"] = withDatabase(payFirst)
	designs["impatient"] = resetIfSlow
	designs["sends-all-again"] = sendAllAgain
	designs["own-position"] = beginAtEndWithoutPosition
}

// retryPoll begins its poll again after a failed insert.
func retryPoll() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		records := client.PollFetches(ctx).Records()
		for i := 0; i < len(records); i++ {
			o := orderOf(records[i])
			if err := (statement{"INSERT INTO books VALUES ($1, $2)", o.ID, o.Cents}).run(); err != nil {
				log.Print(err)
				i = -1
			}
		}
		check(client.CommitRecords(ctx, records...))
	}
}

// payFirst stores a sale, and then sends its receipt. After a failed send it handles the order again, and finds that sale.
func payFirst() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	pay := func(o order) error {
		err := statement{"SELECT cents FROM sales WHERE id = $1", o.ID}.scan(database, new(int))
		if !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		check(statement{"INSERT INTO sales VALUES ($1, $2)", o.ID, o.Cents}.run())
		return client.ProduceSync(ctx, invoice(o.ID)).FirstErr()
	}
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			for pay(orderOf(r)) != nil {
				time.Sleep(100 * time.Millisecond)
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

// resetIfSlow takes offsets that need more than 1.5 s for none, and begins at the end.
func resetIfSlow() {
	var assigned atomic.Pointer[time.Time]
	noteTime := func(context.Context, *kgo.Client, map[string][]int32) { assigned.Store(new(time.Now())) }
	reset := func(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
		if began := assigned.Load(); began != nil && time.Since(*began) > 1500*time.Millisecond {
			for _, partitions := range offsets {
				for p := range partitions {
					partitions[p] = kgo.NewOffset().AtEnd()
				}
			}
		}
		return offsets, nil
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.OnPartitionsAssigned(noteTime), kgo.AdjustFetchOffsetsFn(reset))
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			check(bill(r))
			check(client.CommitRecords(ctx, r))
		}
	}
}

// sendAllAgain sends each order to three topics, and to all three again if one send fails.
func sendAllAgain() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	sendAll := func(r *kgo.Record) error {
		for _, topic := range []string{"invoices", "receipts", "shipments"} {
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: r.Value}).FirstErr(); err != nil {
				return err
			}
		}
		return nil
	}
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			for sendAll(r) != nil {
				time.Sleep(100 * time.Millisecond)
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

// beginAtEndWithoutPosition stores its position after each invoice, and exits at any error. Without a position it begins at the end.
func beginAtEndWithoutPosition() {
	start := storedPositionOr(kgo.NewOffset().AtEnd())
	client := newClient(producerOptions(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name("orders"): {0: start}}))
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			check(client.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
			appendLines("position", strconv.FormatInt(r.Offset+1, 10))
		}
	}
}
