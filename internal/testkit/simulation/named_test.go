package simulation

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A namedHistory has one program and a known result.
type namedHistory struct {
	name    string
	rules   []string
	program func(*clientPlan) // changes a patient producer of three records without idempotence
	seed    uint64            // decides when a program dies
	truth   flaw
	kind    verdict.Kind // of the first finding, "" for a pass
	doubt   bool
}

func idempotent(c *clientPlan)    { c.Idempotent, c.Ordered = true, true }
func transactional(c *clientPlan) { idempotent(c); c.transactional = true }

var namedHistories = []namedHistory{
	{name: "lost response with idempotence", rules: []string{"disconnect after produce nth=2"}, program: idempotent},
	{name: "lost response without idempotence", rules: []string{"disconnect after produce nth=2"}, truth: duplicated, kind: verdict.Duplicated},
	{name: "rejected and given up", rules: []string{"error INVALID_RECORD before produce nth=2"}, truth: lost, kind: verdict.Missing},
	{name: "stored and given up", rules: []string{"error INVALID_RECORD after produce nth=2"}, truth: unconfirmed, kind: verdict.Unconfirmed},
	{
		name: "sequence number used twice", rules: []string{"error INVALID_RECORD after produce nth=2"},
		program: func(c *clientPlan) { idempotent(c); c.ReusesSequences = true }, truth: lost | unconfirmed, kind: verdict.FalselyAcknowledged,
	},
	{
		name: "equal records, one is rejected and retried", rules: []string{"error NOT_LEADER_OR_FOLLOWER before produce nth=2"},
		program: func(c *clientPlan) { c.equal = 100 }, doubt: true,
	},
	{
		name:    "five in flight, disconnects before and after",
		rules:   []string{"disconnect before produce nth=2", "disconnect after produce nth=3"},
		program: func(c *clientPlan) { c.InFlight, c.records = 5, 5 }, truth: duplicated, kind: verdict.Duplicated,
	},
	{name: "aborted after an error and given up", rules: []string{"error INVALID_RECORD before produce nth=2"}, program: transactional, truth: lost, doubt: true},
	{
		name: "commit reported as failed, and work repeated", rules: []string{"error INVALID_TXN_STATE after end_txn"},
		program: func(c *clientPlan) { transactional(c); c.Resends = 1 }, truth: duplicated, kind: verdict.CommittedTwice,
	},
	{
		name: "consumer dies before it commits", seed: 1,
		program: func(c *clientPlan) { idempotent(c); c.consumes, c.deaths = true, 30 }, truth: duplicated, kind: verdict.ProbablyDuplicated,
	},
	{
		name: "transactional consumer dies before it commits", seed: 1,
		program: func(c *clientPlan) { transactional(c); c.consumes, c.offsets, c.deaths = true, true, 30 },
	},
	{
		name: "consumer jumps to the end", rules: []string{"error OFFSET_OUT_OF_RANGE before fetch nth=2"},
		program: func(c *clientPlan) { c.consumes, c.latest = true, true }, truth: skipped, kind: verdict.Skipped,
	},
}

// TestNamedHistories checks both the oracle and the verdict with small histories.
func TestNamedHistories(t *testing.T) {
	for _, h := range namedHistories {
		t.Run(h.name, func(t *testing.T) {
			c := clientPlan{number: 1, version: 9, records: 3, batch: 1, Behavior: simtest.Behavior{
				Name: "c1", NextName: "c1", Acks: -1, InFlight: 1, Retries: 5, Timeout: 5 * time.Second, DeliveryTimeout: time.Minute,
			}}
			if h.program != nil {
				h.program(&c)
			}
			r := play(t, plan{seed: h.seed, partitions: 1, rules: h.rules, clients: []clientPlan{c}, traced: true}, nil)
			kind := verdict.Kind("")
			if len(r.final.Findings) > 0 {
				kind = r.final.Findings[0].Kind
			}
			if r.flaws&broken != h.truth || kind != h.kind || kind == "" && len(r.final.Doubts) > 0 != h.doubt || len(r.problems) > 0 {
				t.Errorf("want truth %q, finding %q, doubt %v; problems: %v\n%s", h.truth, h.kind, h.doubt, r.problems, r.story)
			}
		})
	}
}
