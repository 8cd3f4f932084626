package trace

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file follows the connections of each life, which close when its process dies.

// A Connection is a connection on which a life has sent requests. It may also belong to another client, such as one that --setup has started.
type Connection struct {
	Client string
	Remote string // the client's address
	State  ConnState
	Reads  []string // the topics that were fetched on it, sorted
}

// A ConnState says whether a connection is open, and otherwise who has closed it.
type ConnState = wire.ConnState

// The states of a connection that are known.
const (
	ConnOpen           = wire.ConnOpen
	ConnClosedByClient = wire.ConnClosedByClient
	ConnClosedByBroker = wire.ConnClosedByBroker
)

// lifeConns are the connections of one life.
type lifeConns struct {
	all       map[*wire.Conn]*connUse
	signalled bool // from then on, connections that close are kept
}

type connUse struct {
	client      string
	reads       map[string]bool
	isBystander bool // see MarkBystanders
}

func (l *lifeConns) forgetClosed() {
	if !l.signalled {
		maps.DeleteFunc(l.all, func(c *wire.Conn, _ *connUse) bool { return c.State() != wire.ConnOpen })
	}
}

// useConnLocked records a request on its connection, and returns what is known about that.
func (t *Trace) useConnLocked(x *exchange) *connUse {
	l := &t.conns[x.life]
	use := l.all[x.req.Conn]
	if use == nil {
		use = &connUse{client: x.req.Client, reads: map[string]bool{}}
		l.forgetClosed()
		put(l.all, x.req.Conn, use)
	}
	switch body := x.req.Body.(type) {
	case *kmsg.FetchRequest:
		for tp := range wire.FetchOffsets(body) {
			put(use.reads, tp.Topic, true)
		}
	case *kmsg.ShareFetchRequest:
		for _, topic := range body.Topics {
			put(use.reads, t.TopicName(topic.TopicID), true)
		}
	}
	return use
}

// SignalLife states that an instance is about to get a signal that ends it.
func (t *Trace) SignalLife(instance int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := &t.conns[t.lifeLocked(instance, -1)]
	l.forgetClosed()
	l.signalled = true
}

// Connections returns the connections of an instance's current life, the oldest first. Those that had closed before SignalLife are left out.
func (t *Trace) Connections(instance int) (all []Connection) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := &t.conns[t.lifeLocked(instance, -1)]
	for _, c := range slices.SortedFunc(maps.Keys(l.all), func(a, b *wire.Conn) int { return int(a.ID - b.ID) }) {
		all = append(all, Connection{l.all[c].client, c.Remote, c.State(), slices.Sorted(maps.Keys(l.all[c].reads))})
	}
	return all
}

// MarkBystanders states that the process of an instance is known to be dead. Its life's connections so far then make no Survivor, because
// those that stay open belong to other clients.
func (t *Trace) MarkBystanders(instance int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, use := range t.conns[t.lifeLocked(instance, -1)].all {
		use.isBystander = true
	}
}
