package dependency

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file tells transactions apart by their writes, because the order in which they arrive varies from run to run.

// A Write is a call that writes, without its values.
type Write struct {
	Shape string
	SQL   *access.Summary // nil unless it is a statement
}

// A Transaction is the writes that are stored together. A write outside a transaction is one on its own.
type Transaction struct {
	Writes []Write // in their order, and each shape once
}

// Key is the same for transactions with the same writes.
func (t *Transaction) Key() string {
	var shapes []string
	for _, w := range t.Writes {
		shapes = append(shapes, w.Shape)
	}
	slices.Sort(shapes)
	return strings.Join(shapes, "\n")
}

// openTransactions has the writes so far, by connection.
type openTransactions map[int][]Write

// add notes a call. It returns the transaction that the call stores, or nil.
func (open openTransactions) add(c *Call) *Transaction {
	writes := open[c.Conn]
	isKnown := slices.ContainsFunc(writes, func(w Write) bool { return w.Shape == c.Shape })
	onlyCommits := c.Txn == database.Commits && len(writes) > 0
	if c.Writes && !isKnown && !onlyCommits {
		writes = append(writes, Write{c.Shape, c.SQL})
	}
	if c.Txn.IsOpen() {
		open[c.Conn] = writes
		return nil
	}
	delete(open, c.Conn)
	if !c.Writes {
		return nil
	}
	return &Transaction{writes}
}

// MergeRuns returns the points that any of some runs has for one request, in the order of the first run that has each.
func MergeRuns(runs ...[]Point) (all []Point) {
	type identity struct {
		call string
		nth  int
	}
	var identities []identity
	runsWith := map[identity]int{}
	for _, points := range runs {
		seen := map[string]int{}
		for _, p := range points {
			call := p.callKey()
			seen[call]++
			id := identity{call, seen[call]}
			runsWith[id]++
			if runsWith[id] > 1 {
				continue
			}
			if p.Txn != nil && slices.ContainsFunc(points, p.isTwinOf) {
				p.HasTwin, p.Nth = true, id.nth
			}
			all, identities = append(all, p), append(identities, id)
		}
	}
	for i, id := range identities {
		all[i].IsOccasional = runsWith[id] < len(runs)
	}
	return all
}

// callKey is the same for the same call or transaction of one process.
func (p Point) callKey() string {
	if p.Txn != nil {
		return fmt.Sprint(p.Instance, " stores ", p.Txn.Key())
	}
	return fmt.Sprint(p.Instance, " calls ", p.Shape)
}

func (p Point) isTwinOf(other Point) bool {
	if other.Txn == nil || other.Instance != p.Instance {
		return false
	}
	return other.Shape == p.Shape && other.Txn.Key() != p.Txn.Key()
}
