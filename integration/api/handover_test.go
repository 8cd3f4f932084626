package api

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestFetchOfClosedConsumer has consumers that follow each other. The last Fetch of each still waits when the next record comes.
func TestFetchOfClosedConsumer(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error REQUEST_TIMED_OUT after produce"))
	open := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	producer := open(kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))
	for i := range 20 {
		if err := producer.ProduceSync(t.Context(), kgo.StringRecord(fmt.Sprint("o-", i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
		consumer := open(kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit())
		if err := consumer.CommitRecords(t.Context(), consumer.PollFetches(t.Context()).Records()...); err != nil {
			t.Fatal(err)
		}
		consumer.Close()
	}
	b.CheckExactlyOnce(t, "orders")
}
