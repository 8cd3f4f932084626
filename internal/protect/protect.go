// Package protect keeps a command from changing the topics, groups and transactional ids that a real cluster had before it.
//
// A request passes only if it is known to change nothing, or if all that it changes is known to be new or allowed.
// The package does not know who asks: the gateway does for its clients, and Fencepost for its own writes.
package protect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
)

// maxAllowed is the most names that a user may allow.
const maxAllowed = 1000

// CheckAllowed returns an error if the user's list of names that may change is invalid.
func CheckAllowed(names []string) error {
	if len(names) > maxAllowed {
		return fmt.Errorf("%d names: want at most %d", len(names), maxAllowed)
	}
	if slices.Contains(names, "") {
		return errors.New("empty name: want a topic, a group or a transactional id")
	}
	return nil
}

// A Cluster is what one command knows of a real cluster. All runs of the command share it.
type Cluster struct {
	allowed []string

	listing  sync.Once
	existing map[Kind]listed

	rejection atomic.Pointer[Rejection] // the first one
}

// New returns a Cluster of which the allowed names may change. It makes no request.
func New(allowed []string) *Cluster { return &Cluster{allowed: allowed} }

// Err returns the first rejection of any run as a *Rejection, or nil. The command has to end with it, because what a program
// does after a rejection says nothing about the program. c may be nil.
func (c *Cluster) Err() error {
	if c == nil {
		return nil
	}
	if r := c.rejection.Load(); r != nil {
		return r
	}
	return nil
}

// A Guard decides what one run may change. A nil Guard allows everything.
type Guard struct {
	cluster *Cluster
	run     string
	client  *kgo.Client
	isNew   sync.Map // has each Resource that the cluster has been asked for
}

// Guard returns the guard of a run, which asks the cluster through client. run is the random name of the run, or "".
// The first call lists what the cluster has, so it must come before the run creates anything. If c is nil, so is the result.
func (c *Cluster) Guard(run string, client *kgo.Client) *Guard {
	if c == nil {
		return nil
	}
	c.listing.Do(func() { c.existing = listAll(client) })
	return &Guard{cluster: c, run: run, client: client}
}

// Check returns a *Rejection unless the run may change a resource.
func (g *Guard) Check(ctx context.Context, r Resource) error {
	if g == nil || slices.Contains(g.cluster.allowed, r.Name) {
		return nil
	}
	if r.Kind == WholeCluster {
		return g.reject(r, nil)
	}
	if g.run != "" && strings.Contains(r.Name, g.run) {
		return nil // nobody knew this name before the run
	}
	existing := g.cluster.existing[r.Kind]
	if existing.names[r.Name] {
		return g.reject(r, nil)
	}
	if existing.err != nil {
		return g.reject(r, existing.err)
	}
	if _, ok := g.isNew.Load(r); ok {
		return nil
	}
	if err := checkVisible(ctx, g.client, r); err != nil {
		return g.reject(r, err)
	}
	g.isNew.Store(r, true)
	return nil
}

func (g *Guard) reject(r Resource, doubt error) error {
	rejection := &Rejection{Resource: r, Doubt: doubt}
	g.cluster.rejection.CompareAndSwap(nil, rejection)
	return rejection
}
