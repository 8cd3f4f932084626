// Command franz-go writes three orders, each with a deadline of 2 s. It logs an order that fails, and goes on.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders"), kgo.AllowAutoTopicCreation())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for _, order := range []string{"o-01", "o-02", "o-03"} {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		err := client.ProduceSync(ctx, kgo.StringRecord(order)).FirstErr()
		cancel()
		if err != nil {
			log.Printf("%s: %v", order, err)
		}
	}
}
