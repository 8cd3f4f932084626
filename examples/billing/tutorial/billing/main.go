// Billing writes a bill for each record of the topic orders. A directory is its database, with one file for each order.
//
//	billing DIR
//
// It has two bugs on purpose, which the tutorial in ../README.md finds and fixes.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

type order struct {
	ID    string
	Cents int
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: billing DIR")
	}
	log.Fatal(run(context.Background(), os.Args[1]))
}

func run(ctx context.Context, dir string) error {
	db, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer db.Close()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		if err := billAll(db, fetches.Records()); err != nil {
			return err
		}
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			return err
		}
	}
}

func billAll(db *os.Root, records []*kgo.Record) error {
	for _, record := range records {
		var o order
		if err := json.Unmarshal(record.Value, &o); err != nil {
			log.Print("bad record: ", err)
			break
		}
		if err := bill(db, o); err != nil {
			return err
		}
	}
	return nil
}

func bill(db *os.Root, o order) error {
	file, err := db.OpenFile("bill-"+o.ID+".txt", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, "bill", o.ID, o.Cents)
	return errors.Join(err, file.Close())
}
