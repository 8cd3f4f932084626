// Package failing has tests that fail, for docs/go-test.md. The go command does not run it with ./...,
// because it is in a directory named testdata.
package failing

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// produce writes two orders.
func produce(t *testing.T, b *kafkatest.Broker, options ...kgo.Opt) {
	t.Helper()
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	for n := range 2 {
		order := kgo.KeyStringRecord(fmt.Sprintf("o-%d", n), fmt.Sprintf("order %d", n))
		if err := cl.ProduceSync(t.Context(), order).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestWithoutIdempotence(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Seed(42),
		kafkatest.Fault("disconnect after produce nth=2"))
	produce(t, b, kgo.DisableIdempotentWrite())
	b.CheckExactlyOnce(t, "orders")
}

func TestMisspelledTopic(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Seed(42),
		kafkatest.Fault("disconnect after produce topic=order"))
	produce(t, b)
	b.CheckExactlyOnce(t, "orders")
}
