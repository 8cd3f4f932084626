package ended

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Workload counts what a program sends without faults.
type Workload struct {
	Produces int               `json:"produces"` // Produce requests
	Inits    int               `json:"inits"`    // InitProducerId requests
	Records  map[string]uint64 `json:"records"`  // by topic
	// Contents has the sums of these records, by topic.
	Contents map[string]verdict.Contents `json:"-"`

	Commits int `json:"commits,omitempty"`  // OffsetCommit requests
	TxnEnds int `json:"txn_ends,omitempty"` // EndTxn requests
	Brokers int `json:"brokers,omitempty"`  // 0 for a single one

	Upstream bool `json:"-"` // the brokers are those of a real cluster

	// These requests reached the broker. Others did not because of the fault rules of a scenario file.
	HandledProduces int `json:"-"`
	HandledInits    int `json:"-"`
}

// requests returns how many Produce and InitProducerId requests a rule of a phase can fire on.
func (w Workload) requests(phase string) (produces, inits int) {
	if phase == After {
		return w.HandledProduces, w.HandledInits
	}
	return w.Produces, w.Inits
}

// A Counter is a handler before the fault rules, which counts the requests of a Workload. It only passes requests on until
// Enable is called. It is safe for concurrent use.
type Counter struct {
	next    wire.Handler
	enabled atomic.Bool

	mu               sync.Mutex
	arrived, handled map[kmsg.Key]int
	shared           SharedPartition
	weakAcks         bool
}

// NewCounter returns a Counter in front of next.
func NewCounter(next wire.Handler) *Counter {
	c := &Counter{next: next}
	c.Reset()
	return c
}

// Enable begins to count.
func (c *Counter) Enable() { c.enabled.Store(true) }

// Reset forgets all requests.
func (c *Counter) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrived, c.handled, c.shared = map[kmsg.Key]int{}, map[kmsg.Key]int{}, SharedPartition{}
	c.weakAcks = false
}

// Handle counts a request, and passes it on.
func (c *Counter) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if !c.enabled.Load() || req.Mode == wire.Internal || req.HasOnlyRetries() {
		return c.next.Handle(ctx, req)
	}
	key := kmsg.Key(req.Body.Key())
	c.mu.Lock()
	c.arrived[key]++
	c.chooseSharedLocked(req.Batches)
	if produce, ok := req.Body.(*kmsg.ProduceRequest); ok && produce.Acks != wire.AcksAll {
		c.weakAcks = true
	}
	c.mu.Unlock()
	return c.next.Handle(ctx, req).Then(func(reply wire.Reply) wire.Reply {
		if reply.Result != nil {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.handled[key]++
		}
		return reply
	})
}

// chooseSharedLocked keeps the first topic by name. It takes the highest partition, because a program may look only at the first result.
func (c *Counter) chooseSharedLocked(batches []wire.Batch) {
	if len(batches) < 2 {
		return
	}
	for i := range batches {
		switch b := &batches[i]; {
		case c.shared.Topic == "", b.Topic < c.shared.Topic:
			c.shared = SharedPartition{b.Topic, b.Partition}
		case b.Topic == c.shared.Topic:
			c.shared.Number = max(c.shared.Number, b.Partition)
		}
	}
}

// Requests returns a Workload that has only the numbers of requests.
func (c *Counter) Requests() Workload {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Workload{
		Produces: c.arrived[kmsg.Produce], HandledProduces: c.handled[kmsg.Produce],
		Inits: c.arrived[kmsg.InitProducerID], HandledInits: c.handled[kmsg.InitProducerID],
		Commits: c.arrived[kmsg.OffsetCommit], TxnEnds: c.arrived[kmsg.EndTxn],
	}
}

// Shared returns the partition for the faults that hit one of several.
func (c *Counter) Shared() SharedPartition {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.shared
}

// HasWeakAcks reports whether a Produce has not had acks=all.
func (c *Counter) HasWeakAcks() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.weakAcks
}
