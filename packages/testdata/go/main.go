// Billing writes a ledger row and an invoice for each order. BUG is commits-first, bills-twice or empty.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func sql(format string, args ...any) {
	check(exec.Command("sqlite3", "-cmd", ".timeout 5000", os.Args[1], fmt.Sprintf(format, args...)).Run())
}

func main() {
	ctx, bug, constraint := context.Background(), os.Getenv("BUG"), "unique"
	if bug == "bills-twice" {
		constraint = ""
	}
	sql("create table if not exists ledger (order_id text %s)", constraint)
	session := must(kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.TransactionalID("billing"), kgo.AllowAutoTopicCreation()))
	_, _, err := session.Client().ProducerID(ctx) // aborts the transaction of a process that died
	check(err)
	for {
		orders := session.PollFetches(ctx).Records()
		if bug == "commits-first" {
			check(session.Client().CommitRecords(ctx, orders...))
		}
		check(session.Begin())
		for _, r := range orders {
			var order struct{ ID string }
			check(json.Unmarshal(r.Value, &order))
			sql("insert or ignore into ledger values ('%s')", strings.ReplaceAll(order.ID, "'", "''"))
			check(session.ProduceSync(ctx, &kgo.Record{Topic: "invoices", Key: []byte(order.ID), Value: []byte("please pay")}).FirstErr())
		}
		must(session.End(ctx, kgo.TryCommit))
	}
}
