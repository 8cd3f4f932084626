package fault

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// An activeRule is a rule in force with its counters. Injector.mu guards it.
type activeRule struct {
	rule            Rule
	text            string // the rule in canonical form
	role            role
	rand            *rand.Rand
	requestsAtStart []uint64 // of each API, before the rule was added or reset

	checked    int // requests that the rule was compared with
	matched    int // matching requests on which no earlier rule fired
	preempted  int // matching requests on which an earlier rule fired
	fired      int
	noResponse int // times that the rule should have fired, but there was no response to change
	noRecords  int // matching fetches that the rule ignored, see Rule.needsRecords

	noAcknowledgement int // matching requests that the rule ignored, see Rule.canNack

	hold *hold     // the requests that the rule holds now, if Rule.Delay is UntilReleased
	ends time.Time // for a rule with Rule.For that has fired, and see Exhaust

	lagEnds time.Time // for a rule with the action Lag that has fired; zero after a release

	reaction Reaction
	outage   atomic.Pointer[outage] // of a rule with the action Outage that has fired; it needs no lock
	hiding   atomic.Pointer[hiding] // the same for the action Hide, until a Metadata response has lacked the topics

	mismatches [matcherCount]mismatch // until the rule has fired
}

// newActiveRule seeds the rule's random numbers with the seed and its own text, so that
// other rules do not change them.
func newActiveRule(r Rule, seed uint64, requests []uint64) *activeRule {
	text := r.String()
	h := fnv.New64a()
	h.Write([]byte(text))
	return &activeRule{rule: r, text: text, rand: rand.New(rand.NewPCG(seed, h.Sum64())), requestsAtStart: requests, hold: newHold()}
}

// A hold counts the requests that wait until a rule is released.
type hold struct {
	requests int
	released context.Context
	release  context.CancelFunc
}

func newHold() *hold {
	h := new(hold)
	h.released, h.release = context.WithCancel(context.Background())
	return h
}

// release lets the requests continue that the rule holds, and ends its lag.
func (a *activeRule) release() {
	a.lagEnds = time.Time{}
	a.hold.release()
	a.hold = newHold()
}

// check reports whether any target of a request matches. If none does, it records the
// mismatch.
func (a *activeRule) check(targets []target) bool {
	a.checked++
	if a.fired > 0 {
		a.followReaction(targets)
	}
	furthest := 0
	for i := range targets {
		furthest = max(furthest, a.rule.firstMismatch(&targets[i]))
	}
	if furthest == matcherCount {
		return true
	}
	if a.fired == 0 {
		a.recordMismatch(furthest, targets)
	}
	return false
}

// shouldFire counts a match, and reports whether the rule fires on it according to nth, every, for, times and chance.
func (a *activeRule) shouldFire() bool {
	a.matched++
	lucky := a.rand.Float64() < a.rule.Chance // one number for each match, whatever the other matchers say
	return lucky && a.matched >= a.rule.Nth && a.matched%a.rule.Every == 0 && !a.isSpent()
}

// isSpent reports whether the rule cannot fire any more.
func (a *activeRule) isSpent() bool {
	return a.fired >= a.rule.Times || !a.ends.IsZero() && !time.Now().Before(a.ends)
}

// fire counts a firing on the request that has these targets.
func (a *activeRule) fire(targets []target) *firedRule {
	if a.fired++; a.fired == 1 && a.rule.For > 0 {
		a.ends = time.Now().Add(a.rule.For)
	}
	a.mismatches = [matcherCount]mismatch{}
	f := &firedRule{active: a, rule: &a.rule, text: a.text, code: a.rule.Code}
	if a.rule.Action == Outage {
		f.code = outageError
	}
	if a.rule.Delay == UntilReleased {
		f.hold = a.hold
		f.hold.requests++
	}
	hitsPartitions := slices.Contains([]Action{Error, Outage, Lag, Hide}, a.rule.Action)
	if hitsPartitions && a.rule.isPartial() && !wire.IsNeverTopicError(a.rule.API, f.code) {
		f.partitions = a.rule.matchingPartitions(targets)
	}
	if a.rule.Action == Move {
		f.setMoved(targets)
	}
	if a.rule.Action == Nack {
		f.setNacked(targets)
	}
	return f
}

func (r *Rule) matchingPartitions(targets []target) (all []wire.TopicPartition) {
	for i := range targets {
		if r.matches(&targets[i]) {
			all = append(all, targets[i].topicPartition())
		}
	}
	return all
}

// A firedRule is a rule that fired on a request.
type firedRule struct {
	active     *activeRule
	rule       *Rule
	text       string
	hold       *hold                 // counts the request while the rule holds it; nil for other rules
	partitions []wire.TopicPartition // that the rule applies to; nil for the whole request

	code         int16            // of the error that the client gets
	coordinators []coordinatorKey // for the action Move
}
