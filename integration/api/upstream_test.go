package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// upstreamWithDialer is the option Upstream for tests that watch or disturb the connections to the cluster.
func upstreamWithDialer(cluster *kafkatest.Broker, dial func(ctx context.Context, network, address string) (net.Conn, error)) kafkatest.Option {
	return upstreamWith(&upstream.Config{Seeds: []string{cluster.Addr()}, Dialer: dial})
}

// A second broker stands for the real cluster.
func TestUpstream(t *testing.T) {
	run := func(t *testing.T, options ...kafkatest.Option) (cluster, gateway *kafkatest.Broker) {
		cluster = kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
		return cluster, kafkatest.RunT(t, append(options, fencepost.Upstream(cluster.Bootstrap()))...)
	}
	t.Run("an idempotent producer", func(t *testing.T) {
		cluster, gateway := run(t, kafkatest.Fault(loseEveryAck))
		produce(t, newClient(t, gateway), 0, 20)
		gateway.CheckExactlyOnce(t, "orders")
		if stored, err := cluster.Records("orders"); len(stored) != 20 {
			t.Errorf("the cluster has %d records (%v), want 20", len(stored), err)
		}
		if read, err := gateway.Records("orders"); len(read) != 20 {
			t.Errorf("%d records were read through the gateway (%v), want 20", len(read), err)
		}
	})
	t.Run("a producer without idempotence", func(t *testing.T) {
		_, gateway := run(t, kafkatest.Fault(loseEveryAck))
		produce(t, newClient(t, gateway, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())), 0, 3)
		v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
		if err != nil {
			t.Fatal(err)
		}
		if len(v.Topics) != 1 || v.Topics[0].Totals[verdict.Duplicated] != 3 {
			t.Errorf("got %s, want 3 duplicated records", v)
		}
	})
	t.Run("the topic has records of earlier runs", func(t *testing.T) {
		cluster, gateway := run(t, kafkatest.Identity("key"))
		produce(t, newClient(t, cluster), 0, 3)
		produce(t, newClient(t, gateway), 0, 3)
		gateway.CheckExactlyOnce(t, "orders")
	})
	t.Run("two runs on one topic", func(t *testing.T) {
		_, gateway := run(t, kafkatest.Identity("key"), kafkatest.ExpectRecords("orders", 3))
		for range 2 {
			gateway.Reset()
			produce(t, newClient(t, gateway), 0, 3)
			gateway.CheckExactlyOnce(t, "orders")
		}
	})
	t.Run("the workload of a cluster that has just started", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error COORDINATOR_LOAD_IN_PROGRESS before init_producer_id"))
		gateway := kafkatest.RunT(t, launch.CountWorkload, fencepost.Upstream(cluster.Addr()))
		produce(t, newClient(t, gateway), 0, 3)
		if w := launch.Workload(gateway); w.Inits != 1 || w.HandledInits != 1 || w.Produces != 3 {
			t.Errorf("got %+v, want 1 InitProducerId request and 3 Produce requests", w)
		}
		gateway.ClearFaults() // the rules of CountWorkload never fire
	})
	t.Run("a consumer group", func(t *testing.T) {
		_, gateway := run(t)
		produce(t, newClient(t, gateway), 0, 20)
		consumer := newClient(t, gateway, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		for n := 0; n < 20; {
			f := consumer.PollFetches(t.Context())
			if err := f.Err(); err != nil {
				t.Fatal(err)
			}
			n += f.NumRecords()
		}
		if err := consumer.CommitUncommittedOffsets(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// The response of the cluster is lost, or leaves open whether a batch is stored. The gateway finds out what became of the batches.
func TestUpstreamWithoutResponse(t *testing.T) {
	nonidempotent := []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}
	once := append([]kgo.Opt{kgo.RecordRetries(0)}, nonidempotent...)
	for _, tt := range []struct {
		name   string
		fault  string
		client []kgo.Opt
		state  verdict.State
		kind   verdict.Kind // of the finding, if there is one
		time   int64        // in milliseconds, 0 for now
	}{
		{"an idempotent producer tries again", "disconnect after produce", nil, verdict.ExactlyOnce, "", 0},
		{"a plain producer tries again", "disconnect after produce", nonidempotent, verdict.NotExactlyOnce, verdict.Duplicated, 0},
		{"a plain producer tries again, and the cluster lost the request", "disconnect before produce", nonidempotent, verdict.ExactlyOnce, "", 0},
		{"a plain producer tries again after a false error", "error REQUEST_TIMED_OUT after produce", nonidempotent, verdict.NotExactlyOnce, verdict.Duplicated, 0},
		{"a producer gives up", "disconnect after produce", once, verdict.NotExactlyOnce, verdict.Unconfirmed, 0},
		{"a producer gives up, and the cluster lost the request", "disconnect before produce", once, verdict.NotExactlyOnce, verdict.Missing, 0},
		{"a producer gives up a record without a timestamp", "disconnect after produce", once, verdict.NotExactlyOnce, verdict.Unconfirmed, -1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			cluster := meanDamage(t, kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault)))
			gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
			client := newClient(t, gateway, tt.client...)
			record := kgo.KeyStringRecord("o-0", "order 0")
			if tt.time != 0 {
				record.Timestamp = time.UnixMilli(tt.time)
			}
			client.ProduceSync(t.Context(), record)
			client.Close()
			server.Of(gateway).Finish(t.Context())
			v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			if v.State != tt.state || tt.kind != "" && v.Topics[0].Totals[tt.kind] != 1 {
				t.Errorf("got %s, want %s %s", v, tt.state, tt.kind)
			}
		})
	}
	t.Run("the log cannot be read", func(t *testing.T) {
		cluster := meanDamage(t, kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce"),
			kafkatest.Fault("error TOPIC_AUTHORIZATION_FAILED before fetch times=all")))
		gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
		client := newClient(t, gateway, nonidempotent...)
		produce(t, client, 0, 1)
		client.Close()
		server.Of(gateway).Finish(t.Context())
		v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
		if err != nil {
			t.Fatal(err)
		}
		if len(v.Topics) != 1 || v.Topics[0].State != kafkatest.Pending || v.Topics[0].Counts.Unknown != 1 {
			t.Errorf("got %s, want a pending topic with one unknown batch", v)
		}
	})
}

