package broker

import (
	"errors"

	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TxnOffsetCommit, versions 0 to 6.
//
// Behavior:
//   - The offsets take effect when the transaction commits.
//   - A client that names neither a member nor a generation can commit to any group.
//
// Version notes:
//   - Up to version 4 AddOffsetsToTxn has to add the group to the transaction before.
//   - Topics have names up to version 5, and ids from version 6 on.
//   - Before version 6, STALE_MEMBER_EPOCH and an unknown group are ILLEGAL_GENERATION.

const (
	txnCommitAbortableSince = 4
	txnCommitAddsGroupSince = 5
	txnCommitTopicIDsSince  = 6
	txnCommitEpochsSince    = 6
)

func (b *Broker) txnOffsetCommit(r *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
	commit := kmsg.NewPtrOffsetCommitResponse()
	producer := txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}
	b.commitOffsets(toOffsetCommit(r), commit, func(c group.CommitRequest) ([]error, error) {
		return b.txns.commitOffsets(r.TransactionalID, producer, r.Version, c)
	})
	for _, t := range commit.Topics {
		topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: p.ErrorCode})
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// toOffsetCommit returns an OffsetCommit request with the same offsets.
func toOffsetCommit(r *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version = commitTopicIDsSince - 1
	if r.Version >= txnCommitTopicIDsSince {
		commit.Version = commitTopicIDsSince
	}
	commit.Group, commit.MemberID, commit.InstanceID, commit.Generation = r.Group, r.MemberID, r.InstanceID, r.Generation
	for _, t := range r.Topics {
		topic := kmsg.NewOffsetCommitRequestTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			partition := kmsg.NewOffsetCommitRequestTopicPartition()
			partition.Partition, partition.Offset, partition.LeaderEpoch, partition.Metadata = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata
			topic.Partitions = append(topic.Partitions, partition)
		}
		commit.Topics = append(commit.Topics, topic)
	}
	return commit
}

// commitOffsets stores offsets until the transaction ends.
func (t *transactions) commitOffsets(id string, producer txn.Producer, version int16, c group.CommitRequest) ([]error, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	offsets := offsetsPartition(c.Group)
	err := t.table.Verify(id, producer, offsets)
	if errors.Is(err, txn.ErrNotAdded) && version >= txnCommitAddsGroupSince {
		err = t.addLocked(id, producer, offsets)
	}
	switch {
	case errors.Is(err, txn.ErrNotAdded) && version < txnCommitAbortableSince:
		return nil, kerr.InvalidTxnState
	case err != nil:
		return nil, txnError(err, false)
	}
	c.HasEpochs = version >= txnCommitEpochsSince
	return t.groups.CommitTxnOffsets(c, producer.ID)
}
