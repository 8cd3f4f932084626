// Package count counts the requests of a program, from which a sweep chooses its cells.
package count

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests is a number of requests.
type Requests struct {
	Arrived int
	Handled int // by the broker, because no fault rule kept them from it
}

// Writes says how a program writes to a topic.
type Writes struct {
	WeakAcks bool    `json:",omitempty"` // a Produce did not have acks=all
	Acks1    bool    `json:",omitempty"` // a Produce had acks=1
	Batches  int     `json:"-"`          // without retries
	Together []int32 `json:",omitempty"` // the partitions whose batches have shared a Produce with others; never changed
}

// SharedPartition returns the partition for the faults that hit one of several. It is the highest, because a program may look only at the first result.
func (w Writes) SharedPartition() (partition int32, exists bool) {
	if len(w.Together) == 0 {
		return 0, false
	}
	return slices.Max(w.Together), true
}

// maxTopics is the number of topics whose Writes are kept.
const maxTopics = 10_000

// A Counter is a handler before the fault rules. It leaves out a Produce that has only retries, and all requests until
// Enable is called. It is safe for concurrent use.
type Counter struct {
	next    wire.Handler
	enabled atomic.Bool

	mu       sync.Mutex
	requests map[kmsg.Key]Requests
	writes   map[string]Writes
}

// New returns a Counter in front of next.
func New(next wire.Handler) *Counter {
	return &Counter{next: next, requests: map[kmsg.Key]Requests{}, writes: map[string]Writes{}}
}

// Enable begins to count.
func (c *Counter) Enable() { c.enabled.Store(true) }

// Reset forgets all requests.
func (c *Counter) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.requests)
	clear(c.writes)
}

// KeyOf returns the API under which a request is counted. ShareAcknowledge stands for all requests with acknowledgements.
func KeyOf(req *wire.Request) kmsg.Key {
	switch key := kmsg.Key(req.Body.Key()); {
	case wire.Acknowledges(req.Body):
		return kmsg.ShareAcknowledge
	case key == kmsg.ShareAcknowledge: // it only closes a session
		return kmsg.ShareFetch
	default:
		return key
	}
}

// Handle counts a request, and passes it on.
func (c *Counter) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if !c.enabled.Load() || req.Mode == wire.Internal || req.HasOnlyRetries() {
		return c.next.Handle(ctx, req)
	}
	key := KeyOf(req)
	c.add(key, Requests{Arrived: 1})
	if produce, ok := req.Body.(*kmsg.ProduceRequest); ok {
		c.addWrites(req.Batches, produce.Acks)
	}
	return c.next.Handle(ctx, req).Then(func(reply wire.Reply) wire.Reply {
		if reply.Result != nil {
			c.add(key, Requests{Handled: 1})
		}
		return reply
	})
}

func (c *Counter) add(key kmsg.Key, more Requests) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.requests[key]
	c.requests[key] = Requests{Arrived: n.Arrived + more.Arrived, Handled: n.Handled + more.Handled}
}

func (c *Counter) addWrites(batches []wire.Batch, acks int16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range batches {
		b := &batches[i]
		w, isKnown := c.writes[b.Topic]
		if !isKnown && len(c.writes) >= maxTopics {
			continue
		}
		w.WeakAcks = w.WeakAcks || acks != wire.AcksAll
		w.Acks1 = w.Acks1 || acks == 1
		w.Batches++
		if len(batches) > 1 {
			w.Together = text.AppendNew(slices.Clip(w.Together), b.Partition)
		}
		c.writes[b.Topic] = w
	}
}

// Counts returns the requests so far by API, and the writes by topic.
func (c *Counter) Counts() (map[kmsg.Key]Requests, map[string]Writes) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.requests), maps.Clone(c.writes)
}
