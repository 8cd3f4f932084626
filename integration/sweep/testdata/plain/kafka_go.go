package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/segmentio/kafka-go"
)

func main() {
	writer := &kafka.Writer{
		Addr: kafka.TCP(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		// SETTINGS
	}
	defer writer.Close()
	for n := range 3 {
		message := kafka.Message{Topic: "orders", Key: fmt.Append(nil, "o-", n), Value: fmt.Append(nil, "order ", n)}
		if err := writer.WriteMessages(context.Background(), message); err != nil {
			log.Fatal(err)
		}
	}
}
