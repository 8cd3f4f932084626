// Command kafka-go creates the topic orders with kafka-go 0.4.17, writes three records, and reads and commits them in a group.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	if err := run(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")); err != nil {
		log.Fatal(err)
	}
}

func run(address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := kafka.DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.CreateTopics(kafka.TopicConfig{Topic: "orders", NumPartitions: 2, ReplicationFactor: 1}); err != nil {
		return err
	}
	w := &kafka.Writer{Addr: kafka.TCP(address), Topic: "orders", RequiredAcks: kafka.RequireAll, BatchSize: 1}
	defer w.Close()
	r := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{address}, Topic: "orders", GroupID: "billing", MaxWait: 100 * time.Millisecond})
	defer r.Close()
	for i := 1; i <= 3; i++ {
		if err := w.WriteMessages(ctx, kafka.Message{Value: []byte(fmt.Sprint("order ", i))}); err != nil {
			return err
		}
		if _, err := r.ReadMessage(ctx); err != nil {
			return err
		}
	}
	return nil
}
