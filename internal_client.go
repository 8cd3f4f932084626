package fencepost

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
)

// clientTimeout is how long withClient may take.
const clientTimeout = 5 * time.Second

// withClient calls use with a client for the broker's own requests, such as reading the groups for the web page or writing
// records that a test needs. They bypass the journal and the fault rules, so they do not change what a test sees.
func (b *Broker) withClient(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(ctx, clientTimeout)
	defer cancel()
	client, closeClient, err := b.openClient(options...)
	if err != nil {
		return err
	}
	defer closeClient()
	return use(ctx, client)
}

// openClient returns a client as for withClient, without a time limit.
func (b *Broker) openClient(options ...kgo.Opt) (client *kgo.Client, closeClient func(), err error) {
	if b.gateway != nil {
		client, err = kgo.NewClient(append(options, b.gateway.ClientOptions()...)...)
		return client, client.Close, err
	}
	server := wire.NewServer(b.broker, b.broker.TopicName, b.log)
	client, err = kgo.NewClient(append(options, kgo.SeedBrokers(inMemoryAddr(inMemory.Node)), kgo.ClientID("fencepost"),
		kgo.Dialer(func(_ context.Context, _, address string) (net.Conn, error) { return dial(server, inMemoryAt(address)) }))...)
	return client, func() {
		client.Close()
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		server.Shutdown(ctx)
	}, err
}

// inMemoryAt returns the broker with this address. It is the inverse of inMemoryAddr.
func inMemoryAt(address string) wire.AdvertisedAddr {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return inMemory.AddressOf(int32(n) - inMemory.Port + cluster.FirstNode)
}
