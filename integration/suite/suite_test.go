// Package suite has the TestMain of the manual. TestRunSuite in the package api has the suites that fail.
package suite

import (
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestMain(m *testing.M) {
	os.Exit(kafkatest.RunSuite(m))
}

func TestSend(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("order 1")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if fired, err := b.Fired(""); fired != 2 || err != nil {
		t.Errorf("the suite's rules have fired %d times (%v), want 2", fired, err)
	}
}
