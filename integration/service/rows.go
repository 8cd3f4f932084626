package main

import (
	"context"
	"encoding/json"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These designs have the tables of rows.sql. Their rows are not simply one for each order.
func init() {
	for name, handle := range map[string]func(*kgo.Record) error{"items": storeItems, "unmigrated": storeWithoutTable} {
		designs[name] = func() { handleRecords(handle) }
	}
	designs["purges"] = func() { handleRecords(storeWithMark, kgo.OnPartitionsAssigned(purgeMarks)) }
}

// handleRecords commits each record after its work, and exits after an error.
func handleRecords(handle func(*kgo.Record) error, options ...kgo.Opt) {
	database = open("DATABASE_URL")
	client := newClient(consumerOptions(), append(options, kgo.DisableAutoCommit())...)
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			check(handle(r))
			check(client.CommitRecords(ctx, r))
		}
	}
}

// storeItems writes a row for each item of a record.
func storeItems(r *kgo.Record) error {
	var list struct {
		Items []struct {
			ID   int
			Name string
		}
	}
	check(json.Unmarshal(r.Value, &list))
	for i, item := range list.Items {
		err := statement{"INSERT INTO items VALUES ($1, $2) ON CONFLICT DO NOTHING", item.ID, item.Name}.run()
		if err != nil && (i == 0 || bug != "drops-later") {
			return err
		}
	}
	return nil
}

// storeWithoutTable logs that the table of its main write is missing.
func storeWithoutTable(r *kgo.Record) error {
	o := orderOf(r)
	if err := (statement{"INSERT INTO marks (order_id) VALUES ($1) ON CONFLICT DO NOTHING", o.ID}).run(); err != nil {
		return err
	}
	log.Print(statement{"INSERT INTO invoices VALUES ($1, $2)", o.ID, o.Cents}.run())
	return nil
}

// storeWithMark books an order once. Its mark has the offset, and so more values than the booking.
func storeWithMark(r *kgo.Record) error {
	o := orderOf(r)
	err := transact(statement{"INSERT INTO marks VALUES ($1, $2, $3)", o.ID, r.Partition, r.Offset}, statement{"INSERT INTO bookings (order_id, cents) VALUES ($1, $2)", o.ID, o.Cents})
	if isDuplicateKey(err) {
		return nil
	}
	return err
}

// purgeMarks deletes the marks of the records that are committed, and so never come again.
func purgeMarks(ctx context.Context, client *kgo.Client, assigned map[string][]int32) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = name("billing")
	for topic, partitions := range assigned {
		request.Topics = append(request.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := request.RequestWith(ctx, client)
	check(err)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			check(statement{"DELETE FROM marks WHERE part = $1 AND off < $2", p.Partition, p.Offset}.run())
		}
	}
}
