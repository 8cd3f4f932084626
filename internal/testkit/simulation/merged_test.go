package simulation

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// TestMergedBatches asks for the order of records that are rejected, and then sent in one batch with newer ones.
func TestMergedBatches(t *testing.T) { playAll(t, simtest.Seeds(usualHistories/4), drawMergedPlan) }

func drawMergedPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 8))
	c := drawClient(r, 1)
	c.Merges, c.ReusesSequences = true, false
	p := plan{seed: seed, partitions: 1 + r.Int32N(2), clients: []clientPlan{c}, ordered: true, identity: oneOf(r, "", "key")}
	p.rules = []string{drawConditions(r, p.partitions, "error "+oneOf(r, "NOT_LEADER_OR_FOLLOWER", "INVALID_RECORD"), "before", "produce")}
	return p
}

// isOvertaken reports whether an intent is stored after one that was first sent in a later request.
func (t *truth) isOvertaken(i *intent) bool {
	for at, other := range t.log {
		isAfter := func(p position) bool { return p.partition == at.partition && p.offset > at.offset }
		if slices.ContainsFunc(i.stored, isAfter) && other.deliveries[0].request > i.deliveries[0].request {
			return true
		}
	}
	return false
}
