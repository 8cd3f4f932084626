package verdict

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// This file judges a test that was not written for the fault rules of its suite. Such a test may write equal records, send a record
// that the broker must reject, or end before its client has retried. So only that counts which the shared rules may have caused, or
// which contradicts what the user has stated, such as a number of records.

type (
	// Sharing has the fault rules that a test shares with others.
	Sharing = check.Sharing
	// A SharedRule is a fault rule of a suite.
	SharedRule = check.SharedRule
)

// WithSharing returns a query for a test with shared rules, unless the query has some already.
func WithSharing(q Query, s Sharing) Query {
	if q.sharing == nil {
		q.sharing = &s
	}
	return q
}

// sharingOf returns nothing for a strict query, which judges each test as one with rules of its own.
func sharingOf(q Query) Sharing {
	if q.sharing == nil || q.Strict {
		return Sharing{}
	}
	return *q.sharing
}

// IsOfSuite reports whether a query asks for the verdict of a suite.
func IsOfSuite(q Query) bool { return sharingOf(q).IsSuite }

// decidesUnproven returns what answers the unproven findings of a suite.
func (t *Topic) decidesUnproven() answer {
	byRetries := answer{text: "letting the producer retry until it has a result"}
	switch {
	case t.mayStillCome:
		return answer{text: "flushing and closing the producer before the test ends: it is still connected, and may still retry"}
	case t.unproven[Missing] > 0:
		return either(byRetries, byIdentity(t.Name))
	case t.unproven[NeverCommitted] > 0:
		return answer{text: "committing or aborting each transaction"}
	}
	return either(byRetries, byPromise)
}

// slowRetryNote explains why a suite has a doubt that it would not have with a quick client.
const slowRetryNote = "a retry took 400 ms or more, so the program may have given up waiting; a shorter retry backoff in the tests rules that out"

// A weight is what a finding means for a suite.
type weight int

const (
	ownDoing     weight = iota // the test has that without the shared rules, too
	untested                   // the test has ended before its client has tried again
	unproven                   // the program may have done damage
	mayStillCome               // the record is not stored, but its client is still running and may have a long backoff
	proved
)

// keepSharedDamage returns what counts in a suite, of all that the check has found. open has the connections that are open.
func (t *Topic) keepSharedDamage(all *check.Topic, groups []*check.Group, s Sharing, open map[int64]bool) (*check.Topic, []*check.Group) {
	kept, own := *all, 0
	kept.Findings, t.unproven = nil, map[Kind]int{}
	for _, f := range all.Findings {
		switch w := weigh(&f, all, s, open); w {
		case ownDoing:
			own++
		case untested:
			t.untested++
		case unproven, mayStillCome:
			t.mayStillCome = t.mayStillCome || w == mayStillCome
			t.unproven[Kind(f.Kind)]++
			kept.Findings = append(kept.Findings, f)
		case proved:
			kept.Findings = append(kept.Findings, f)
		}
	}
	kept.Doubts = maps.Clone(all.Doubts)
	maps.DeleteFunc(kept.Doubts, func(_ string, d *check.Doubt) bool { return !d.Provoked })
	t.Pending = t.awaitedInSuite(all, s, open)
	t.note(t.untested, "record is", "records are", "untested, because the test has ended before a retry")
	t.note(own, "record is", "records are", "not judged, because no rule of the suite has caused the problem")
	return &kept, withSharedSkips(groups, s)
}

// weigh decides what a finding of a topic means for a suite.
func weigh(f *check.Finding, of *check.Topic, s Sharing, open map[int64]bool) weight {
	p := newProblem(f)
	switch {
	case p.kind == Reordered, p.kind == Duplicated && p.last.Identified:
		return proved // the user has asked for the order, or stated the identity
	case !s.Has(p.cause()):
		return ownDoing
	case p.kind == Missing && !isKeptFromBroker(p.last, s):
		return ownDoing // the broker has rejected the last attempt itself
	case f.KeyAgain && !p.last.Identified:
		return unproven // the program may have sent the record again with a new time in its value
	case p.kind == Missing && isStillRunning(p.last, open):
		return mayStillCome
	case !p.awaitsClient():
		return weightOfGuess(p.guess)
	case of.IsWrittenAfter(p.last.Outcome):
		return unproven // the program has gone on, and may have written the record again with another value
	}
	return untested
}

func weightOfGuess(isGuess bool) weight {
	if isGuess {
		return unproven
	}
	return proved
}

// awaitsClient reports whether the records are stored, and a retry or a commit of their client would have ended the problem.
func (p *problem) awaitsClient() bool {
	return p.kind == Unconfirmed || p.kind == CommitUnconfirmed || p.kind == NeverCommitted && p.last.Fate == facts.Undecided
}

// isKeptFromBroker reports whether the broker has not seen the last attempt of a send because of a shared rule.
func isKeptFromBroker(send *check.Send, s Sharing) bool {
	last := send.Copies[len(send.Copies)-1]
	return slices.ContainsFunc(s.Find(last.Rule), func(r SharedRule) bool { return r.KeepsFromBroker })
}

// isStillRunning reports whether the client of a send is connected. After a lost response, any open connection may be its new one.
func isStillRunning(send *check.Send, open map[int64]bool) bool {
	if send.Outcome.Lost() {
		return len(open) > 0
	}
	return open[send.Outcome.Connection]
}

// awaitedInSuite returns the number of records that are worth waiting for.
func (t *Topic) awaitedInSuite(found *check.Topic, s Sharing, open map[int64]bool) (records int) {
	if t.final {
		return 0 // a request that is still in flight is untested
	}
	if t.Expected != nil && t.committed < *t.Expected {
		return t.Pending
	}
	for _, x := range found.Waiting {
		if mayStillRetry(x.Last(), s, open) {
			records++
		}
	}
	return min(records, found.Pending) + t.Pending - found.Pending // the rest is in flight
}

// mayStillRetry reports whether a shared rule has hit a send, and its client has not shown that it has ended.
func mayStillRetry(send *check.Send, s Sharing, open map[int64]bool) bool {
	e := send.Outcome
	if !s.Has(e.Rule) && !slices.ContainsFunc(send.Copies, func(c check.Copy) bool { return s.Has(c.Rule) }) {
		return false
	}
	return e.Lost() || open[e.Connection] // after a lost response, a client that goes on has no connection either
}

// withSharedSkips returns groups that have only the skips that a shared rule has caused.
func withSharedSkips(groups []*check.Group, s Sharing) (kept []*check.Group) {
	for _, g := range groups {
		own := *g
		own.Skips = slices.DeleteFunc(slices.Clone(g.Skips), func(skip check.Skip) bool { return !s.Has(skip.Rule) })
		kept = append(kept, &own)
	}
	return kept
}

// hasUnproven reports whether a finding of a suite breaks the promise without proof of damage.
func (t *Topic) hasUnproven() bool {
	for kind := range t.unproven {
		if t.Totals[kind] > 0 && !t.promise.Allows(kind) {
			return true
		}
	}
	return false
}
