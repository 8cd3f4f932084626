// Package container has the manual's TestMain for a suite that has had one Kafka container.
package container

import (
	"log"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

var brokers []string

func TestMain(m *testing.M) {
	b, err := kafkatest.Run()
	if err != nil {
		log.Fatal(err)
	}
	brokers = b.Addrs()
	os.Exit(kafkatest.RunSuite(m))
}

func TestSend(t *testing.T) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(t.Name())}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}
