package broker

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cluster"
)

// AssignLeader lets any living broker lead a partition in a new epoch, also its present leader. A broker without a replica gets
// that of the leader.
func (b *Broker) AssignLeader(topic string, number, to int32) (err error) {
	p := b.topicByName(topic).partition(number)
	if p == nil {
		return fmt.Errorf("there is no partition %s-%d", topic, number)
	}
	b.changeLeaders(func() {
		if !slices.Contains(b.alive.IDs(), to) {
			err = fmt.Errorf("broker %d cannot lead %s-%d: the living brokers are %v", to, topic, number, b.alive.IDs())
			return
		}
		lead := p.lead.Load()
		replicas := slices.Clone(lead.Replicas)
		if !slices.Contains(replicas, to) {
			replicas[max(0, slices.Index(replicas, lead.Leader))] = to
		}
		next := *lead.Reassign(replicas, b.alive).Move(to)
		next.Epoch, next.Reelections = lead.Epoch+1, 0
		p.setLead(&next)
	})
	return err
}

// Reelect gives the leader of a partition a new epoch, so that a Produce response can name it as the new leader (KIP-951).
//
// All other responses and the batches in the log keep the leader's first epoch. A consumer that sees a new epoch discards the records
// that it has not returned yet, and fetches them again. The verdict cannot tell that from a seek, after which they are processed twice.
// The producer takes later Metadata for stale, and keeps its leader. If it needs Metadata for a retry, see ShowEpochsAfterErrors.
func (b *Broker) Reelect(topic string, number int32) {
	p := b.topicByName(topic).partition(number)
	if p == nil {
		return
	}
	b.mu.RLock() // excludes changeLeaders
	defer b.mu.RUnlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	b.hasReelected.Store(true)
	p.lead.Store(p.lead.Load().Reelect())
	p.saveLeaderLocked()
}

// MoveAllCoordinators lets the next living replica coordinate each group and each transactional id, as far as there is one.
func (b *Broker) MoveAllCoordinators() {
	for _, topic := range []string{consumerOffsets, transactionState} {
		b.coordinatorOf(coordinatorKey{topic: topic}) // creates the topic
		for number := range int32(internalPartitions) {
			b.MoveLeader(topic, number, cluster.NextReplica) // without another replica, the coordinator stays
		}
	}
}
