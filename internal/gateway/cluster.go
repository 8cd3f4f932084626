package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrNotPossible is returned for what only the brokers in memory can do.
var ErrNotPossible = errors.New("not possible on a real cluster")

// ErrTopicExists is returned for a topic that cannot be created because it exists.
var ErrTopicExists = kerr.TopicAlreadyExists

// SetAlive does nothing: the broker itself is not down, only the way to it.
func (g *Gateway) SetAlive(int32, bool) (moved int, stuck []string) { return 0, nil }

// MoveLeader returns an error.
func (g *Gateway) MoveLeader(string, int32, int32) error {
	return fmt.Errorf("moving a leader is %w", ErrNotPossible)
}

// MoveCoordinator returns an error.
func (g *Gateway) MoveCoordinator(string, string) error {
	return fmt.Errorf("moving a coordinator is %w", ErrNotPossible)
}

// Rebalance returns an error.
func (g *Gateway) Rebalance(string) error {
	return fmt.Errorf("a rebalance without a change of the members is %w", ErrNotPossible)
}

// withTimeout returns a context for a request that has none.
func withTimeout() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}

// CreateTopic creates a topic, and waits until all brokers know it; -1 partitions means the default. It returns an error
// if the topic exists.
func (g *Gateway) CreateTopic(name string, partitions int32, configs map[string]string) error {
	ctx, cancel := withTimeout()
	defer cancel()
	if existing, err := kadm.NewClient(g.client).ListTopics(ctx, name); err == nil && existing.Has(name) {
		return ErrTopicExists // the user may have no right to create topics
	}
	values := make(map[string]*string, len(configs))
	for key, value := range configs {
		values[key] = &value
	}
	resp, err := kadm.NewClient(g.client).CreateTopic(ctx, partitions, -1, values, name)
	switch {
	case err == nil:
		g.awaitTopic(ctx, name)
	case errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.ClusterAuthorizationFailed):
		return &upstream.Error{
			Address: g.options.Upstream.Seeds[0], Problem: "fencepost may not create topics", Err: err,
			Try: "the operation CREATE for the user of the properties file, or create the topic yourself",
		}
	case resp.ErrMessage != "":
		return fmt.Errorf("%w: %s", err, resp.ErrMessage)
	}
	return err
}

// awaitTopic waits until all brokers know the leaders of a new topic, because some clients fail if the broker that they
// ask does not. Brokers that do not respond are left out.
func (g *Gateway) awaitTopic(ctx context.Context, name string) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	for _, b := range g.client.DiscoveredBrokers() {
		for ctx.Err() == nil {
			one, cancel := context.WithTimeout(ctx, time.Second)
			resp, err := b.Request(one, req)
			cancel()
			if err != nil || !slices.ContainsFunc(resp.(*kmsg.MetadataResponse).Topics, lacksLeader) {
				break
			}
			select {
			case <-ctx.Done():
			case <-time.After(leaderRetry):
			}
		}
	}
}

func lacksLeader(t kmsg.MetadataResponseTopic) bool {
	return t.ErrorCode != 0 || slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 })
}

// Partitions returns the leader and the replicas of each partition, none if the cluster does not respond.
func (g *Gateway) Partitions() []cluster.PartitionStatus {
	ctx, cancel := withTimeout()
	defer cancel()
	all := []cluster.PartitionStatus{}
	m, _ := kadm.NewClient(g.client).Metadata(ctx)
	for _, t := range m.Topics.Sorted() {
		for _, p := range t.Partitions.Sorted() {
			all = append(all, cluster.PartitionStatus{
				Topic: t.Topic, Partition: p.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR,
			})
		}
	}
	return all
}

// EachTopic calls yield for each topic that is not internal, sorted by name. records is the number of offsets in use,
// including those of transaction markers and of records that were deleted by compaction.
func (g *Gateway) EachTopic(yield func(name string, partitions int, records int64)) {
	ctx, cancel := withTimeout()
	defer cancel()
	admin := kadm.NewClient(g.client)
	topics, err := admin.ListTopics(ctx)
	if err != nil || len(topics) == 0 {
		return
	}
	starts, _ := admin.ListStartOffsets(ctx, topics.Names()...) // without an offset, a partition counts as empty
	ends, _ := admin.ListEndOffsets(ctx, topics.Names()...)
	for _, t := range topics.Sorted() {
		records := int64(0)
		for n, end := range ends[t.Topic] {
			if start := starts[t.Topic][n]; start.Err == nil && end.Err == nil {
				records += end.Offset - start.Offset
			}
		}
		yield(t.Topic, len(t.Partitions), records)
	}
}

// HasTopic reports whether the cluster has a topic that is not internal.
func (g *Gateway) HasTopic(name string) bool {
	ctx, cancel := withTimeout()
	defer cancel()
	topics, _ := kadm.NewClient(g.client).ListTopics(ctx) // after an error it has none, as for EachTopic
	return topics.Has(name)
}

// Producers returns the newest batch of each producer of a partition, or false if there is no such partition.
func (g *Gateway) Producers(topic string, partition int32) ([]producer.Memory, bool) {
	ctx, cancel := withTimeout()
	defer cancel()
	set := kadm.TopicsSet{}
	set.Add(topic, partition)
	resp, err := kadm.NewClient(g.client).DescribeProducers(ctx, set)
	found := resp[topic].Partitions[partition]
	if err != nil || found.Err != nil {
		return nil, false
	}
	all := []producer.Memory{}
	for _, id := range slices.Sorted(maps.Keys(found.ActiveProducers)) {
		p := found.ActiveProducers[id]
		all = append(all, producer.Memory{
			ProducerID: id, Epoch: p.ProducerEpoch, NextSequence: producer.NextSequence(p.LastSequence), Batches: []producer.Stored{},
		})
	}
	return all, true
}
