package kfake

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Fault returns an error for those topics, partitions, groups and transactional ids of a request that match all its fields.
// A field with its zero value matches everything. Any other matches only a request that names such a thing.
//
// The broker does not act on what gets the error, with two exceptions, as in Kafka. It applies a change that gets REQUEST_TIMED_OUT,
// and stores a batch that gets NOT_ENOUGH_REPLICAS_AFTER_APPEND.
type Fault struct {
	Keys  []kmsg.Key
	Nodes []int32

	Topic      string
	TopicID    [16]byte
	Partitions []int32
	Group      string
	TxnID      string
	TopLevel   bool // set only the ErrorCode of the response itself. Responses without one do not match

	Err   *kerr.Error // nil is UNKNOWN_SERVER_ERROR
	Count int         // of requests; 0 is one, and -1 has no end

	// When gets a copy of each request that matches otherwise, and reports whether it gets the fault. Only one such function runs
	// at a time. It must neither block nor add or remove a fault.
	When func(kmsg.Request) bool

	Observe bool // only count the requests
}

// A FaultHandle has the faults of one call of [Cluster.Fault].
type FaultHandle struct {
	of   *faults
	hits atomic.Int64
}

// An activeFault is a Fault that can still hit requests.
type activeFault struct {
	Fault  // faults.mu guards Count, which has the requests that are left
	handle *FaultHandle
}

// faults is the handler between the control functions and the fault rules of kafkatest.
type faults struct {
	next      wire.Handler
	topicName func(id [16]byte) string

	mu     sync.Mutex                     // is held while list is replaced
	list   atomic.Pointer[[]*activeFault] // those with TopLevel first, and else the oldest first
	waiter chan struct{}                  // closed at the next hit; nil if nobody waits
}

// Fault adds faults. If several match the same thing, the one that was added first applies. No fault sees a request that a
// control function has handled. A fault replaces the rules of [kafkatest.RunSuite] in this cluster if both can hit one request.
func (c *Cluster) Fault(added ...Fault) *FaultHandle {
	for i := range added {
		for _, rule := range added[i].asRules() {
			c.server.Faults.UnshareFor(rule)
		}
	}
	fs := &c.faults
	h := &FaultHandle{of: fs}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	list := slices.Clone(fs.all())
	for _, f := range added {
		f.Keys, f.Nodes, f.Partitions = slices.Clone(f.Keys), slices.Clone(f.Nodes), slices.Clone(f.Partitions)
		f.Err, f.Count = cmp.Or(f.Err, kerr.UnknownServerError), cmp.Or(f.Count, 1)
		at := slices.IndexFunc(list, func(other *activeFault) bool { return f.TopLevel && !other.TopLevel })
		if at < 0 {
			at = len(list)
		}
		list = slices.Insert(list, at, &activeFault{f, h})
	}
	fs.list.Store(&list)
	return h
}

// asRules returns rules that match all requests that the fault can hit.
func (f *Fault) asRules() (all []fault.Rule) {
	if f.Observe {
		return nil
	}
	names := func(name string) []string {
		return slices.DeleteFunc([]string{name}, func(s string) bool { return s == "" })
	}
	rule := fault.Rule{Action: fault.Error, API: fault.AllAPIs, Topic: names(f.Topic), Group: names(f.Group), Txn: names(f.TxnID)}
	if len(f.Keys) == 0 {
		return []fault.Rule{rule}
	}
	for _, key := range f.Keys {
		rule.API = key.Int16()
		all = append(all, rule)
	}
	return all
}

// Hits counts the requests that the faults have hit, once for each fault.
func (h *FaultHandle) Hits() int { return int(h.hits.Load()) }

// Remove removes the faults. Hits keeps its value.
func (h *FaultHandle) Remove() {
	h.of.mu.Lock()
	defer h.of.mu.Unlock()
	h.of.removeLocked(func(f *activeFault) bool { return f.handle == h })
}

// Wait waits until Hits is at least n, or ctx ends.
func (h *FaultHandle) Wait(ctx context.Context, n int) error {
	for {
		hit := h.of.nextHit()
		if h.Hits() >= n {
			return nil
		}
		select {
		case <-hit:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (fs *faults) all() []*activeFault {
	if list := fs.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (fs *faults) removeLocked(isRemoved func(*activeFault) bool) {
	fs.list.Store(new(slices.DeleteFunc(slices.Clone(fs.all()), isRemoved)))
}

// nextHit returns a channel that is closed when any fault hits a request.
func (fs *faults) nextHit() <-chan struct{} {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.waiter == nil {
		fs.waiter = make(chan struct{})
	}
	return fs.waiter
}

// hit counts a request that matches a fault, unless the fault is gone or its When returns false. It reports whether it has counted.
func (fs *faults) hit(f *activeFault, request func() kmsg.Request) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if !slices.Contains(fs.all(), f) {
		return false
	}
	if f.When != nil && !f.When(request()) {
		return false
	}
	if f.Count == 1 {
		fs.removeLocked(func(other *activeFault) bool { return other == f })
	} else if f.Count > 1 {
		f.Count--
	}
	f.handle.hits.Add(1)
	if fs.waiter != nil {
		close(fs.waiter)
		fs.waiter = nil
	}
	return true
}
