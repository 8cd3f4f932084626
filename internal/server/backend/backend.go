// Package backend hides how the brokers in memory differ from the gateway to a real cluster. It has the Backend of the first, and
// the package realcluster has that of the second.
package backend

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Backend is the end of the chain: the brokers in memory, or the gateway to a real cluster.
type Backend interface {
	wire.Handler
	Nodes() []int32 // the ids of all brokers, sorted
	TopicName(id [16]byte) string
	EachTopic(yield func(name string, partitions int, records int64))
	HasTopic(name string) bool // reports whether EachTopic yields it
	CreateTopic(name string, partitions int32, configs map[string]string) error
	Partitions() []cluster.PartitionStatus
	Producers(topic string, partition int32) ([]producer.Memory, bool)
	SetAlive(id int32, alive bool) (moved int, stuck []string)
	MoveLeader(topic string, partition, to int32) error
	MoveCoordinator(group, transactionalID string) error
	Rebalance(group string) error

	// Attach connects the handlers before the backend. It has to be called before the first request.
	Attach(*journal.Journal, *wire.Server, *fault.Injector)
	// IsReal reports whether other clients may use the cluster, and it keeps what earlier runs have written.
	IsReal() bool
	// Memory returns the brokers in memory, or an error that says that what is not possible.
	Memory(what string) (*broker.Broker, error)
	// OpenClient returns a client whose requests bypass the handlers before the backend. They bypass the protection of a real cluster, too.
	// So before a change, its user has to ask CheckChange, ServesMember or ServesProducer.
	OpenClient(options ...kgo.Opt) (client *kgo.Client, closeClient func(), err error)
	CheckChange(context.Context, protect.Resource) error
	// These report whether a client has connected to this process, and not directly to a real cluster.
	ServesMember(group, id string) bool
	ServesProducer(transactionalID string, producerID int64, epoch int16) bool

	// These have an effect only in memory.
	SetCrashed(id int32)
	RemovePendingMembers(group string)
	ExpireTransaction(transactionalID string) bool
	ExpireOffsets()
	DisableCompaction(reason error)
	Retention(topic string) (ms int64)
	ProducerTag() producer.Tag

	// These have a result only for a real cluster.
	PortOrder() PortOrder
	Unreachable() error
	RetriedInits() int

	// Drain waits until the clients have closed their connections, and Settle then until the results of their requests are known.
	Drain(ctx context.Context)
	Settle(ctx context.Context)
	// StopWaiting is called before the server shuts down, and Close after that.
	StopWaiting()
	Close(ctx context.Context)
}

// A PortOrder is the order of the brokers' ports, see wire.AdvertisedAddr.
type PortOrder = interface{ PortIndex(node int32) int32 }
