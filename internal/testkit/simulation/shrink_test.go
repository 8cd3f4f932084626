package simulation

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// shrink simplifies the plan of a history for as long as it keeps a problem.
func shrink(t *testing.T, r *result, problem string) *result {
	for smaller := true; smaller; {
		smaller = false
		for n := 0; ; n++ {
			simpler := r.plan.simpler()
			if n >= len(simpler) {
				break
			}
			if again := play(t, simpler[n], nil); again.problems[problem] != "" {
				r, smaller = again, true
				n--
			}
		}
	}
	return r
}

// simpler returns the plans that differ from p by one simplification.
func (p *plan) simpler() (all []plan) {
	try := func(change func(*plan)) {
		q := *p
		q.rules, q.clients, q.events = slices.Clone(p.rules), slices.Clone(p.clients), slices.Clone(p.events)
		if change(&q); !reflect.DeepEqual(&q, p) && len(q.clients) > 0 {
			all = append(all, q)
		}
	}
	for n := range p.clients {
		try(func(q *plan) { q.clients = slices.Delete(q.clients, n, n+1) })
	}
	for n := range p.rules {
		try(func(q *plan) { q.rules = slices.Delete(q.rules, n, n+1) })
		try(func(q *plan) { q.rules[n] = strings.Replace(q.rules[n], "times=all", "times=3", 1) })
	}
	for n := range p.events {
		try(func(q *plan) { q.events = slices.Delete(q.events, n, n+1) })
	}
	try(func(q *plan) { q.retention, q.slow = false, 0 })
	try(func(q *plan) { q.verdicts = 0 })
	try(func(q *plan) { q.counted = false })
	if len(p.events) == 0 {
		try(func(q *plan) { q.partitions = 1 })
	}
	for n, c := range p.clients {
		for _, records := range []int{1, 2, c.records / 2, c.records - 1} {
			try(func(q *plan) { q.clients[n].records = min(c.records, max(records, 1)) })
		}
		for k := range c.options() {
			try(func(q *plan) { q.clients[n].options()[k]() })
		}
	}
	return all
}

// options returns functions that each turn off a behavior which no other depends on.
func (c *clientPlan) options() (all []func()) {
	for _, b := range []*bool{
		&c.KeepsConnection, &c.Restamps, &c.Rebatches, &c.RepeatsLater, &c.ReusesSequences, &c.ResendsAnew, &c.rewrites, &c.NewProducer,
		&c.OtherPartition, &c.compresses, &c.newID, &c.keepsProducer, &c.commitsFirst, &c.keepsTime, &c.Merges,
	} {
		all = append(all, func() { *b = false })
	}
	for _, n := range []*int{&c.equal, &c.Resends, &c.padding, &c.aborts, &c.deaths} {
		all = append(all, func() { *n = 0 })
	}
	for _, d := range []*time.Duration{&c.pause, &c.Backoff, &c.Dies, &c.busy, &c.txnTimeout} {
		all = append(all, func() { *d = 0 })
	}
	return append(all, func() { c.batch = 1 }, func() { c.InFlight = 1 }, func() { c.Retries = min(c.Retries, 2) })
}
