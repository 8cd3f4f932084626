package broker

import (
	"unicode/utf16"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The coordinator of a group or transactional id is the leader of its partition of
// __consumer_offsets or __transaction_state. These topics are created when they are first needed.
// The state itself is in packages group and txn.

// A coordinatorKey is what a coordinator is responsible for.
type coordinatorKey struct {
	topic string // consumerOffsets or transactionState
	key   string // group or transactional id
}

func keyOfGroup(id string) coordinatorKey { return coordinatorKey{consumerOffsets, id} }
func keyOfTxn(id string) coordinatorKey   { return coordinatorKey{transactionState, id} }

// partition returns the number of the key's partition.
//
// Difference from Apache Kafka: the hash loses its sign bit, whereas Kafka takes its absolute value. So about half of all ids
// have another partition there.
func (k coordinatorKey) partition() int32 {
	hash := int32(0) // as String.hashCode of Java
	for _, unit := range utf16.Encode([]rune(k.key)) {
		hash = 31*hash + int32(unit)
	}
	return (hash & 0x7fffffff) % internalPartitions
}

// coordinatorOf returns the id of the coordinator, or cluster.NoLeader.
func (b *Broker) coordinatorOf(k coordinatorKey) int32 {
	t := b.topicByName(k.topic)
	if t == nil {
		b.createTopic(autoCreateSpec(k.topic), false) // another request may have created it
		t = b.topicByName(k.topic)
	}
	if p := t.partition(k.partition()); p != nil {
		return p.lead.Load().Leader
	}
	return cluster.NoLeader // it was deleted, or there are too many partitions
}

// checkCoordinator returns an error unless a broker is the coordinator.
func (b *Broker) checkCoordinator(node int32, k coordinatorKey) *kerr.Error {
	if node == anyNode || b.coordinatorOf(k) == node {
		return nil
	}
	return kerr.NotCoordinator
}

// coordinate calls serve if the request was sent to the coordinator. Until serve returns, the
// coordinator stays the same. So a broker handles a request either before it goes down, or not at all.
func (b *Broker) coordinate(req *wire.Request, k coordinatorKey, serve func()) *kerr.Error {
	b.coordinating.RLock()
	defer b.coordinating.RUnlock()
	if err := b.checkCoordinator(nodeOf(req), k); err != nil || req.Conn.BrokerCrashed() {
		return kerr.NotCoordinator
	}
	serve()
	return nil
}

// coordinatorKeyOf returns the key of a request that only one coordinator serves.
func coordinatorKeyOf(body kmsg.Request) (k coordinatorKey, ok bool) {
	switch r := body.(type) {
	case *kmsg.HeartbeatRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.LeaveGroupRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.OffsetCommitRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.OffsetDeleteRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.TxnOffsetCommitRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.StreamsGroupHeartbeatRequest:
		return keyOfGroup(r.Group), true
	case *kmsg.ShareGroupHeartbeatRequest:
		return keyOfGroup(r.GroupID), true
	case *kmsg.AlterShareGroupOffsetsRequest:
		return keyOfGroup(r.GroupID), true
	case *kmsg.DeleteShareGroupOffsetsRequest:
		return keyOfGroup(r.GroupID), true
	case *kmsg.AddPartitionsToTxnRequest:
		return keyOfTxn(r.TransactionalID), r.Version < 4
	case *kmsg.AddOffsetsToTxnRequest:
		return keyOfTxn(r.TransactionalID), true
	case *kmsg.EndTxnRequest:
		return keyOfTxn(r.TransactionalID), true
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			return keyOfTxn(*r.TransactionalID), true
		}
	}
	return coordinatorKey{}, false
}

// MoveCoordinator lets another broker coordinate a group, or a transactional id if the group is "". It
// returns an error if no other broker can.
func (b *Broker) MoveCoordinator(groupID, transactionalID string) error {
	k := keyOfGroup(groupID)
	if groupID == "" {
		k = keyOfTxn(transactionalID)
	}
	b.coordinatorOf(k) // creates the topic
	return b.MoveLeader(k.topic, k.partition(), cluster.NextReplica)
}
