// Command kafka-go appends each order to the file that is its argument, and commits it. At SIGTERM it finishes its order.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	mails, err := os.OpenFile(os.Args[1], os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ","), GroupID: "mailer", Topic: "orders", MaxWait: 200 * time.Millisecond,
	})
	defer reader.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	next := map[int]int64{} // after a rebalance, the reader may return an order again
	for {
		order, err := reader.FetchMessage(ctx)
		if err != nil {
			return
		}
		if order.Offset < next[order.Partition] {
			continue
		}
		next[order.Partition] = order.Offset + 1
		if _, err := fmt.Fprintf(mails, "%s\n", order.Value); err != nil {
			log.Fatal(err)
		}
		if err := reader.CommitMessages(context.Background(), order); err != nil {
			log.Print(err) // the next owner of the partition reads the order again
		}
	}
}
