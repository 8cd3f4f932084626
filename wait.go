package fencepost

import (
	"context"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/twmb/franz-go/pkg/kgo"
)

// WaitAssigned waits until a consumer group is stable with at least so many members, and they have all partitions of their topics.
// If ctx ends first, the error says what is missing.
func (b *Broker) WaitAssigned(ctx context.Context, group string, members int) error {
	if members < 1 {
		return fmt.Errorf("invalid number of members %d: want 1 or more", members)
	}
	return b.wait(ctx, func(client *kgo.Client) admin.Condition { return admin.Assigned(client, group, members) })
}

// WaitConsumed waits until a consumer group has committed its offsets past the last record in each partition of a topic. Records
// of aborted and open transactions do not count. If ctx ends first, the error names the partitions that are behind.
func (b *Broker) WaitConsumed(ctx context.Context, group, topic string) error {
	log := b.journal.ReadBack(topic, true)
	return b.wait(ctx, func(client *kgo.Client) admin.Condition { return admin.Consumed(client, group, log) })
}

// WaitRecords waits until a topic has at least n records. Those of aborted and open transactions do not count. If ctx
// ends first, the error says how many there are.
func (b *Broker) WaitRecords(ctx context.Context, topic string, n int) error {
	if n < 0 {
		return fmt.Errorf("invalid number of records %d: want 0 or more", n)
	}
	return admin.Wait(ctx, admin.HasRecords(b.journal.ReadBack(topic, true), n))
}

// wait uses one client for all checks, because a connection to a real cluster takes long to open.
func (b *Broker) wait(ctx context.Context, condition func(*kgo.Client) admin.Condition) error {
	client, closeClient, err := b.openClient(kgo.MetadataMinAge(10 * time.Millisecond)) // topics may appear
	if err != nil {
		return err
	}
	defer closeClient()
	return admin.Wait(ctx, condition(client))
}
