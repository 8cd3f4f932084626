package broker

import (
	"errors"

	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OffsetCommit, versions 2 to 10.
//
// Behavior:
//   - Any number is accepted as an offset.
//   - Partitions that do not exist have an error; the offsets of the others are stored.
//   - A client that is not a member (generation -1) can commit to a group without members.
//     This creates the group.
//
// Version notes:
//   - Version 0 stored offsets in ZooKeeper. It is UNSUPPORTED_VERSION, as in a Kafka 3.9 with KRaft.
//   - Members of the consumer protocol need version 9.
//   - Topics have names up to version 9, and ids from version 10 on.
//
// Differences from Apache Kafka:
//   - Offsets expire only by the retention time of versions 2 to 4, and already when the last member leaves or the first joins.
//   - There is a limit for offsets (POLICY_VIOLATION); see package group.

const (
	commitGroupNotFoundSince = 9
	commitEpochsSince        = 9
	commitTopicIDsSince      = 10
)

func (b *Broker) offsetCommit(r *kmsg.OffsetCommitRequest) kmsg.Response {
	if r.Version == 0 {
		return wire.ErrorResponse(r, kerr.UnsupportedVersion.Code, "")
	}
	resp := r.ResponseKind().(*kmsg.OffsetCommitResponse)
	b.commitOffsets(r, resp, func(c group.CommitRequest) ([]error, error) {
		results, err := b.groups.Commit(c)
		if errors.Is(err, kerr.GroupIDNotFound) && r.Version < commitGroupNotFoundSince {
			err = kerr.IllegalGeneration
		}
		return results, err
	})
	return resp
}

// commitOffsets fills in the response to a request. It calls commit with the offsets of
// the partitions that exist, if there are any.
func (b *Broker) commitOffsets(r *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, commit func(group.CommitRequest) ([]error, error)) {
	member := group.MemberRef{Group: r.Group, MemberID: r.MemberID, InstanceID: r.InstanceID, Generation: r.Generation}
	c := group.CommitRequest{MemberRef: member, HasEpochs: r.Version >= commitEpochsSince, RetentionMillis: wire.CommitRetention(r)}
	var codes []*int16 // the error codes in the response, one for each offset of c
	var topics []*topic
	resp.Topics = make([]kmsg.OffsetCommitResponseTopic, len(r.Topics))
	for i := range r.Topics {
		from, to := &r.Topics[i], &resp.Topics[i]
		to.Topic, to.TopicID = from.Topic, from.TopicID
		to.Partitions = make([]kmsg.OffsetCommitResponseTopicPartition, len(from.Partitions))
		t, unknown := b.findTopic(from.Topic, from.TopicID, r.Version >= commitTopicIDsSince)
		if t != nil {
			topics = append(topics, t)
		}
		for j := range from.Partitions {
			p, code := &from.Partitions[j], &to.Partitions[j].ErrorCode
			to.Partitions[j].Partition = p.Partition
			switch {
			case t == nil:
				*code = unknown.Code
			case t.partition(p.Partition) == nil:
				*code = kerr.UnknownTopicOrPartition.Code
			default:
				c.Offsets, codes = append(c.Offsets, partitionOffset(t.name, p)), append(codes, code)
			}
		}
	}
	if len(c.Offsets) == 0 {
		return
	}
	results, err := commit(c)
	for i, code := range codes {
		result := err
		if err == nil {
			result = results[i]
		}
		*code = errorCode(result)
		b.logCommitLimit(r.Group, result)
	}
	for _, t := range topics {
		if b.topicByName(t.name) != t { // it was deleted meanwhile, perhaps before its offsets were stored
			b.groups.DeleteTopic(t.name)
		}
	}
}

func partitionOffset(topic string, p *kmsg.OffsetCommitRequestTopicPartition) group.PartitionOffset {
	o := group.CommittedOffset{Offset: p.Offset, LeaderEpoch: p.LeaderEpoch}
	if p.Metadata != nil {
		o.Metadata = *p.Metadata
	}
	return group.PartitionOffset{Partition: group.Partition{Topic: topic, Number: p.Partition}, CommittedOffset: o}
}
