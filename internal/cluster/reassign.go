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
