package fetchsession

import (
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// maxSessions is the default of Kafka's max.incremental.fetch.session.cache.slots.
	maxSessions = 1000
	// maxPartitions is the most partitions of one session. A larger request gets a response
	// and no session.
	maxPartitions = 10_000
	// maxBytes is the most memory of all sessions together: 64 MiB, for 170,000 partitions.
	maxBytes = 64 << 20
	// idleTimeout is how long a session has to be unused before another one may replace it
	// (Kafka's MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS).
	idleTimeout = 2 * time.Minute
)

// A cache holds the sessions of a broker.
type cache struct {
	mu       sync.Mutex // guards the fields below and each session
	sessions map[int32]*session
	bytes    int64 // of all sessions
}

// add stores a session and returns its new id, or 0 if there is no space.
func (c *cache) add(s *session) int32 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(s.order) > maxPartitions {
		return 0
	}
	for len(c.sessions) >= maxSessions || c.bytes+s.bytes > maxBytes {
		idle := c.longestIdleLocked()
		if idle == nil {
			return 0
		}
		c.removeLocked(idle)
	}
	// Ids are random, so that a client does not continue a session of an earlier process.
	for s.id == 0 || c.sessions[s.id] != nil {
		s.id = rand.Int32N(math.MaxInt32)
	}
	s.used = time.Now()
	c.sessions[s.id] = s
	c.bytes += s.bytes
	return s.id
}

// longestIdleLocked returns the session that was unused for the longest time, or nil if no
// session was unused for idleTimeout.
func (c *cache) longestIdleLocked() (oldest *session) {
	for _, s := range c.sessions {
		if time.Since(s.used) > idleTimeout && (oldest == nil || s.used.Before(oldest.used)) {
			oldest = s
		}
	}
	return oldest
}

// remove ends the session with this id, if there is one.
func (c *cache) remove(id int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.sessions[id]; s != nil {
		c.removeLocked(s)
	}
}

func (c *cache) removeLocked(s *session) {
	delete(c.sessions, s.id)
	c.bytes -= s.bytes
}

// update applies an incremental request to its session. It returns the session and all
// partitions that it now reads. A session without partitions ends and is returned as nil. A
// session that exceeds the limits ends as well, and its client gets the error for an evicted
// session.
func (c *cache) update(r *kmsg.FetchRequest, topicName func([16]byte) string) (*session, []kmsg.FetchRequestTopic, *kerr.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.sessions[r.SessionID]
	switch {
	case s == nil:
		return nil, nil, kerr.FetchSessionIDNotFound
	case s.epoch != r.SessionEpoch:
		return nil, nil, kerr.InvalidFetchSessionEpoch
	case s.usesIDs != (r.Version >= 13):
		return nil, nil, kerr.FetchSessionTopicIDError
	}
	before := s.bytes
	s.add(r)
	s.forget(r)
	c.bytes += s.bytes - before
	switch {
	case len(s.order) == 0:
		c.removeLocked(s)
		return nil, r.Topics, nil
	case len(s.order) > maxPartitions, c.bytes > maxBytes:
		c.removeLocked(s)
		return nil, nil, kerr.FetchSessionIDNotFound
	}
	s.used, s.epoch = time.Now(), nextEpoch(s.epoch)
	return s, s.topics(topicName), nil
}

// nextEpoch returns the epoch after this one. It skips 0, which requests a new session.
func nextEpoch(epoch int32) int32 {
	if epoch == math.MaxInt32 {
		return 1
	}
	return epoch + 1
}

// resetEpoch lets the client send the request with this epoch again, because a fault rule
// dropped it. The session keeps the changes of the request, which are the same the next time.
func (c *cache) resetEpoch(s *session, epoch int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.epoch == nextEpoch(epoch) {
		s.epoch = epoch
	}
}

// removeUnchanged shortens a response for the client. It returns an error response if the
// client continued the session without waiting for this response, unless the request is pipelined.
func (c *cache) removeUnchanged(s *session, r *kmsg.FetchRequest, full *kmsg.FetchResponse, pipelined bool) *kmsg.FetchResponse {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !pipelined && s.epoch != nextEpoch(r.SessionEpoch) {
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		resp.SessionID, resp.ErrorCode = s.id, kerr.InvalidFetchSessionEpoch.Code
		return resp
	}
	short := s.removeUnchanged(full)
	s.rotate()
	short.SessionID = s.id
	return short
}
