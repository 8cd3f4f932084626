package kafkatest

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Group is a consumer group with its members and its committed offsets.
//
//	Name string
//	State string  // as Kafka names it, such as Stable
//	Type string   // "share", "streams", or "" for any other
//	Members []Member
//	Partitions []GroupPartition
type Group = admin.Group

// A GroupPartition is how far a group has come in a partition.
//
//	Topic string
//	Partition int32
//	Committed int64  // -1 without a commit
//	Lag int64
//	Position int64   // the offset that its member has last asked for, or -1
type GroupPartition = admin.GroupPartition

// A Member is a member of a consumer group.
//
//	ID, ClientID, InstanceID string
//	Partitions map[string][]int32    // its assignment, by topic
type Member = admin.Member

// Groups returns all consumer groups, sorted by name.
func (b *Broker) Groups(ctx context.Context) ([]Group, error) { return b.server.Client.Groups(ctx) }

// A Position is the offset that a client asked for in its last Fetch request for a partition.
//
//	ClientID, Topic string
//	Partition int32
//	Offset int64
//	Time time.Time
type Position = admin.Position

// Positions returns the position of each client id in each partition that it has fetched, also of consumers without a group.
func (b *Broker) Positions() []Position { return b.server.Positions.All() }

// RemoveMembers removes members from a consumer group, as if their sessions had ended. Their partitions are free at
// once. Each member is given by its id or its instance id. A member that is still alive joins again.
//
// Without members it removes all that are not static. The brokers in memory then also forget the clients that
// have got a member id and have not joined with it, because a rebalance would wait for them.
// In front of a real cluster, it removes only members that have connected to this Broker.
func (b *Broker) RemoveMembers(ctx context.Context, group string, members ...string) error {
	return b.server.Client.RemoveMembers(ctx, group, members...)
}

// Rebalance makes a consumer group rebalance, as when a member joins or leaves. The members notice it
// with their next heartbeat. It returns an error if the group has no members.
func (b *Broker) Rebalance(group string) error { return b.server.Backend.Rebalance(group) }

// WaitAssigned waits until a consumer group is stable with at least so many members, and they have all partitions of their topics.
// If ctx ends first, the error says what is missing.
// A member that begins at the latest offset can still miss the next records, because it looks that offset up afterwards.
func (b *Broker) WaitAssigned(ctx context.Context, group string, members int) error {
	if members < 1 {
		return fmt.Errorf("invalid number of members %d: want 1 or more", members)
	}
	return b.server.Client.Wait(ctx, func(client *kgo.Client) admin.Condition { return admin.Assigned(client, group, members) })
}

// WaitConsumed waits until a consumer group has committed its offsets past the last record in each partition of a topic. Records
// of aborted and open transactions do not count. If ctx ends first, the error names the partitions that are behind.
func (b *Broker) WaitConsumed(ctx context.Context, group, topic string) error {
	log := b.server.Journal.ReadBack(topic, true)
	return b.server.Client.Wait(ctx, func(client *kgo.Client) admin.Condition {
		return admin.Consumed(client, group, log, b.server.Client.Lag)
	})
}

// A Transaction is an open transaction.
//
//	ID string                      // the transactional id
//	ProducerID int64
//	Epoch int16
//	Started, Deadline time.Time
//	Partitions map[string][]int32  // by topic
type Transaction = admin.Transaction

// Transactions returns the open transactions, sorted by transactional id.
func (b *Broker) Transactions(ctx context.Context) ([]Transaction, error) {
	return b.server.Client.Transactions(ctx)
}

// AbortTransaction aborts the open transaction of a transactional id, as if it had timed out. Its producer
// cannot commit it any more. It returns an error if there is no such transaction, or if its producer has connected directly to a real cluster.
// A program that commits its transactions after a restart, as Flink does, loses their records by an abort.
func (b *Broker) AbortTransaction(ctx context.Context, transactionalID string) error {
	return b.server.Client.AbortTransaction(ctx, transactionalID)
}
