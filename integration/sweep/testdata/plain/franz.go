package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const _ = time.Second // for the settings

func main() {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		// SETTINGS
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for n := range 3 {
		record := &kgo.Record{Topic: "orders", Key: fmt.Append(nil, "o-", n), Value: fmt.Append(nil, "order ", n)}
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			log.Fatal(err)
		}
	}
}
