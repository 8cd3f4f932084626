// Command librdkafka writes six orders with an idempotent producer, and waits for each. While the client takes the topic for
// unknown, it sends the order again.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/confluentinc/confluent-kafka-go/kafka"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	producer, err := kafka.NewProducer(&kafka.ConfigMap{"bootstrap.servers": os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), "enable.idempotence": true})
	if err != nil {
		return err
	}
	defer producer.Close()
	for n := range 6 {
		order := fmt.Sprint("o-", n+1)
		err := send(producer, order)
		for isUnknownTopic(err) {
			time.Sleep(200 * time.Millisecond)
			err = send(producer, order)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func isUnknownTopic(err error) bool {
	failure, ok := errors.AsType[kafka.Error](err)
	return ok && (failure.Code() == kafka.ErrUnknownTopic || failure.Code() == kafka.ErrUnknownPartition)
}

func send(producer *kafka.Producer, order string) error {
	topic, delivered := "orders", make(chan kafka.Event, 1)
	message := &kafka.Message{TopicPartition: kafka.TopicPartition{Topic: &topic, Partition: kafka.PartitionAny}, Value: []byte(order)}
	if err := producer.Produce(message, delivered); err != nil {
		return err
	}
	return (<-delivered).(*kafka.Message).TopicPartition.Error
}
