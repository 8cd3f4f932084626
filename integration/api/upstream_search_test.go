package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestUpstreamLargeLog loses responses in front of a large log. The gateway searches the log for the batches, but must not read all of
// it for each.
func TestUpstreamLargeLog(t *testing.T) {
	const records, size, lost = 30, 500_000, 10
	for _, tt := range []struct {
		name      string
		byGateway bool // the log was written through the gateway
		limit     int64
		stallAt   int64 // the connection that reads this byte gets no further one; 0 for none
	}{
		{"written through the gateway", true, size, 0},
		{"written by other programs", false, 2 * records * size, 0},
		{"a connection stalls near the end", false, (records + 20) * size, (records - 2) * size},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.stallAt > 0 { // waits for a timeout
				tier.Need(t, tier.EndToEnd)
			}
			t.Parallel()
			var read atomic.Int64
			cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
			gateway := kafkatest.RunT(t, stallingUpstream(cluster, &read, tt.stallAt))
			written := cluster
			if tt.byGateway {
				written = gateway
			}
			writer := newClient(t, written, kgo.ProducerBatchCompression(kgo.NoCompression()))
			for i := range records {
				if err := writer.ProduceSync(t.Context(), kgo.KeyStringRecord(fmt.Sprint("large-", i), strings.Repeat("x", size))).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			writer.Close()
			if err := cluster.Fault("disconnect after produce attempt=1 times=all"); err != nil {
				t.Fatal(err)
			}
			read.Store(0)
			client := newClient(t, gateway)
			produce(t, client, 0, lost)
			client.Close()
			server.Of(gateway).Finish(t.Context())
			if n := read.Load(); n > tt.limit {
				t.Errorf("the gateway has read %d bytes after %d lost responses, want at most %d", n, lost, tt.limit)
			}
			gateway.CheckExactlyOnce(t, "orders")
		})
	}
}

// TestUpstreamLateRetry loses the responses to a batch and to its retry. Meanwhile another producer writes, so the batch is stored before
// offsets that the gateway knew when it sent the retry.
func TestUpstreamLateRetry(t *testing.T) {
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce client=late times=2"))
	gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()), kafkatest.Fault("hold before produce client=late attempt=2 name=retry"))
	late := newClient(t, gateway, kgo.ClientID("late"))
	late.Produce(t.Context(), kgo.StringRecord("late"), nil)
	if err := gateway.WaitFired(t.Context(), "retry", 1); err != nil {
		t.Fatal(err)
	}
	produce(t, newClient(t, gateway), 0, 3)
	if err := gateway.Release("retry"); err != nil {
		t.Fatal(err)
	}
	if err := late.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	gateway.CheckExactlyOnce(t, "orders")
	for _, e := range gateway.Events() {
		if e.Client == "late" && e.Result.BaseOffset != 0 {
			t.Errorf("got the event %v, want offset 0", e)
		}
	}
}

// TestUpstreamLateResult loses a Produce request, and finds the retry in the log when the client has long gone on. The batch must not
// count twice.
func TestUpstreamLateResult(t *testing.T) {
	const records = 50
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect before produce"), kafkatest.Fault("hold before fetch name=search"))
	gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
	client := newClient(t, gateway)
	produce(t, client, 0, records)
	if err := cluster.WaitFired(t.Context(), "search", 1); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Release("search"); err != nil {
		t.Fatal(err)
	}
	client.Close()
	server.Of(gateway).Finish(t.Context())
	v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil {
		t.Fatal(err)
	}
	if n := v.Topics[0].Counts.Records; n != records {
		t.Errorf("got %d records, want %d", n, records)
	}
}

// TestUpstreamFinishAndClose checks that Close does not read the log again after Finish.
func TestUpstreamFinishAndClose(t *testing.T) {
	var read atomic.Int64
	gateway := kafkatest.RunT(t, countingUpstream(kafkatest.RunT(t, kafkatest.Topic("orders", 1)), &read))
	client := newClient(t, gateway)
	produce(t, client, 0, 1)
	client.Close()
	server.Of(gateway).Finish(t.Context())
	read.Store(0)
	gateway.Close()
	if n := read.Load(); n > 0 {
		t.Errorf("Close has read %d bytes from the cluster, want 0", n)
	}
}

// countingUpstream returns the option Upstream, and counts the bytes that are read from the cluster.
func countingUpstream(cluster *kafkatest.Broker, read *atomic.Int64) kafkatest.Option {
	return stallingUpstream(cluster, read, 0)
}

// stallingUpstream is countingUpstream with one connection that stalls, when so many bytes have been read in all.
func stallingUpstream(cluster *kafkatest.Broker, read *atomic.Int64, stallAt int64) kafkatest.Option {
	return upstreamWithDialer(cluster, func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		return countingConn{c, read, stallAt}, err
	})
}

// A countingConn counts the bytes that are read from a connection.
type countingConn struct {
	net.Conn
	read    *atomic.Int64
	stallAt int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if total := c.read.Add(int64(n)); total-int64(n) < c.stallAt && c.stallAt <= total {
		_, err = io.Copy(io.Discard, c.Conn) // until the deadline or Close
		return 0, cmp.Or(err, io.EOF)
	}
	return n, err
}
