package fetchsession

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A session is the partitions that a client reads, and what it knows about them. The
// cache's lock guards it.
type session struct {
	id         int32 // 0 until the cache adds the session
	epoch      int32 // expected in the next request
	usesIDs    bool  // requests name topics by id, because the session began in version 13 or later
	used       time.Time
	partitions map[partitionKey]*partition
	order      []*partition // in which the partitions are read
	bytes      int64        // memory, an upper bound
}

// A partitionKey names a partition by topic id, or by topic name in versions without ids.
type partitionKey struct {
	topic     string // "" if there is an id
	id        [16]byte
	partition int32
}

func keyOf(topic string, id [16]byte, partition int32) partitionKey {
	if id != [16]byte{} {
		topic = ""
	}
	return partitionKey{topic, id, partition}
}

type partition struct {
	key     partitionKey
	topic   string // "" as long as no topic has the id
	request kmsg.FetchRequestTopicPartition

	// The last response. The offsets are -1 if there was none, or an error.
	highWatermark, logStart int64
	hasRecords              bool
}

const (
	// partitionBytes is an upper bound for the memory of a partition without its topic name.
	partitionBytes = 384
	// sessionBytes is an upper bound for the memory of a session without partitions.
	sessionBytes = 512
)

// bytes counts the topic name for each partition, though partitions may share it.
func (p *partition) bytes() int64 { return int64(partitionBytes + len(p.key.topic)) }

func newSession(r *kmsg.FetchRequest) *session {
	n := 0
	for i := range r.Topics {
		n += len(r.Topics[i].Partitions)
	}
	s := &session{
		epoch: initialEpoch + 1, usesIDs: r.Version >= 13, bytes: sessionBytes,
		partitions: make(map[partitionKey]*partition, n), order: make([]*partition, 0, n),
	}
	s.add(r)
	return s
}

// add adds or changes the partitions that a request names.
func (s *session) add(r *kmsg.FetchRequest) {
	for i := range r.Topics {
		t := &r.Topics[i]
		for j := range t.Partitions {
			key := keyOf(t.Topic, t.TopicID, t.Partitions[j].Partition)
			p := s.partitions[key]
			if p == nil {
				p = &partition{key: key, topic: t.Topic, highWatermark: -1, logStart: -1}
				s.partitions[key], s.order = p, append(s.order, p)
				s.bytes += p.bytes()
			}
			p.request = t.Partitions[j]
			p.request.UnknownTags = kmsg.Tags{} // they may be large
		}
	}
}

// forget removes the partitions that a request no longer wants.
func (s *session) forget(r *kmsg.FetchRequest) {
	for i := range r.ForgottenTopics {
		t := &r.ForgottenTopics[i]
		for _, n := range t.Partitions {
			key := keyOf(t.Topic, t.TopicID, n)
			if p := s.partitions[key]; p != nil {
				delete(s.partitions, key)
				s.bytes -= p.bytes()
			}
		}
	}
	if len(s.order) > len(s.partitions) {
		s.order = slices.DeleteFunc(s.order, func(p *partition) bool { return s.partitions[p.key] != p })
	}
}

// topics returns all partitions of the session as a full request names them. It looks up
// topic names that were unknown before.
func (s *session) topics(topicName func(id [16]byte) string) (topics []kmsg.FetchRequestTopic) {
	all := make([]kmsg.FetchRequestTopicPartition, len(s.order))
	start := 0
	for i, p := range s.order {
		if p.topic == "" && p.key.id != [16]byte{} {
			p.topic = topicName(p.key.id)
		}
		all[i] = p.request
		if i == 0 || p.topic != s.order[i-1].topic || p.key.id != s.order[i-1].key.id {
			topics, start = append(topics, kmsg.FetchRequestTopic{Topic: p.topic, TopicID: p.key.id}), i
		}
		topics[len(topics)-1].Partitions = all[start : i+1 : i+1]
	}
	return topics
}

// removeUnchanged returns a response without the partitions that are as the client already
// knows them.
func (s *session) removeUnchanged(full *kmsg.FetchResponse) *kmsg.FetchResponse {
	short := *full
	short.Topics = nil
	for _, t := range full.Topics {
		var changed []kmsg.FetchResponseTopicPartition
		for i := range t.Partitions {
			resp := &t.Partitions[i]
			// A request in flight may have removed the partition meanwhile.
			if p := s.partitions[keyOf(t.Topic, t.TopicID, resp.Partition)]; p == nil || p.update(resp) {
				changed = append(changed, *resp)
			}
		}
		if t.Partitions = changed; len(changed) > 0 {
			short.Topics = append(short.Topics, t)
		}
	}
	return &short
}

// update stores what a response says and reports whether the client has to learn it.
func (p *partition) update(resp *kmsg.FetchResponseTopicPartition) bool {
	changed := resp.HighWatermark != p.highWatermark || resp.LogStartOffset != p.logStart
	p.highWatermark, p.logStart, p.hasRecords = resp.HighWatermark, resp.LogStartOffset, len(resp.RecordBatches) > 0
	if resp.ErrorCode != 0 {
		p.highWatermark = -1 // so that the next response without the error is sent
	}
	return changed || resp.ErrorCode != 0 || p.hasRecords || resp.DivergingEpoch.Epoch >= 0 || resp.PreferredReadReplica >= 0
}

// rotate moves the partitions that had records to the end of the order, so that the others get their turn if
// responses are full. As in Kafka, only incremental fetches do that.
func (s *session) rotate() {
	first := s.order[:0]
	var last []*partition
	for _, p := range s.order {
		if p.hasRecords {
			last = append(last, p)
		} else {
			first = append(first, p)
		}
	}
	s.order = append(first, last...)
}
