package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs store or send more than the work of a record, or leave that work to another process. They have the tables of bystanders.sql.
func init() {
	designs["status-row"] = func() { handleOrderRecords(countSinceStart()) }
	designs["by-offset"] = func() { handleOrderRecords(storeByOffset) }
	designs["last-order"] = func() { handleOrderRecords(keepLastOrder) }
	designs["intake"] = func() { handleOrderRecords(fillOutbox) }
	designs["receipts"] = withDatabase(sendReceipts)
	designs["passes-on"] = passOn
	designs["books-receipts"] = bookReceipts
}

// handleOrderRecords skips the records that are no orders, or can never be stored.
func handleOrderRecords(handle func(order, *kgo.Record) error) {
	handleRecords(func(r *kgo.Record) error {
		var o order
		if err := json.Unmarshal(r.Value, &o); err != nil || o.ID == "" {
			log.Print("no order: ", err)
			return nil
		}
		if err := handle(o, r); !isDataException(err) {
			return err
		}
		return nil
	})
}

// keepLastOrder books each order once. A second table has the id of each customer's last order, which depends on the order of the partitions.
// It has the tables of schema.sql.
func keepLastOrder(o order, _ *kgo.Record) error {
	const upsert = "INSERT INTO latest (customer, order_id) VALUES ($1, $2) ON CONFLICT (customer) DO UPDATE SET order_id = $2"
	return once(o, addRow(o), statement{upsert, o.Customer, o.ID})
}

func insertSale(o order) statement {
	return statement{"INSERT INTO sales VALUES ($1, $2) ON CONFLICT DO NOTHING", o.ID, o.Cents}
}

// countSinceStart stores beside each sale how many this process has handled. With not-idempotent, the row is a total of all processes.
func countSinceStart() func(order, *kgo.Record) error {
	handled := 0
	return func(o order, _ *kgo.Record) error {
		handled++
		const upsert = "INSERT INTO worker_status VALUES ('billing', $1) ON CONFLICT (name) DO UPDATE SET handled = "
		if hasBug("not-idempotent") {
			return transact(insertSale(o), statement{upsert + "worker_status.handled + 1", 1})
		}
		return transact(insertSale(o), statement{upsert + "excluded.handled", handled})
	}
}

func storeByOffset(o order, r *kgo.Record) error {
	return statement{"INSERT INTO changes VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING", r.Partition, r.Offset, o.Cents, string(r.Value)}.run()
}

var errIsStored = errors.New("the sale is stored already")

func fillOutbox(o order, _ *kgo.Record) error {
	err := inTransaction(database, func(tx *sql.Tx) error {
		if err := insertSale(o).change(tx, errIsStored); err != nil && !(errors.Is(err, errIsStored) && hasBug("not-idempotent")) {
			return err
		}
		return statement{"INSERT INTO receipts_outbox (id, cents) VALUES ($1, $2)", o.ID, o.Cents}.runIn(tx)
	})
	if errors.Is(err, errIsStored) {
		return nil
	}
	return err
}

// sendReceipts is the relay of fillOutbox. With new-key, each attempt has another key.
func sendReceipts() {
	client := newClient(producerOptions())
	for {
		var n int64
		var o order
		err := statement{"SELECT n, id, cents FROM receipts_outbox ORDER BY n LIMIT 1"}.scan(database, &n, &o.ID, &o.Cents)
		if errors.Is(err, sql.ErrNoRows) {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		check(err)
		value, err := json.Marshal(o)
		check(err)
		receipt := &kgo.Record{Topic: "receipts", Key: []byte(o.ID), Value: value}
		if hasBug("new-key") {
			receipt.Key = []byte(time.Now().Format(time.RFC3339Nano))
		}
		check(client.ProduceSync(ctx, receipt).FirstErr())
		check(statement{"DELETE FROM receipts_outbox WHERE n = $1", n}.run())
	}
}

// passOn copies each order to the topic receipts, at least once.
func passOn() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if hasBug("commits-first") {
				check(client.CommitRecords(ctx, r))
			}
			check(client.ProduceSync(ctx, &kgo.Record{Topic: "receipts", Key: r.Key, Value: r.Value}).FirstErr())
			check(client.CommitRecords(ctx, r))
		}
	}
}

// bookReceipts adds a row for each record of the topic receipts, also for a repeat.
func bookReceipts() {
	database = open("DATABASE_URL")
	client := newClient(producerOptions(), kgo.ConsumerGroup("books"), kgo.ConsumeTopics("receipts"), kgo.DisableAutoCommit(),
		kgo.HeartbeatInterval(300*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			o := orderOf(r)
			check(statement{"INSERT INTO books VALUES ($1, $2)", o.ID, o.Cents}.run())
			check(client.CommitRecords(ctx, r))
		}
	}
}
