package kafkatest

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// Brokers sets the number of brokers in the cluster, 1 to 9. The default is 1. They have the ids 1, 2
// and so on, and their ports follow each other. Topics get three replicas, or as many as there are
// brokers.
func Brokers(n int) Option {
	return func(c *server.Config) error {
		if n < 1 || n > cluster.MaxBrokers {
			return fmt.Errorf("invalid number of brokers %d: want 1 to %d", n, cluster.MaxBrokers)
		}
		c.Broker.Brokers = n
		return nil
	}
}

// Addr returns the bootstrap address for clients, HOST:PORT. If there are several brokers, it is that
// of broker 1; see Bootstrap.
func (b *Broker) Addr() string { return b.server.Bootstrap()[0] }

// Bootstrap returns the addresses of all brokers, HOST:PORT,HOST:PORT. Most clients call this setting
// bootstrap.servers.
func (b *Broker) Bootstrap() string { return strings.Join(b.server.Bootstrap(), ",") }

// Addrs returns the addresses of all Kafka listeners, in the order of the Listen options. With several brokers,
// each option has an address for each broker. Without a listener, as with InMemory, they are the addresses for Dial.
func (b *Broker) Addrs() []string {
	if all := b.server.Host.Addrs(); len(all) > 0 {
		return all
	}
	return b.server.Bootstrap()
}

// HTTPAddr returns the address of the page and the HTTP API, or "" without the option fencepost.HTTP.
func (b *Broker) HTTPAddr() string { return b.server.HTTPAddr }

// RegistryURL returns the URL of the schema registry, such as "http://127.0.0.1:8081", or "" without the option fencepost.Registry.
func (b *Broker) RegistryURL() string { return b.server.RegistryURL }

// Advertise changes the address, HOST:PORT, that the first listener gives to clients that connect from now
// on. With several brokers, it is the address of broker 1, and the others have the ports after it. Advertise is for a
// container whose port is known only after the start. Otherwise use the option Listen.
func (b *Broker) Advertise(address string) error {
	name, number, err := parseAdvertised(address)
	if err != nil {
		return err
	}
	return b.server.Host.Advertise(name, number)
}

// Dial connects to the broker in memory, and can be passed to kgo.Dialer. The address selects one of several
// brokers, see Bootstrap. An unknown address means broker 1.
func (b *Broker) Dial(_ context.Context, _, address string) (net.Conn, error) {
	if b.server.Config.SASL {
		return b.server.Host.Dial(address, b.server.Config.Users)
	}
	return b.server.Host.Dial(address, nil)
}

// Connections returns the number of open client connections, and of all that were opened.
func (b *Broker) Connections() (open, opened int64) { return b.server.Wire.Connections() }

// A Crash says how a broker crashes. The zero value is a crash that the others notice at once, and
// that lasts until StartBroker.
//
//	Detect time.Duration  // until the other brokers notice
//	Down time.Duration    // until the broker starts again
type Crash = cluster.Crash

// CrashBroker resets the connections of a broker and closes its port. Requests that it is handling
// get no response. Then other brokers lead its partitions and coordinate its groups and transactions,
// as far as they have replicas.
func (b *Broker) CrashBroker(id int, c Crash) error {
	return b.server.Host.Crash(int32(id), c, wire.Firing{Rule: fmt.Sprintf("crash of broker %d", id)})
}

// StopBroker shuts a broker down gracefully: other brokers take over first, and requests in flight get
// a response.
func (b *Broker) StopBroker(id int) error { return b.server.Host.StopBroker(id) }

// StartBroker starts a broker that was stopped or has crashed. It has the same address, and still knows
// all records, groups, transactions and producers. Only a topic that sets unclean.leader.election.enable can lose records then.
func (b *Broker) StartBroker(id int) error { return b.server.Host.StartBroker(id) }

// MoveLeader lets another broker lead a partition. to is the id of that broker, which has to be alive and have a
// replica. If to is 0 and no broker has that id, the next living replica becomes the leader.
func (b *Broker) MoveLeader(topic string, partition, to int) error {
	return b.server.Host.MoveLeader(topic, int32(partition), int32(to))
}

// Leader returns the id of the broker that leads a partition, -1 if the partition is offline or does not exist.
func (b *Broker) Leader(topic string, partition int) int {
	for _, p := range b.server.Backend.Partitions() {
		if p.Topic == topic && int(p.Partition) == partition {
			return int(p.Leader)
		}
	}
	return cluster.NoLeader
}

// A ClusterStatus has the state of all brokers and the leaders of all partitions.
//
//	Brokers []struct
//	    ID int32
//	    Addresses []string
//	    Running bool
//	    Leads int        // the number of partitions
//	Partitions []struct  // sorted by topic and number
//	    Topic string
//	    Leader int32     // -1 if all replicas are down
//	    Partition, LeaderEpoch int32
//	    Replicas, ISR []int32
type ClusterStatus = cluster.Status

// Cluster returns the state of all brokers and the leaders of all partitions.
func (b *Broker) Cluster() ClusterStatus { return b.server.Host.Cluster() }
