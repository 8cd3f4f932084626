package kafkatest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// README.md and docs/go-test.md show this test.
func TestLostAck(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1),
		kafkatest.Fault("disconnect after produce attempt=1 times=all"))

	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10*time.Millisecond)) // retry at once instead of after 5 s
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}

	b.CheckExactlyOnce(t, "orders")
}

func TestFailover(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
	producer, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(b.Bootstrap(), ",")...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()

	leader := b.Leader("orders", 0)
	if err := b.CrashBroker(leader, kafkatest.Crash{Down: time.Second}); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	b.CheckExactlyOnce(t, "orders")
}
