// Command copier copies orders to invoices in transactions, and exits at any error.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx := context.Background()
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("copier"), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.TransactionalID("copier"+os.Getenv("INSTANCE")), kgo.DefaultProduceTopic("invoices"),
	)
	check(err)
	_, _, err = session.Client().ProducerID(ctx) // aborts the transaction of an earlier process
	check(err)
	for {
		fetches := session.PollFetches(ctx)
		check(fetches.Err())
		check(session.Begin())
		for _, r := range fetches.Records() {
			check(session.ProduceSync(ctx, kgo.SliceRecord(r.Value)).FirstErr())
		}
		_, err := session.End(ctx, kgo.TryCommit) // after an abort, the session seeks back by itself
		check(err)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
