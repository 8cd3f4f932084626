package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

func main() {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true // a SyncProducer needs it
	// SETTINGS
	producer, err := sarama.NewSyncProducer(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ","), config)
	if err != nil {
		log.Fatal(err)
	}
	defer producer.Close()
	for n := range 3 {
		key, value := sarama.StringEncoder(fmt.Sprint("o-", n)), sarama.StringEncoder(fmt.Sprint("order ", n))
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Key: key, Value: value}); err != nil {
			log.Fatal(err)
		}
	}
}
