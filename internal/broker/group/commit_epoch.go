package group

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// checkCommit fails unless a member may commit offsets with an epoch. An older epoch will do if the member has had the
// partitions since then (KIP-1251), because its heartbeats run beside its commits.
func (g *consumerGroup) checkCommit(r *CommitRequest) error {
	m := g.find(r.MemberID)
	err := m.checkEpoch(r.Generation)
	if err == nil || err == kerr.UnknownMemberID || r.Generation > m.epoch {
		return err
	}
	for _, o := range r.Offsets {
		if since, has := m.assignedAt[g.assignedAs(o.Partition)]; !has || since > r.Generation {
			return err
		}
	}
	return nil
}

// assignedAs returns the entry that an assignment has for a partition. In a Streams group that is the task that reads it.
func (g *consumerGroup) assignedAs(p Partition) TopicPartition {
	if g.streams == nil {
		return TopicPartition{g.topics.byName[p.Topic].ID, p.Number}
	}
	i := slices.IndexFunc(g.streams.topology.Subtopologies, func(s subtopology) bool { return slices.Contains(sources(&s), p.Topic) })
	return task(active, i, p.Number)
}

// recordAssignedAt must be called after the partitions or the epoch of a member have changed.
func (m *consumerMember) recordAssignedAt() {
	if m.assignedAt == nil {
		m.assignedAt = map[TopicPartition]int32{}
	}
	maps.DeleteFunc(m.assignedAt, func(p TopicPartition, _ int32) bool { return !m.assigned[p] && !m.revoking[p] })
	for p := range m.assigned {
		if since, had := m.assignedAt[p]; !had || since > m.epoch { // a static member begins again at epoch 0
			m.assignedAt[p] = m.epoch
		}
	}
}