func TestUpstreamBrokers(t *testing.T) {
	t.Run("one joins later", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
		if err := cluster.StopBroker(3); err != nil {
			t.Fatal(err)
		}
		gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Bootstrap()))
		if got := len(gateway.Addrs()); got != 2 {
			t.Fatalf("the gateway has %d ports, want 2", got)
		}
		if err := errors.Join(cluster.StartBroker(3), cluster.MoveLeader("orders", 0, 3)); err != nil {
			t.Fatal(err)
		}
		produce(t, newClient(t, gateway, kgo.RecordPartitioner(kgo.RoundRobinPartitioner())), 0, 6)
		if got := len(gateway.Addrs()); got != 3 {
			t.Errorf("the gateway has %d ports, want 3", got)
		}
		gateway.CheckExactlyOnce(t, "orders")
	})
	t.Run("one goes down and comes back", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("crash 500ms after produce nth=2"))
		gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
		produce(t, newClient(t, gateway), 0, 4)
		gateway.CheckExactlyOnce(t, "orders")
	})
	t.Run("one cannot be reached for a moment", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
		var fails atomic.Bool
		gateway := kafkatest.RunT(t, upstreamWithDialer(cluster, func(ctx context.Context, network, address string) (net.Conn, error) {
			if fails.CompareAndSwap(true, false) {
				return nil, errors.New("no such host")
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		}))
		connect := func() net.Conn {
			c, err := net.Dial("tcp", gateway.Addr())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return c
		}
		ask := func(c net.Conn) error {
			_, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1))
			if err == nil {
				_, err = readFrame(c)
			}
			return err
		}
		first, second := connect(), connect()
		if err := ask(first); err != nil {
			t.Fatal(err)
		}
		fails.Store(true)
		if ask(second) == nil {
			t.Error("a client got a response without a connection to the broker")
		}
		if err := ask(first); err != nil {
			t.Errorf("another connection to the broker has ended, too: %v", err)
		}
		produce(t, newClient(t, gateway), 0, 1) // the port opens again
	})
	t.Run("a fault rule crashes one", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
		gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Bootstrap()), kafkatest.Fault("crash 100ms after produce nth=2"))
		produce(t, newClient(t, gateway), 0, 6)
		gateway.CheckExactlyOnce(t, "orders")
		if v, err := cluster.Verdict(t.Context(), kafkatest.Query{}); err != nil || v.Cluster.Crashes > 0 {
			t.Errorf("a broker of the cluster itself crashed (%v):\n%s", err, v)
		}
	})
	t.Run("leaders cannot move", func(t *testing.T) {
		cluster := kafkatest.RunT(t, kafkatest.Brokers(3))
		gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Bootstrap()))
		if err := gateway.Fault("move before produce"); err == nil || !strings.Contains(err.Error(), "not possible on a real cluster") {
			t.Errorf("got the error %v", err)
		}
	})
}

// TestUpstreamInFlight loses responses while more requests are in flight, and compares the verdict with the log.
func TestUpstreamInFlight(t *testing.T) {
	const records = 300
	for name, options := range map[string][]kgo.Opt{
		"an idempotent producer":             nil,
		"a producer without idempotence":     {kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5)},
		"one that waits only for the leader": {kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5), kgo.RequiredAcks(kgo.LeaderAck())},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := meanDamage(t, kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce every=9 times=all")))
			gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
			client := newClient(t, gateway, append(options, kgo.ProducerBatchMaxBytes(1024))...)
			for i := range records {
				client.Produce(t.Context(), kgo.KeyStringRecord(fmt.Sprintf("o-%d", i), strings.Repeat("x", 100)), func(_ *kgo.Record, err error) {
					if err != nil {
						t.Error(err)
					}
				})
			}
			if err := client.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}
			client.Close()
			server.Of(gateway).Finish(t.Context())
			v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			copies := map[string]int{}
			stored, err := cluster.Records("orders")
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range stored {
				copies[string(r.Key)]++
			}
			duplicated := 0
			for _, n := range copies {
				if n > 1 {
					duplicated++
				}
			}
			if got := v.Topics[0].Totals[verdict.Duplicated]; got != duplicated || len(copies) != records || v.Topics[0].State == kafkatest.Pending {
				t.Errorf("%d of %d records are stored more than once, and the verdict is %s", duplicated, len(copies), v)
			}
			t.Logf("%d batches, %d records stored more than once", v.Topics[0].Counts.Batches, duplicated)
		})
	}
}
