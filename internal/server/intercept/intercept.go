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
	// NextAsChanged is like Next, but passes Request on as it is now. A changed Produce request is a mistake of the function,
	// because the verdict is about the batches that the client has sent.
	NextAsChanged func() (kmsg.Response, error)
}

// A Func returns the response to a call.
type Func func(context.Context, Call) (kmsg.Response, error)

// A hook is a function with the APIs whose requests it gets.
type hook struct {
	f     Func
	wants func(api int16) bool
}

// A Handler passes requests through its functions. Its methods may be called from any goroutine.
type Handler struct {
	// OnFailure gets the error of Err when it happens. It may be nil, and has to be set before the first function is added.
	OnFailure func(error)

	next      wire.Handler
	topicName func(id [16]byte) string

	mu      sync.Mutex              // held while hooks is replaced
	hooks   atomic.Pointer[[]*hook] // the outermost first; nil for none
	failure atomic.Pointer[error]   // see Err

	invented sync.Map // the names of topics that only a function knows, by their ids
}

// New returns a Handler in front of next. topicName returns "" for an unknown id.
func New(next wire.Handler, topicName func(id [16]byte) string) *Handler {
	return &Handler{next: next, topicName: topicName}
}

// Add adds f inside the other functions. It gets the requests of the APIs that it wants, which is asked for each request. A request
// that has arrived before remove is called may still reach f.
func (h *Handler) Add(f Func, wants func(api int16) bool) (remove func()) {
	added := &hook{f, wants}
	h.replace(func(all []*hook) []*hook { return append(all, added) })
	return func() {
		h.replace(func(all []*hook) []*hook {
			return slices.DeleteFunc(all, func(other *hook) bool { return other == added })
		})
	}
}

func (h *Handler) replace(change func([]*hook) []*hook) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var all []*hook
	if old := h.hooks.Load(); old != nil {
		all = slices.Clone(*old) // requests still use the old slice
	}
	if all = change(all); len(all) == 0 {
		h.hooks.Store(nil)
	} else {
		h.hooks.Store(&all)
	}
}

// IsUsed reports whether there is a function for an API. Then its requests must not be pipelined, because a function can hold any of them.
func (h *Handler) IsUsed(api int16) bool { return h.funcsFor(api) != nil }

// funcsFor returns the functions for an API, the outermost first.
func (h *Handler) funcsFor(api int16) (funcs []Func) {
	hooks := h.hooks.Load()
	if hooks == nil {
		return nil
	}
	for _, k := range *hooks {
		if k.wants(api) {
			funcs = append(funcs, k.f)
		}
	}
	return funcs
}

// Err returns the first panic or invalid response of a function, or nil.
func (h *Handler) Err() error {
	if err := h.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// fail records a mistake of a function, and returns it.
func (h *Handler) fail(err error) error {
	if isFirst := h.failure.CompareAndSwap(nil, &err); isFirst && h.OnFailure != nil {
		h.OnFailure(err)
	}
	return err
}

// Handle passes a request of a client through the functions.
func (h *Handler) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	funcs := h.funcsFor(req.Body.Key())
	if funcs == nil || req.Mode != wire.Ordinary { // a pipelined request has arrived before the first function was added
		return h.next.Handle(ctx, req)
	}
	return h.intercept(ctx, req, funcs)
}
