package fencepost

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Group is a consumer group with its members and its committed offsets.
type Group = admin.Group

// A GroupPartition is how far a group has come in a partition.
type GroupPartition = admin.GroupPartition

// A Member is a member of a consumer group.
type Member = admin.Member

// Groups returns all consumer groups, sorted by name.
func (b *Broker) Groups(ctx context.Context) (all []Group, err error) {
	err = b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		all, err = admin.Groups(ctx, client)
		return err
	})
	b.positions.AddTo(all)
	return all, err
}

// A Position is the offset that a client asked for in its last Fetch request for a partition.
type Position = admin.Position

// Positions returns the position of each client id in each partition that it has fetched, also of consumers without a group.
func (b *Broker) Positions() []Position { return b.positions.All() }

// RemoveMembers removes members from a consumer group, as if their sessions had ended. Their partitions are free at
// once. Each member is given by its id or its instance id. A member that is still alive joins again.
//
// Without members it removes all that are not static. The brokers in memory then also forget the clients that
// have got a member id and have not joined with it, because a rebalance would wait for them.
func (b *Broker) RemoveMembers(ctx context.Context, group string, members ...string) error {
	if memory, ok := b.broker.(*broker.Broker); ok && len(members) == 0 {
		memory.RemovePendingMembers(group)
	}
	return b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		return admin.RemoveMembers(ctx, client, group, members...)
	})
}

// Rebalance makes a consumer group rebalance, as when a member joins or leaves. The members notice it
// with their next heartbeat. It returns an error if the group has no members.
func (b *Broker) Rebalance(group string) error { return b.broker.Rebalance(group) }
