package api

import (
	"context"
	"fmt"
	"net"
	"sync"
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
		var dialer awaitedDialer
		consumer := open(kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit(), kgo.Dialer(dialer.dial))
		if err := consumer.CommitRecords(t.Context(), consumer.PollFetches(t.Context()).Records()...); err != nil {
			t.Fatal(err)
		}
		consumer.Close()
		dialer.open.Wait()
	}
	b.CheckExactlyOnce(t, "orders")
}

// An awaitedDialer counts its open sockets. franz-go's Close may return while another goroutine has yet to close that of a
// cancelled Fetch, and the broker then really sends the next record there.
type awaitedDialer struct{ open sync.WaitGroup }

func (d *awaitedDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	d.open.Add(1)
	return awaitedConn{conn, sync.OnceValue(func() error {
		defer d.open.Done()
		return conn.Close()
	})}, nil
}

type awaitedConn struct {
	net.Conn
	close func() error
}

func (c awaitedConn) Close() error { return c.close() }
