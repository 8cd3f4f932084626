package broker

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A snapshot replaces the entries of the store by the present state, and so frees the space of deleted records.

const (
	// minGarbage is how much a store may have beyond twice the present state, before a snapshot replaces it.
	minGarbage = 64 << 20
	// snapshotBackoff is the time between a snapshot that has failed and the next one.
	snapshotBackoff = 10 * time.Second
)

func (s *saver) isSnapshotDue() bool {
	return s.store.Size() > 2*(s.memory.used.Load()+s.overhead.Load())+minGarbage
}

// snapshotWhenDue runs until the broker is closed.
func (b *Broker) snapshotWhenDue() {
	ctx := b.cleaners.ctx
	for ctx.Err() == nil {
		if !b.saver.isSnapshotDue() {
			select {
			case <-ctx.Done():
			case <-b.saver.due:
			}
			continue
		}
		if err := b.snapshot(); err != nil && ctx.Err() == nil {
			b.options.Log.Warn(err.Error())
			select {
			case <-ctx.Done():
			case <-time.After(snapshotBackoff):
			}
		}
	}
}

// snapshot writes a snapshot now. Requests wait only during the cut, because batches never change.
func (b *Broker) snapshot() error {
	s, ctx := b.saver, b.cleaners.ctx
	if s.store == nil {
		return nil
	}
	s.snapshotting.Lock()
	defer s.snapshotting.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	state, err := b.cut()
	size := int64(0)
	if err == nil {
		b.addGroups(state)
		size, err = s.store.Replace(func(write func(head, body []byte)) error { return state.write(ctx, write) })
	}
	if err != nil {
		return fmt.Errorf("%s keeps deleted records, because a snapshot cannot be written (%w): check that the folder is there, and that its disk has space for one more copy of the records", s.store.Path(), err)
	}
	s.overhead.Store(size - state.batchBytes)
	return nil
}

// A snapshotState has the entries of a snapshot in the order in which Restore needs them.
type snapshotState struct {
	topics     []saved.Change
	logs       map[saved.Partition]iter.Seq[[]byte]
	rest       []saved.Change
	batchBytes int64 // that write has written
}

// cut begins the next log of the store, and returns the topics, the partitions and the transactions as they are at that moment.
func (b *Broker) cut() (*snapshotState, error) {
	b.txns.mu.Lock()
	defer b.txns.mu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	s := &snapshotState{topics: []saved.Change{b.startChange(), b.deletedTopicsChangeLocked()}, logs: map[saved.Partition]iter.Seq[[]byte]{}}
	for _, r := range b.configs.Changed() {
		if r.Type != kmsg.ConfigResourceTypeTopic {
			s.topics = append(s.topics, b.configsChangeLocked(r))
		}
	}
	for _, t := range b.topics {
		s.topics = append(s.topics, b.topicChangeLocked(t, t.allPartitions()))
		for _, p := range t.allPartitions() {
			p.mu.Lock()
			defer p.mu.Unlock() // after the cut
			s.logs[p.savedName()] = p.log.Batches(p.log.End())
			s.rest = append(s.rest, p.stateChangeLocked(), p.leaderChangeLocked())
		}
	}
	for _, id := range b.txns.table.IDs() {
		s.rest = append(s.rest, b.txns.changeLocked(id, b.txns.table.Lookup(id).Partitions))
	}
	for _, r := range b.registry {
		s.rest = append(s.rest, saved.Change{Registry: &r})
	}
	return s, b.saver.store.Cut()
}

// addGroups adds the state whose locks cut must not take. It may be newer than the cut. That does no harm, because its changes
// set values: those in the next log set them again.
func (b *Broker) addGroups(s *snapshotState) {
	s.rest = append(s.rest, saved.Change{NextProducerID: b.producerIDs.next.Load()})
	for _, g := range b.groups.Save() {
		s.rest = append(s.rest, saved.Change{Groups: []saved.Group{g}})
	}
	if all := b.acls.Settled(); len(all) > 0 {
		s.rest = append(s.rest, aclsChange(all, nil))
	}
	for _, start := range b.shares.Save() {
		s.rest = append(s.rest, saved.Change{Share: start})
	}
}

func (b *Broker) deletedTopicsChangeLocked() saved.Change {
	s := &saved.DeletedTopics{Names: map[saved.TopicID]string{}, FirstGeneration: b.topicIDs.first, Positions: map[string][][]producer.SavedPosition{}}
	for id, name := range b.topicIDs.deleted {
		s.Names[id] = name
	}
	for name, partitions := range b.deletedTopics {
		for _, positions := range partitions {
			s.Positions[name] = append(s.Positions[name], positions.Save())
		}
	}
	return saved.Change{DeletedTopics: s}
}

func (s *snapshotState) write(ctx context.Context, write func(head, body []byte)) error {
	for _, c := range s.topics {
		write(c.Encode(), nil)
	}
	for name, batches := range s.logs {
		head := saved.AppendBatchHead(nil, name)
		for batch := range batches {
			if err := ctx.Err(); err != nil {
				return err
			}
			write(head, batch)
			s.batchBytes += int64(len(batch))
		}
	}
	for _, c := range s.rest {
		write(c.Encode(), nil)
	}
	return nil
}

// awaitSnapshot returns when no snapshot is being written.
func (s *saver) awaitSnapshot() {
	s.snapshotting.Lock()
	defer s.snapshotting.Unlock()
}
