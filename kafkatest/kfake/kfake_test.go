package kfake_test

// Only the files fencepost_* have names that franz-go's kfake lacks. integration/kfake/test runs all other files against that package, too.

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A rig is a cluster with the topic orders, which has two partitions.
type rig struct {
	*kfake.Cluster
	t    *testing.T
	ctx  context.Context
	dial kgo.Opt
}

// virtually runs a test in virtual time.
func virtually(t *testing.T, name string, test func(*testing.T, rig), opts ...kfake.Opt) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var network kfake.VirtualNetwork
			r := start(t, append([]kfake.Opt{kfake.ListenFn(network.Listen), kfake.Ports(9092, 9192, 9000)}, opts...)...)
			r.dial = kgo.Dialer(network.DialContext)
			test(t, r)
		})
	})
}

func start(t *testing.T, opts ...kfake.Opt) rig {
	t.Helper()
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.SeedTopics(2, "orders")}, opts...)...)
	must(t, err)
	t.Cleanup(c.Close)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return rig{c, t, ctx, kgo.DialTimeout(time.Minute)}
}

// client returns a client that writes to the partition that a record names.
func (r rig) client(opts ...kgo.Opt) *kgo.Client {
	r.t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{
		r.dial, kgo.SeedBrokers(r.ListenAddrs()...), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableClientMetrics(),
	}, opts...)...)
	must(r.t, err)
	r.t.Cleanup(client.Close)
	return client
}

// send writes a record to partition 0.
func (r rig) send(client *kgo.Client) error {
	return client.ProduceSync(r.ctx, kgo.KeyStringRecord("key", "value")).FirstErr()
}

// end returns the high watermark of a partition of orders.
func (r rig) end(partition int32) int64 { return r.PartitionInfo("orders", partition).HighWatermark }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func want[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
