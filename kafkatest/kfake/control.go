package kfake

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/server/intercept"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// allAPIs is the key of a control function for all requests.
const allAPIs = -1

// A control is a function of ControlKey.
type control struct {
	key        int16
	f          func(kmsg.Request) (kmsg.Response, error, bool)
	keep, drop bool // guarded by controls.mu
}

// A visit is one call of a control function.
type visit struct {
	*control
	node int32
}

// controls runs one control function at a time.
type controls struct {
	turn   chan struct{} // full while a function runs. Unlike a mutex, it lets virtual time pass
	closed chan struct{}

	mu      sync.Mutex                 // guards current, and is held while list is replaced
	list    atomic.Pointer[[]*control] // the oldest first
	current *visit                     // nil unless a function has the turn
}

// Control is ControlKey for all requests. These functions come after those for one API.
func (c *Cluster) Control(f func(kmsg.Request) (kmsg.Response, error, bool)) {
	c.ControlKey(allAPIs, f)
}

// ControlKey passes the requests of an API to f, or with -1 all requests. Only one control function runs at a time.
//
// If f returns true, the client gets its response, a closed connection for an error, or nothing for two nils. Then f is removed, unless
// it has called KeepControl. If f returns false, the request goes to the function that was added next, and in the end to the broker.
// f may change a request that it passes on, but not a Produce: that closes the connection, and Close panics.
func (c *Cluster) ControlKey(key int16, f func(kmsg.Request) (kmsg.Response, error, bool)) {
	cs := &c.controls
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.list.Store(new(append(slices.Clip(cs.all()), &control{key: key, f: f})))
}

// KeepControl keeps the running control function from now on, even if it returns true.
func (c *Cluster) KeepControl() { c.controls.inVisit(func(v *visit) { v.keep = true }) }

// DropControl removes the running control function when it returns, whatever it returns. It overrides KeepControl.
func (c *Cluster) DropControl() { c.controls.inVisit(func(v *visit) { v.drop = true }) }

// CurrentNode returns the broker that has got the request of the running control function, or -1 if none runs.
func (c *Cluster) CurrentNode() int32 {
	node := int32(-1)
	c.controls.inVisit(func(v *visit) { node = v.node })
	return node
}

// SleepControl calls wait, and lets control functions run for other connections until it has returned or the cluster is closed.
// Outside of a control function it does nothing.
func (c *Cluster) SleepControl(wait func()) {
	cs := &c.controls
	sleeper := cs.setCurrent(nil)
	if sleeper == nil {
		return
	}
	<-cs.turn
	done := make(chan struct{})
	go func() { defer close(done); wait() }()
	select {
	case <-done:
	case <-cs.closed:
	}
	cs.turn <- struct{}{}
	cs.setCurrent(sleeper)
}

func (cs *controls) all() []*control {
	if list := cs.list.Load(); list != nil {
		return *list
	}
	return nil
}

// wants reports whether there is a function for an API. The requests of other APIs do not reach intercept.
func (cs *controls) wants(api int16) bool {
	return slices.ContainsFunc(cs.all(), func(k *control) bool { return k.key == api || k.key == allAPIs })
}

func (cs *controls) inVisit(do func(*visit)) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.current != nil {
		do(cs.current)
	}
}

func (cs *controls) setCurrent(v *visit) (before *visit) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	before, cs.current = cs.current, v
	return before
}

func (cs *controls) intercept(_ context.Context, call intercept.Call) (kmsg.Response, error) {
	if resp, handled, err := cs.offer(call); handled {
		return resp, err
	}
	return call.NextAsChanged()
}

// offer passes a request to the functions until one handles it. It also waits for its turn if the client has gone, because a
// producer with acks=0 need not stay.
func (cs *controls) offer(call intercept.Call) (_ kmsg.Response, handled bool, _ error) {
	cs.turn <- struct{}{}
	defer func() { cs.setCurrent(nil); <-cs.turn }() // also after t.FailNow
	for _, key := range []int16{call.Request.Key(), allAPIs} {
		for _, k := range cs.all() {
			if k.key != key || !slices.Contains(cs.all(), k) { // it may have been removed while an earlier one slept
				continue
			}
			cs.setCurrent(&visit{k, int32(call.Node)})
			resp, err, handled := k.f(call.Request)
			cs.removeIfDone(k, handled)
			if handled {
				return resp, true, err
			}
		}
	}
	return nil, false, nil
}

func (cs *controls) removeIfDone(k *control, handled bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if k.drop || handled && !k.keep {
		cs.list.Store(new(slices.DeleteFunc(slices.Clone(cs.all()), func(other *control) bool { return other == k })))
	}
}
