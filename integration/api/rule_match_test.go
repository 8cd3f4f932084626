package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestSilentBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Brokers(2), kafkatest.Fault("drop before * node=1 times=all"))
		for i, address := range b.Addrs() {
			client := newClient(t, b, kgo.Dialer(b.Dial), kgo.SeedBrokers(address))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			_, err := client.SeedBrokers()[0].Request(ctx, kmsg.NewPtrMetadataRequest())
			cancel()
			if isSilent := err != nil; isSilent != (i == 0) {
				t.Errorf("broker %d: got the error %v", i+1, err)
			}
		}
	})
}

// Each client sends the same bytes on a connection of its own.
func TestNewBatchAfterAcknowledgement(t *testing.T) {
	for name, tt := range map[string]struct {
		isReset bool
		wantNew int
	}{
		"the acknowledgement has arrived": {false, 2},
		"a reset may have discarded it":   {true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1),
					kafkatest.Fault("observe before produce topic=orders batch=new name=new"))
				now := time.Now()
				first := newClient(t, b, kgo.Dialer(b.Dial), kgo.DisableIdempotentWrite())
				first.ProduceSync(t.Context(), &kgo.Record{Timestamp: now})
				if tt.isReset {
					b.Fault("disconnect before produce topic=audit")
					first.ProduceSync(t.Context(), &kgo.Record{Topic: "audit"})
				}
				newClient(t, b, kgo.Dialer(b.Dial), kgo.DisableIdempotentWrite()).ProduceSync(t.Context(), &kgo.Record{Timestamp: now})
				if got, err := b.Fired("new"); got != tt.wantNew || err != nil {
					t.Errorf("%d new batches (%v), want %d", got, err, tt.wantNew)
				}
			})
		})
	}
}
