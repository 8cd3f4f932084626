package share

import (
	"context"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// errSessionLimit is kerr.ShareSessionLimitReached. A user's test may be built with franz-go 1.20, which lacks that.
var errSessionLimit = &kerr.Error{Message: "SHARE_SESSION_LIMIT_REACHED", Code: 133, Retriable: true, Description: "There are too many share sessions."}

// maxSessions limits the share sessions of all brokers together. In Kafka each broker has 2000 by default.
const maxSessions = 10_000

// The special epochs of a share session.
const (
	OpenEpoch  = 0
	CloseEpoch = -1
)

// A Member is a member of a group at one broker. It has at most one session.
type Member struct {
	Group, ID string
	Node      int32
}

type session struct {
	epoch      int32 // of the next request
	partitions []Key // the first one is read first
	stop       func() bool
}

// Open begins a session in place of the member's previous one. It is closed when the context of its connection ends.
func (s *Store) Open(conn context.Context, m Member) *kerr.Error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(m)
	if len(s.sessions) >= maxSessions {
		return errSessionLimit
	}
	opened := &session{epoch: OpenEpoch + 1}
	opened.stop = context.AfterFunc(conn, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.sessions[m] == opened {
			s.closeLocked(m)
		}
	})
	s.sessions[m] = opened
	return nil
}

// Continue checks the epoch of a request that does not open a session.
func (s *Store) Continue(m Member, epoch int32) *kerr.Error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch current := s.sessions[m]; {
	case current == nil:
		return kerr.ShareSessionNotFound
	case epoch == CloseEpoch:
	case epoch != current.epoch:
		return kerr.InvalidShareSessionEpoch
	default:
		current.epoch = epoch%math.MaxInt32 + 1
	}
	return nil
}

// Update changes the partitions of a session and returns them. They take turns in being first.
func (s *Store) Update(m Member, add, forget []Key) ([]Key, *kerr.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	current := s.sessions[m]
	if current == nil {
		return nil, kerr.ShareSessionNotFound
	}
	skip := make(map[Key]bool, len(current.partitions))
	for _, k := range forget {
		skip[k] = true
	}
	first := min(1, len(current.partitions))
	keys := slices.DeleteFunc(slices.Concat(current.partitions[first:], current.partitions[:first], add), func(k Key) bool {
		skipped := skip[k]
		skip[k] = true
		return skipped
	})
	cached := s.cached + len(keys) - len(current.partitions)
	if cached > maxPartitions {
		return nil, errSessionLimit
	}
	s.cached, current.partitions = cached, slices.Clone(keys) // without the capacity for duplicates
	return current.partitions, nil
}

// Close ends a session and releases the member's records in its partitions.
func (s *Store) Close(m Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked(m)
}

func (s *Store) closeLocked(m Member) {
	for _, k := range s.removeLocked(m) {
		if p := s.partitionLocked(m.Group, k); p != nil {
			p.releaseIf(func(r *record) bool { return r.member == m.ID })
			s.saveLocked(m.Group, k, p)
		}
	}
}

func (s *Store) removeLocked(m Member) (partitions []Key) {
	if old := s.sessions[m]; old != nil {
		old.stop()
		delete(s.sessions, m)
		s.cached -= len(old.partitions)
		return old.partitions
	}
	return nil
}
