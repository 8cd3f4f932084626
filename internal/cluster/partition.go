// Package cluster has the rules by which Kafka's controller chooses the leaders of partitions.
//
// All brokers share one copy of the data, so a replica that comes back has caught up at once, if there is a leader.
// The package has only values. It does not know topics, records or connections.
package cluster

import (
	"math"
	"slices"
)

// NoLeader is the leader of a partition whose replicas are all down.
const NoLeader = -1

// NextReplica stands for Partition.Next where the id of a new leader is expected.
const NextReplica = math.MinInt32

// A Partition says which brokers have a partition, and which of them leads it. It is never
// changed: a new one replaces it.
type Partition struct {
	Replicas []int32 // the first is the preferred leader
	ISR      []int32 // the living replicas; empty if the partition is offline
	Behind   Set     // the replicas that went down while the partition had another leader, and have not caught up
	Leader   int32   // NoLeader if the partition is offline
	Epoch    int32   // counts the changes of the leader

	Reelections int32 // how many of the last epochs the leader has begun without losing the partition in between
}

// FirstEpoch returns the epoch in which the leader took over. Consumers usually see no later one.
func (p *Partition) FirstEpoch() int32 { return p.Epoch - p.Reelections }

// Reelect returns the partition with the same leader in a new epoch.
func (p *Partition) Reelect() *Partition {
	next := *p
	next.Epoch++
	next.Reelections++
	return &next
}

// An Unclean is the value of unclean.leader.election.enable. It says whether a replica that is behind can lead.
type Unclean uint8

const (
	UncleanUnset    Unclean = iota // it leads, and has all records
	UncleanDisabled                // it leads only after ElectLeaders
	UncleanEnabled                 // it leads, and the records that it does not have are lost
)

// NewPartition returns a partition that its first living replica leads.
func NewPartition(replicas []int32, alive Set) *Partition {
	p := (&Partition{Replicas: replicas, ISR: []int32{}, Leader: NoLeader}).Update(alive, UncleanUnset)
	p.Epoch = 0
	return p
}

// Update returns the partition after a broker went down or came back. A leader that is alive
// stays. Update makes no unclean election. If nothing changes, it returns p itself.
func (p *Partition) Update(alive Set, unclean Unclean) *Partition {
	isr, leader := alive.Filter(p.Replicas), p.Leader
	if !alive.Has(leader) {
		eligible := alive
		if unclean != UncleanUnset {
			eligible &^= p.Behind
		}
		leader = append(eligible.Filter(isr), NoLeader)[0]
	}
	if leader == NoLeader {
		isr = isr[:0]
	}
	return p.change(isr, leader)
}

// ElectUnclean returns an offline partition with its first living replica among the candidates as the leader. It returns p itself
// if the partition has a leader, or no such replica.
func (p *Partition) ElectUnclean(alive, candidates Set) *Partition {
	first := (alive & candidates).Filter(p.Replicas)
	if p.Leader != NoLeader || len(first) == 0 {
		return p
	}
	return p.change(alive.Filter(p.Replicas), first[0])
}

// Move returns the partition with another leader, or p itself if that broker is not a living
// replica.
func (p *Partition) Move(to int32) *Partition {
	if !slices.Contains(p.ISR, to) {
		return p
	}
	return p.change(p.ISR, to)
}

// Next returns the living replica after the leader, in the order of the replicas. It is the leader
// itself if there is no other.
func (p *Partition) Next() int32 {
	if p.Leader == NoLeader {
		return NoLeader
	}
	return p.ISR[(slices.Index(p.ISR, p.Leader)+1)%len(p.ISR)]
}

// change returns the partition with another ISR or leader, or p itself if both are the same.
func (p *Partition) change(isr []int32, leader int32) *Partition {
	if leader == p.Leader && slices.Equal(isr, p.ISR) {
		return p
	}
	changed := &Partition{Replicas: p.Replicas, ISR: isr, Behind: p.Behind, Leader: leader, Epoch: p.Epoch, Reelections: p.Reelections}
	if leader != NoLeader {
		changed.Behind = setOf(p.Replicas) &^ setOf(isr)
	}
	if leader != p.Leader {
		changed.Epoch, changed.Reelections = p.Epoch+1, 0
	}
	return changed
}

// Offline returns the replicas that are down.
func (p *Partition) Offline(alive Set) []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), alive.Has)
}

// DefaultReplicas is the replication factor of topics that do not set one, if there are as many
// brokers.
const DefaultReplicas = 3

// Assign returns the replicas of a partition by its number. The preferred leaders take turns:
// the first broker leads partition 0, the second partition 1, and so on.
func Assign(partition, replicas int, brokers Set) []int32 {
	ids := make([]int32, replicas)
	for i := range ids {
		ids[i] = int32((partition+i)%brokers.Len()) + brokers.First()
	}
	return ids
}

// Eligible returns the eligible leader replicas (KIP-966) after a change: those that have left an ISR that is now smaller than
// minInSync. before is the partition before the change, and eligible its result.
func (p *Partition) Eligible(before *Partition, eligible Set, minInSync int) Set {
	eligible |= setOf(before.ISR)
	if len(p.ISR) >= minInSync || p.Leader != NoLeader && !eligible.Has(p.Leader) { // the latter is an unclean election
		return 0
	}
	return eligible & setOf(p.Replicas) &^ setOf(p.ISR)
}
