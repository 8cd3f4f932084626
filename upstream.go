package fencepost

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/upstream"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// Upstream passes all requests on to a real Kafka cluster instead of brokers in memory. addresses are those of some
// of its brokers, HOST:PORT,HOST:PORT. Clients connect to this process, which has a port for each broker.
//
// The files, at most one, are properties of a client that say how to connect, with fencepost's own credentials. See
// docs/gateway.md. Without addresses, those of the file apply.
func Upstream(addresses string, files ...string) Option {
	return func(c *config) (err error) {
		if len(files) > 1 {
			return fmt.Errorf("invalid number of properties files %d: want one, or none", len(files))
		}
		c.upstream, err = upstream.Read(strings.Join(files, ""), addresses)
		return err
	}
}

// A backend is the end of the chain: the brokers in memory, or the gateway to a real cluster.
type backend interface {
	wire.Handler
	Nodes() []int32 // the ids of all brokers, sorted
	TopicName(id [16]byte) string
	EachTopic(yield func(name string, partitions int, records int64))
	CreateTopic(name string, partitions int32, configs map[string]string) error
	Partitions() []cluster.PartitionStatus
	Producers(topic string, partition int32) ([]producer.Memory, bool)
	SetAlive(id int32, alive bool) (moved int, stuck []string)
	MoveLeader(topic string, partition, to int32) error
	MoveCoordinator(group, transactionalID string) error
	Rebalance(group string) error
}

func (b *Broker) openBackend() error {
	c := b.config
	if c.upstream == nil {
		b.broker = broker.New(c.broker)
		return nil
	}
	if unused := c.upstream.Unused; unused != nil {
		c.log.Warn("the properties file has no effect", zap.String("problem", unused.Problem), zap.String("try", unused.Try))
	}
	g, err := gateway.New(context.Background(), gateway.Options{
		Upstream: c.upstream, NewBroker: b.listenFor, SetReachable: b.setReachable, IsOwn: b.isOwn, Log: c.log,
		TopicReplaced: func(name string) { b.journal.DeleteTopic(name) }, // the journal does not exist yet
	})
	if err != nil {
		return err
	}
	b.broker, b.gateway = g, g
	return nil
}

// isOwn reports whether a port of this process has the address.
func (b *Broker) isOwn(a *net.TCPAddr) bool {
	return slices.ContainsFunc(b.allPorts(), func(p *port) bool {
		own := p.Addr.(*net.TCPAddr)
		return own.Port == a.Port && (own.IP.IsUnspecified() || own.IP.Equal(a.IP))
	})
}

// UpstreamError returns why a broker of the real cluster cannot be reached, nil if all can. See Upstream.
func (b *Broker) UpstreamError() error {
	if b.gateway == nil {
		return nil
	}
	return b.gateway.Unreachable()
}

// setReachable closes the port of a broker of a real cluster while fencepost cannot connect to the broker. Open connections stay
// open, because they may still work, for example if only the name server failed. Those to a broker that is down end by themselves.
func (b *Broker) setReachable(id int32, reachable bool) {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	o := b.outages[id]
	switch {
	case b.closed:
	case !reachable && o == nil:
		b.server.ClosePorts(id)
		o = b.beginOutageLocked(id)
		o.noticed, o.unreachable = true, true
	case reachable && o != nil && o.unreachable:
		b.restartLocked(id, o)
	}
}
