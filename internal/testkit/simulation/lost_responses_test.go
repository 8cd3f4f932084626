package simulation

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestLostResponses plays correct idempotent producers with distinct records, whose connections close after a batch is
// stored. That is the first thing that users try, so the verdict must have no doubt, and must never fail meanwhile.
func TestLostResponses(t *testing.T) { playAll(t, simtest.Seeds(200), drawLostResponsesPlan) }

func drawLostResponsesPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 8))
	p := plan{seed: seed, partitions: 1 + r.Int32N(3), verdicts: 10, certain: true}
	p.rules = []string{"disconnect after produce " + oneOf(r, "", "nth=2", "times=3", "attempt=1 times=all", "attempt=1..2 times=all", "every=7")}
	for n := range 1 + r.IntN(2) {
		c := drawClient(r, n+1)
		c.Behavior = simtest.Behavior{
			Name: c.Name, InFlight: c.InFlight, Backoff: c.Backoff, Ordered: chance(r, 50), KeepsWindow: true,
			Idempotent: true, Acks: -1, Retries: 1000, Timeout: 30 * time.Second, DeliveryTimeout: time.Hour,
		}
		p.clients = append(p.clients, c)
	}
	return p
}

// judgeCertainty checks a verdict on a plan that leaves no room for a doubt.
func (w *world) judgeCertainty(v *verdict.Topic, final bool) {
	switch {
	case !w.plan.certain:
	case v.State == verdict.NotExactlyOnce || final && v.State != verdict.ExactlyOnce:
		w.problem("a correct producer does not pass", "%s after %v", v.State, time.Since(w.Began))
	case len(v.Doubts) > 0:
		w.problem("a correct producer has a doubt", "%s after %v", v.Doubts[0].Kind, time.Since(w.Began))
	}
}

// TestOvertakenRetries has a producer without idempotence and with five requests in flight. It sends a later batch on a new
// connection before the retry of an earlier one, and then once more.
func TestOvertakenRetries(t *testing.T) {
	playAll(t, simtest.Seeds(200), func(seed uint64) plan {
		r := rand.New(rand.NewPCG(seed, 8))
		c := clientPlan{number: 1, version: 9, records: 6 + r.IntN(20), batch: oneOf(r, 1, 3), pause: oneOf[time.Duration](r, 0, time.Millisecond)}
		c.keyless = chance(r, 50)
		c.Behavior = simtest.Behavior{
			Name: "c1", Acks: -1, InFlight: 5, NoticesLate: true, Retries: 100, Timeout: 5 * time.Second, DeliveryTimeout: time.Minute,
		}
		return plan{seed: seed, partitions: 1 + r.Int32N(3), clients: []clientPlan{c}, rules: []string{"disconnect after produce attempt=1 times=all"}}
	})
}
