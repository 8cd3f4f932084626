package histories

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A history records what clients sent, what was acknowledged and what they read. All
// goroutines may use it.
type history struct {
	producers []*producerClient // set before clients start

	mu     sync.Mutex
	sent   map[string]*sentBatch // by content
	acks   []ack                 // in order
	read   map[position]string   // content by base offset
	ends   map[int32]int64       // highest end that the broker reported
	starts map[int32]int64       // highest start that the broker reported
	clock  int64
	ops    []*operation
}

// A sentBatch is recorded before it is sent.
type sentBatch struct {
	number    int // from 1, for the linearizability checker
	partition int32
	records   []record
	client    string
}

// An ack is an acknowledged batch.
type ack struct {
	*sentBatch
	content string
	base    int64
}

func newHistory() *history {
	return &history{
		sent: map[string]*sentBatch{}, read: map[position]string{},
		ends: map[int32]int64{}, starts: map[int32]int64{},
	}
}

func (h *history) addSent(key string, s sentBatch) *sentBatch {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.sent[key]; known != nil {
		return known
	}
	s.number = len(h.sent) + 1
	h.sent[key] = &s
	return &s
}

func (h *history) addAck(a ack) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.acks = append(h.acks, a)
	h.ends[a.partition] = max(h.ends[a.partition], a.base+int64(len(a.records)))
}

// find returns a batch that was sent, or nil.
func (h *history) find(key string) *sentBatch {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sent[key]
}

// bounds returns the highest start and end of a partition that the broker has reported.
// Later responses must not be lower.
func (h *history) bounds(partition int32) (start, end int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.starts[partition], h.ends[partition]
}

// updateBounds stores a reported start and end. -1 means unknown.
func (h *history) updateBounds(partition int32, start, end int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.starts[partition] = max(h.starts[partition], start)
	h.ends[partition] = max(h.ends[partition], end)
}

// addRead stores a batch that a client has read, and reports whether earlier reads of this
// offset returned the same one.
func (h *history) addRead(s storedBatch) (same bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	pos := at(s.partition, s.base)
	before, ok := h.read[pos]
	h.read[pos] = s.content()
	return !ok || before == s.content()
}

// checkFetch checks one partition of a Fetch response, and returns its batches. knownEnd is
// the highest end that was reported before the request.
func (w *world) checkFetch(p *kmsg.FetchResponseTopicPartition, offset, knownEnd int64) (all []storedBatch) {
	if p.ErrorCode != 0 {
		return nil
	}
	n := p.Partition
	if p.HighWatermark < knownEnd {
		w.addProblem("partition %d: the high watermark fell to %d from %d", n, p.HighWatermark, knownEnd)
	}
	w.history.updateBounds(n, p.LogStartOffset, p.HighWatermark)
	next := offset
	for _, b := range batchesIn(n, p.RecordBatches) {
		first := len(all) == 0
		switch {
		case w.history.find(b.content()) == nil:
			w.addProblem("partition %d offset %d: a client read a batch that nobody sent", n, b.base)
		case b.base != next && !(first && b.base < next && b.end() > next):
			w.addProblem("partition %d: a Fetch from offset %d returned a batch at %d", n, next, b.base)
		case b.end() > p.HighWatermark:
			w.addProblem("partition %d: a client read offset %d, but the high watermark is %d", n, b.end()-1, p.HighWatermark)
		}
		if !w.history.addRead(b) {
			w.addProblem("partition %d offset %d: two clients read different batches", n, b.base)
		}
		all, next = append(all, b), b.end()
	}
	return all
}
