package group

import (
	"fmt"
	"sync"

	"github.com/fencepostmq/fencepost/internal/saved"
)

// The type of a group and its offsets outlive a restart. Members join again. Without the type they would get GROUP_ID_NOT_FOUND,
// which is fatal for librdkafka.

// A savingMutex saves all changes together before it is unlocked. So no request sees a change that a restart would undo.
type savingMutex struct {
	sync.Mutex
	changed map[string]map[Partition]bool // by group; nil before OnChange
	save    func()
}

func (m *savingMutex) Unlock() {
	if len(m.changed) > 0 {
		m.save()
		clear(m.changed)
	}
	m.Mutex.Unlock()
}

// changedLocked must be called if a group is created, is deleted or gets another type, and if its offsets for some partitions change.
func (c *Coordinator) changedLocked(id string, partitions ...Partition) {
	if c.mu.changed == nil {
		return
	}
	if c.mu.changed[id] == nil {
		c.mu.changed[id] = map[Partition]bool{}
	}
	for _, p := range partitions {
		c.mu.changed[id][p] = true
	}
}

// OnChange sets a function that gets all later changes, while the coordinator is locked.
func (c *Coordinator) OnChange(save func([]saved.Group)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.changed = map[string]map[Partition]bool{}
	c.mu.save = func() {
		var all []saved.Group
		for id, partitions := range c.mu.changed {
			if g := c.groups[id]; g != nil {
				all = append(all, g.save(partitions))
			} else {
				all = append(all, saved.Group{ID: saved.Text(id), Deleted: true})
			}
		}
		save(all)
	}
}

// Save returns all groups.
func (c *Coordinator) Save() (all []saved.Group) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, g := range c.groups {
		partitions := map[Partition]bool{}
		for topic, offsets := range g.offsets {
			for n := range offsets {
				partitions[Partition{topic, n}] = true
			}
		}
		for _, pending := range g.pending {
			for p := range pending {
				partitions[p] = true
			}
		}
		all = append(all, g.save(partitions))
	}
	return all
}

func (g *group) save(partitions map[Partition]bool) saved.Group {
	s := saved.Group{ID: saved.Text(g.id), Type: g.kind().String()}
	if g.classic != nil {
		s.ProtocolType = saved.Text(g.classic.protocolType)
	}
	for p := range partitions {
		offsets := saved.GroupOffsets{Topic: p.Topic, Number: p.Number, Pending: map[int64]saved.Offset{}}
		if o, ok := g.offsets[p.Topic][p.Number]; ok {
			offsets.Committed = new(pendingOffset{storedOffset: o}.save())
		}
		for producerID, pending := range g.pending {
			if o, ok := pending[p]; ok {
				offsets.Pending[producerID] = o.save()
			}
		}
		s.Partitions = append(s.Partitions, offsets)
	}
	return s
}

func (o pendingOffset) save() saved.Offset {
	return saved.Offset{Offset: o.Offset, LeaderEpoch: o.LeaderEpoch, Metadata: saved.Text(o.Metadata), Time: o.committed, Expires: o.expires, Superseded: o.superseded}
}

func restoreOffset(s saved.Offset) pendingOffset {
	return pendingOffset{storedOffset{CommittedOffset{s.Offset, s.LeaderEpoch, string(s.Metadata)}, s.Time, s.Expires}, s.Superseded}
}

// Restore applies a change. It must be called before OnChange, and before the first request.
func (c *Coordinator) Restore(s saved.Group) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[string(s.ID)]
	if s.Deleted {
		if g != nil {
			c.deleteLocked(g)
		}
		return nil
	}
	if g == nil {
		// maxGroups does not apply, because an entry may list a new group before the deletions that made way for it.
		var err error
		if g, err = c.addLocked(string(s.ID)); err != nil {
			return err
		}
	}
	if err := c.restoreTypeLocked(g, s); err != nil {
		return err
	}
	for _, offsets := range s.Partitions {
		if err := c.restoreOffsetsLocked(g, offsets); err != nil {
			return err
		}
	}
	return nil
}

func (c *Coordinator) restoreTypeLocked(g *group, s saved.Group) error {
	if s.Type == Classic.String() {
		g.classic, g.consumer = &classicGroup{c: c, id: g.id, protocolType: string(s.ProtocolType)}, nil
		return nil
	}
	for _, kind := range []Type{Consumer, Share, Streams} {
		if s.Type == kind.String() {
			return c.createAsLocked(g.id, kind)
		}
	}
	return fmt.Errorf("unknown type %q of a group", s.Type)
}

func (c *Coordinator) restoreOffsetsLocked(g *group, s saved.GroupOffsets) error {
	p := Partition{s.Topic, s.Number}
	c.deleteOffsetLocked(g, p)
	for producerID, pending := range s.Pending {
		o := restoreOffset(pending)
		if err := c.storePendingLocked(g, producerID, PartitionOffset{p, o.CommittedOffset}); err != nil {
			return err
		}
		g.pending[producerID][p] = o // with its own time
	}
	if s.Committed == nil {
		return nil
	}
	return c.storeLocked(g, p, restoreOffset(*s.Committed).storedOffset)
}
