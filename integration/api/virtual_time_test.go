package api

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestInMemoryCompression runs several synctest bubbles, because pooled decoders must not belong
// to the bubble that created them.
func TestInMemoryCompression(t *testing.T) {
	for name, codec := range map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	} {
		for range 3 {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1))
					cl := newClient(t, b, kgo.Dialer(b.Dial), kgo.ProducerBatchCompression(codec))
					for range 3 {
						if err := cl.ProduceSync(t.Context(), &kgo.Record{Value: make([]byte, 2000)}).FirstErr(); err != nil {
							t.Error(err)
						}
					}
					cl.Close()
				})
			})
		}
	}
}

// Virtual time begins in the year 2000. As in Kafka, a timestamp more than an hour ahead is rejected, unless a config allows it.
func TestTodayInVirtualTime(t *testing.T) {
	today := time.Now()
	for config, want := range map[string]error{
		"num.partitions=1": kerr.InvalidTimestamp,
		"log.message.timestamp.after.max.ms=9223372036854775807": nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.BrokerConfig(config))
			if err := pipedClient(t, b).ProduceSync(t.Context(), &kgo.Record{Timestamp: today}).FirstErr(); !errors.Is(err, want) {
				t.Errorf("with %s: got %v, want %v", config, err, want)
			}
		})
	}
}

func TestVerdictWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wait = 20 * time.Second
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1),
			kafkatest.VerdictWait(wait), kafkatest.Fault("disconnect after produce times=all"))
		cl := newClient(t, b, kgo.Dialer(b.Dial), kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Value: []byte("v")}).FirstErr(); err == nil {
			t.Error("the client got a response")
		}
		cl.Close()
		start, f := time.Now(), fakeT{}
		b.CheckExactlyOnce(&f, "orders")
		if took := time.Since(start); took != wait {
			t.Errorf("CheckExactlyOnce took %s in the bubble, want %s", took, wait)
		}
		wantVerdict(t, b, verdict.Unconfirmed)
		if len(f.errors) != 1 {
			t.Errorf("got errors %q, want one", f.errors)
		}
	})
}
