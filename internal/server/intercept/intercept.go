// Package intercept passes requests through the functions of a Go test, see kafkatest.Broker.Intercept.
//
// A function runs in a goroutine of its own and gets only copies, so it may block, panic or keep what it gets. Only the goroutine of
// the connection uses the wire.Request and the next handler. The function changes a reply's Response, and never its Result.
package intercept

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Call is a request as a Func gets it.
type Call struct {
	Request kmsg.Request
	Node    int
	Client  string
	Next    func() (kmsg.Response, error)
}

// A Func returns the response to a call.
type Func func(context.Context, Call) (kmsg.Response, error)

// A Handler passes requests through its functions. Its methods may be called from any goroutine.
type Handler struct {
	next      wire.Handler
	topicName func(id [16]byte) string

	mu      sync.Mutex              // held while funcs is replaced
	funcs   atomic.Pointer[[]*Func] // the outermost first; nil for none
	failure atomic.Pointer[error]   // see Err
}

// New returns a Handler in front of next. topicName returns "" for an unknown id.
func New(next wire.Handler, topicName func(id [16]byte) string) *Handler {
	return &Handler{next: next, topicName: topicName}
}

// Add adds f inside the other functions. A request that has arrived before remove is called may still reach f.
func (h *Handler) Add(f Func) (remove func()) {
	h.replace(func(all []*Func) []*Func { return append(all, &f) })
	return func() {
		h.replace(func(all []*Func) []*Func {
			return slices.DeleteFunc(all, func(other *Func) bool { return other == &f })
		})
	}
}

func (h *Handler) replace(change func([]*Func) []*Func) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var all []*Func
	if old := h.funcs.Load(); old != nil {
		all = slices.Clone(*old) // requests still use the old slice
	}
	if all = change(all); len(all) == 0 {
		h.funcs.Store(nil)
	} else {
		h.funcs.Store(&all)
	}
}

// IsUsed reports whether there is a function. Then no request may be pipelined, because a function can hold any request.
func (h *Handler) IsUsed() bool { return h.funcs.Load() != nil }

// Err returns the first panic or invalid response of a function, or nil.
func (h *Handler) Err() error {
	if err := h.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// fail records a mistake of a function, and returns it.
func (h *Handler) fail(err error) error {
	h.failure.CompareAndSwap(nil, &err)
	return err
}

// Handle passes a request of a client through the functions.
func (h *Handler) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	funcs := h.funcs.Load()
	if funcs == nil || req.Mode != wire.Ordinary { // a pipelined request has arrived before the first function was added
		return h.next.Handle(ctx, req)
	}
	return h.intercept(ctx, req, *funcs)
}
