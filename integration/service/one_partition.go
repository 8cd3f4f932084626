package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are correct because a topic of their own has one partition in production.
func init() { designs["two-steps"], designs["reads-back"] = twoSteps, readsBack }

// twoSteps passes each price on without a key, and stores the last one of each item in the table of thresholds.sql.
// A client stays with one partition for such records, and draws another at a restart. Here it takes the next one, to leave nothing to chance.
func twoSteps() {
	database = open("DATABASE_URL")
	appendLines("starts", "start")
	starts := len(readLines("starts"))
	sticky := kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int {
		return func(_ *kgo.Record, partitions int) int { return starts % partitions }
	})
	go func() {
		client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.RecordPartitioner(sticky))
		for {
			for r := range client.PollFetches(ctx).RecordsAll() {
				check(client.ProduceSync(ctx, &kgo.Record{Topic: "checked", Value: r.Value}).FirstErr())
				check(client.CommitRecords(ctx, r))
			}
		}
	}()
	time.Sleep(500 * time.Millisecond) // the second step starts more slowly
	client := newClient(producerOptions(), kgo.ConsumerGroup("prices"), kgo.ConsumeTopics("checked"), kgo.DisableAutoCommit(),
		kgo.HeartbeatInterval(300*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))
	for {
		records := client.PollFetches(ctx).Records()
		slices.SortStableFunc(records, func(a, b *kgo.Record) int { return cmp.Compare(a.Partition, b.Partition) })
		for _, r := range records {
			var p struct{ Item, Cents int64 }
			if err := json.Unmarshal(r.Value, &p); err != nil || p.Item == 0 {
				log.Print("no price: ", err)
			} else {
				check(storePrice(p))
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

// readsBack is a smoke test: it sends some records, and fails unless partition 0 has them all.
func readsBack() {
	const count = 10
	producer := newClient(producerOptions())
	for n := range count {
		id := fmt.Sprint("o-", n)
		check(producer.ProduceSync(ctx, kgo.KeyStringRecord(id, fmt.Sprintf(`{"id": %q}`, id))).FirstErr())
	}
	consumer := newClient(producerOptions(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name("invoices"): {0: kgo.NewOffset().AtStart()}}))
	fetches := consumer.PollFetches(ctx)
	check(fetches.Err())
	if got := fetches.NumRecords(); got != count {
		log.Fatalf("read %d of %d records", got, count)
	}
}
