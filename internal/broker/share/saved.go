package share

import "github.com/fencepostmq/fencepost/internal/saved"

// Only start offsets outlive a restart. All records from there on are delivered again.

// OnChange sets a function that is called, while the store is locked, when a start offset has changed.
func (s *Store) OnChange(save func(*saved.Share)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.save = save
}

// saveLocked must be called after each change of a partition, also by the end of a lock or a session.
func (s *Store) saveLocked(id string, k Key, p *partition) {
	if p.savedStart == p.start {
		return
	}
	p.savedStart = p.start
	if s.save != nil {
		s.save(savedShare(id, k, p.start))
	}
}

func savedShare(id string, k Key, start int64) *saved.Share {
	return &saved.Share{Group: saved.Text(id), Partition: saved.Partition{TopicID: k.TopicID, Number: k.Partition}, Start: start}
}

// Save returns all start offsets.
func (s *Store) Save() (all []*saved.Share) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, g := range s.groups {
		for k, p := range g.partitions {
			if p.savedStart != NoOffset {
				all = append(all, savedShare(id, k, p.savedStart))
			}
		}
	}
	return all
}

// Restore applies a change. It must be called before OnChange.
func (s *Store) Restore(c *saved.Share) error {
	id, k := string(c.Group), Key{c.TopicID, c.Number}
	if c.Start == NoOffset {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.deleteLocked(id, k)
		return nil
	}
	if err := s.Add(id, k); err != nil {
		return err
	}
	s.Seek(id, k, c.Start)
	return nil
}
