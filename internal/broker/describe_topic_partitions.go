package broker

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeTopicPartitions, version 0 (KIP-966).
//
// Behavior:
//   - It describes the listed topics, or all of them, in the order of their names.
//   - If there are more partitions than the limit, the response has a cursor. The next request
//     sends the cursor and lists its topic again.
//   - If all replicas of a partition are down, any of them can lead it as soon as it is back.
//   - A topic that does not exist does not count towards the limit.
//
// Difference from Apache Kafka: an empty name is INVALID_TOPIC_EXCEPTION for that topic. Kafka fails
// the whole request with UNKNOWN_SERVER_ERROR.

// maxDescribedPartitions is the most partitions in one response (max.request.partition.size.limit).
const maxDescribedPartitions = 2000

func (b *Broker) describeTopicPartitions(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.DescribeTopicPartitionsRequest)
	if !validCursor(r) {
		return wire.ErrorResponse(r, kerr.InvalidRequest.Code, "")
	}
	resp := r.ResponseKind().(*kmsg.DescribeTopicPartitionsResponse)
	left := int(min(max(r.ResponsePartitionLimit, 1), maxDescribedPartitions))
	for _, name := range b.namesFromCursor(r) {
		if !req.MayUse(kmsg.ACLOperationDescribe, name) {
			continue
		}
		if left == 0 {
			resp.NextCursor = nextCursor(name, 0)
			return resp
		}
		first := 0
		if r.Cursor != nil && r.Cursor.Topic == name {
			first = int(r.Cursor.Partition)
		}
		t, next := b.describeTopic(name, first, left)
		resp.Topics = append(resp.Topics, t)
		if next > 0 {
			resp.NextCursor = nextCursor(name, next)
			return resp
		}
		left -= len(t.Partitions)
	}
	return resp
}

// validCursor reports whether the request lists the topic of its cursor, if it has one.
func validCursor(r *kmsg.DescribeTopicPartitionsRequest) bool {
	if r.Cursor == nil {
		return true
	}
	listed := len(r.Topics) == 0 || slices.ContainsFunc(r.Topics,
		func(t kmsg.DescribeTopicPartitionsRequestTopic) bool { return t.Topic == r.Cursor.Topic })
	return listed && r.Cursor.Partition >= 0
}

// namesFromCursor returns the topics of a request in order, from the cursor's topic on.
func (b *Broker) namesFromCursor(r *kmsg.DescribeTopicPartitionsRequest) (names []string) {
	if len(r.Topics) == 0 {
		names = b.Topics()
	}
	for i := range r.Topics {
		names = append(names, r.Topics[i].Topic)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if r.Cursor != nil {
		i, _ := slices.BinarySearch(names, r.Cursor.Topic)
		names = names[i:]
	}
	return names
}

func nextCursor(name string, partition int) *kmsg.DescribeTopicPartitionsResponseNextCursor {
	c := kmsg.NewDescribeTopicPartitionsResponseNextCursor()
	c.Topic, c.Partition = name, int32(partition)
	return &c
}

// describeTopic describes up to limit partitions of a topic, from first on. next is the partition
// to continue from, 0 if none is left.
func (b *Broker) describeTopic(name string, first, limit int) (resp kmsg.DescribeTopicPartitionsResponseTopic, next int) {
	resp.Default()
	resp.Topic, resp.IsInternal, resp.AuthorizedOperations = &name, isInternal(name), topicOperations
	t := b.topicByName(name)
	if t == nil {
		resp.ErrorCode = kerr.UnknownTopicOrPartition.Code
		if config.TopicNameProblem(name) != "" {
			resp.ErrorCode = kerr.InvalidTopicException.Code
		}
		return resp, 0
	}
	resp.TopicID = t.id
	total := len(t.allPartitions())
	end, alive := min(first+limit, total), b.living()
	for n := first; n < end; n++ {
		p := kmsg.NewDescribeTopicPartitionsResponseTopicPartition()
		lead := t.allPartitions()[n].lead.Load()
		p.Partition, p.LeaderID, p.LeaderEpoch = int32(n), lead.Leader, lead.FirstEpoch()
		p.Replicas, p.ISR, p.OfflineReplicas = lead.Replicas, lead.ISR, lead.Offline(alive)
		eligible, lastKnown := t.allPartitions()[n].eligibleReplicas(), cluster.Set(0)
		if lead.Leader == cluster.NoLeader {
			if lastKnown = ^lead.Behind; t.unclean() == cluster.UncleanUnset {
				lastKnown = cluster.All
			}
		}
		p.EligibleLeaderReplicas, p.LastKnownELR = (eligible | lastKnown).Filter(lead.Replicas), lastKnown.Filter(lead.Replicas) // the Java client fails on null
		resp.Partitions = append(resp.Partitions, p)
	}
	if end == total {
		return resp, 0
	}
	return resp, end
}
