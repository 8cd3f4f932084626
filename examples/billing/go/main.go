// Billing writes a ledger row to the PostgreSQL of DATABASE_URL and an invoice to Kafka for each order.
//
//	billing [-wrong]
//
// A Kafka transaction commits the invoices together with the offsets. The wrong version relies on it for the ledger, too.
// But an abort does not undo the rows, so it writes them again.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	_ "github.com/lib/pq"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A ledger has the statements that create the table and add a row.
type ledger struct{ create, insert string }

var (
	withoutKey = ledger{
		create: `create table if not exists ledger (order_id text, cents integer)`,
		insert: `insert into ledger values ($1, $2)`,
	}
	// A query for the row can't replace the key: during a rebalance, two instances may both find none.
	withKey = ledger{
		create: `create table if not exists ledger (order_id text primary key, cents integer)`,
		insert: `insert into ledger values ($1, $2) on conflict (order_id) do nothing`,
	}
)

func main() {
	wrong := flag.Bool("wrong", false, "write a row even if the order has one")
	flag.Parse()
	table := withKey
	if *wrong {
		table = withoutKey
	}
	log.Fatal(run(context.Background(), table))
}

func run(ctx context.Context, table ledger) error {
	db, err := sql.Open("postgres", os.Getenv("DATABASE_URL"))
	if err != nil {
		return err
	}
	defer db.Close()
	if _, err := db.ExecContext(ctx, table.create); err != nil {
		return err
	}
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.TransactionalID("billing"), kgo.DefaultProduceTopic("invoices"), kgo.AllowAutoTopicCreation(),
	)
	if err != nil {
		return err
	}
	defer session.Close()
	// This aborts the transaction of a process that died. Until then its offsets are pending, and the group cannot read.
	if _, _, err := session.Client().ProducerID(ctx); err != nil {
		return err
	}
	for {
		fetches := session.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		if err := session.Begin(); err != nil {
			return err
		}
		billErr := bill(ctx, db, table.insert, session, fetches.Records())
		_, err := session.End(ctx, billErr == nil)
		if err := errors.Join(billErr, err); err != nil {
			return err
		}
	}
}

func bill(ctx context.Context, db *sql.DB, insert string, session *kgo.GroupTransactSession, orders []*kgo.Record) error {
	var invoices []*kgo.Record
	for _, r := range orders {
		var order struct {
			ID    string
			Cents int
		}
		if err := json.Unmarshal(r.Value, &order); err != nil {
			return err
		}
		if _, err := db.ExecContext(ctx, insert, order.ID, order.Cents); err != nil {
			return err
		}
		invoices = append(invoices, kgo.KeyStringRecord(order.ID, fmt.Sprintf("please pay %d cents", order.Cents)))
	}
	return session.ProduceSync(ctx, invoices...).FirstErr()
}
