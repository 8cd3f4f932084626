package cluster

import "slices"

// Reassign returns the partition with other replicas. The leader stays if it is one of them.
func (p *Partition) Reassign(replicas []int32, alive Set) *Partition {
	next := NewPartition(replicas, alive)
	if slices.Contains(next.ISR, p.Leader) {
		next.Leader = p.Leader
	}
	if next.Leader != NoLeader {
		next.Behind = setOf(replicas) &^ setOf(next.ISR)
	}
	if next.Epoch, next.Reelections = p.Epoch, p.Reelections; next.Leader != p.Leader {
		next.Epoch, next.Reelections = p.Epoch+1, 0
	}
	return next
}

// A Reassignment is a change of the replicas that waits for brokers that are down.
type Reassignment struct{ From, To []int32 }

// Adding returns the new replicas.
func (r *Reassignment) Adding() []int32 { return (^setOf(r.From)).Filter(r.To) }

// Removing returns the replicas that leave at the end.
func (r *Reassignment) Removing() []int32 { return (^setOf(r.To)).Filter(r.From) }

// Meanwhile returns the replicas that the partition has until the end.
func (r *Reassignment) Meanwhile() []int32 { return slices.Concat(r.To, r.Removing()) }

// CanComplete reports whether all new replicas run, and so have caught up.
func (r *Reassignment) CanComplete(alive Set) bool {
	return setOf(r.Adding())&^alive == 0 && len(alive.Filter(r.To)) > 0
}
