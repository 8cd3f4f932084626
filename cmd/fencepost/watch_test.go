package main

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestWatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce nth=2"))
		var out strings.Builder
		var w watcher
		w.start(t.Context(), b, &out)
		producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.DefaultProduceTopic("orders"))
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		for _, value := range []string{"a", "b", "c"} {
			if err := producer.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		w.stop()
		const want = "fencepost: fault fired: 1 record for orders-0 (producer 1000, epoch 0, sequence 1), accepted at offset 1; connection closed\n" +
			"fencepost: retry recognized: 1 record for orders-0 (producer 1000, epoch 0, sequence 1), duplicate of base offset 1; acknowledged\n"
		if out.String() != want {
			t.Errorf("got\n%swant\n%s", &out, want)
		}
	})
}

func TestWatcherShowsRejectedBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic(sequencesTopic, 1), kafkatest.Fault("delay 1s before produce nth=3"))
		var out strings.Builder
		var w watcher
		w.start(t.Context(), b, &out)
		cl, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.MaxVersions(versionsWithTopicNames()))
		if err != nil {
			t.Fatal(err)
		}
		defer cl.Close()
		d := demo{ctx: t.Context()}
		for _, batch := range []demoBatch{{epoch: 1, first: 0, records: 1}, {epoch: 1, first: 5, records: 2}, {epoch: 0, first: 1, records: 1}} {
			if err := d.send(cl, encodeBatch(1000, batch)); err != nil {
				t.Fatal(err)
			}
		}
		w.stop()
		const want = "fencepost: not stored: 2 records for payments-0 (producer 1000, epoch 1, sequence 5 to 6), out of order: expected 1, got 5; error OUT_OF_ORDER_SEQUENCE_NUMBER\n" +
			"fencepost: not stored: 1 record for payments-0 (producer 1000, epoch 0, sequence 1), fenced by epoch 1; error INVALID_PRODUCER_EPOCH\n"
		if out.String() != want {
			t.Errorf("got\n%swant\n%s", &out, want)
		}
	})
}

func TestWatcherLimitsItsLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := make(chan kafkatest.Event, 100)
		for range cap(events) {
			events <- kafkatest.Event{Missed: 1}
		}
		close(events)
		var out strings.Builder
		printFaults(&out, events)
		if strings.Count(out.String(), "\n") != maxWatchedLines+1 || !strings.HasSuffix(out.String(), "and 190 more events\n") {
			t.Error(out.String())
		}
	})
}
