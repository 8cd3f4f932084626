package mysql

import (
	"context"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file leads from one clone to its siblings: the run's clones of other databases on the same server.

// A namePair has the names of a database and of its clone.
type namePair struct{ original, clone string }

// pairs returns the names of the clone and of its siblings.
func (b borders) pairs() []namePair { return append([]namePair{{b.original, b.clone}}, b.siblings...) }

// cloneOf returns the clone to which a name leads. ok is false for a database that has none.
func (b borders) cloneOf(name string) (clone string, ok bool) {
	for _, p := range b.pairs() {
		if b.isSame(name, p.original) || b.isSame(name, p.clone) {
			return p.clone, true
		}
	}
	return "", false
}

// isOriginal reports whether a name is that of a database with a clone.
func (b borders) isOriginal(name string) bool {
	return slices.ContainsFunc(b.pairs(), func(p namePair) bool { return b.isSame(name, p.original) })
}

// restoring returns the name of each clone, followed by that of its original.
func (b borders) restoring() (names []string) {
	for _, p := range b.pairs() {
		names = append(names, p.clone, p.original)
	}
	return names
}

// identityQuery tells servers apart, also if the URLs name one server by its socket and by its port.
const identityQuery = "SELECT concat_ws(' ', @@hostname, @@port, @@datadir)"

// Link implements database.Linked.
func (c *Clone) Link(ctx context.Context, others []database.Clone) error {
	alone := *c.borders.Load()
	linked := alone
	linked.siblings = c.siblingsAmong(others)
	c.borders.Store(&linked)
	wasLinked := c.isLinked
	c.isLinked = true
	if wasLinked || !c.source.schema.differsBetween(alone, linked) { // --setup may have changed a clone that was linked before
		return nil
	}
	// A view can name only a table that exists, so the clones were first built apart.
	if err := c.source.drop(ctx, c.name); err != nil {
		return err
	}
	c.lost = nil
	if err := c.build(ctx); err != nil {
		return c.source.explainCopy(ctx, err)
	}
	return nil
}

func (c *Clone) siblingsAmong(others []database.Clone) (siblings []namePair) {
	for _, other := range others {
		if o, ok := other.(*Clone); ok && o != c && o.source.identity == c.source.identity {
			siblings = append(siblings, namePair{o.source.database, o.name})
		}
	}
	return siblings
}

// differsBetween reports whether an object, such as a view or a foreign key, names a database that only one of the borders has a clone of.
func (s *schema) differsBetween(a, b borders) bool {
	if len(a.siblings) == len(b.siblings) {
		return false
	}
	return slices.ContainsFunc(slices.Concat(s.tables, s.views, s.programs), func(o object) bool {
		x, _ := a.confine(o.definition, o.escapes())
		y, _ := b.confine(o.definition, o.escapes())
		return x != y
	})
}

func (o object) escapes() bool { return !strings.Contains(o.mode, "NO_BACKSLASH_ESCAPES") }
