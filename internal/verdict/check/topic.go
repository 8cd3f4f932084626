package check

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A topicChecker checks the batches of one topic.
type topicChecker struct {
	*checker
	*Topic
	batches []*batch // in the order of arrival
	lone    []placed // a record of each batch that has some without a send

	// Indexes, built when they are first needed.
	acknowledged map[writer]int32     // the highest first sequence with a success
	lastVisible  map[uint64]time.Time // by key: when the last visible record arrived
	timelines    map[string]timelines // by client id
	stalled      bool                 // a response was slow or dropped, or a broker crashed
	ruled        []*batch             // with a fault rule
}

// A class is the intents of equal records.
type class struct {
	intents []Intent
	exact   bool  // see maxOpen
	newest  *Send // the last one that is stored; nil for none, or if there is only one intent

	// A send that failed may be a repeat of one that is stored, even after a success.
	stamps   map[int64]bool // timestamps of the stored ones: a client library repeats its records with them
	troubled bool           // a stored one was a retry, was acknowledged late, or was on its way when another batch failed
}

// checkTopic splits each class into intents and judges them. If no class of the topic shows equal records on
// purpose, each class is one intent.
func (parent *checker) checkTopic(t *Topic, batches []*batch) {
	c := &topicChecker{checker: parent, Topic: t, batches: batches}
	c.findInLog()
	c.findTrouble()
	c.findLastWrite()
	c.findRestartedSequences()
	all := c.classes()
	classes, matched := make([]class, 0, len(all)), make([]Intent, 0, len(all))
	for _, sends := range all {
		var k class
		for _, s := range sends {
			c.believe(s)
		}
		if k.intents, k.exact = intents(sends); sends[0].Identified {
			k.intents = []Intent{c.joinAll(k.intents)}
		}
		for _, s := range sends {
			if len(k.intents) > 1 && s.Stored() {
				k.addStored(s)
			}
		}
		classes, matched = append(classes, k), append(matched, k.intents...)
		c.HasEqual = c.HasEqual || len(k.intents) > 1
		c.onPurpose = c.onPurpose || !c.oneRecord(k.intents)
	}
	for _, k := range classes {
		c.checkClass(k)
	}
	c.checkOrder(matched)
	c.checkGaps()
	if !c.FirstFault.IsZero() && slices.ContainsFunc(batches, func(b *batch) bool { return b.Response == facts.NotRequested }) {
		c.doubt(DoubtUnacknowledged, 0, nil)
	}
}

func (c *topicChecker) findLastWrite() {
	for _, b := range c.batches {
		if !b.Recognized {
			c.lastWrite = &b.Exchange
		}
	}
}

func (k *class) addStored(s *Send) {
	if k.stamps == nil {
		k.stamps = map[int64]bool{}
	}
	k.newest, k.stamps[s.Time] = s, true
	k.troubled = k.troubled || s.prev != nil || s.belief == maybe || s.Copies[0].batch.behind != nil
}

// joinAll joins the intents of records with one identity. If one is stored, those that are not add nothing.
func (c *topicChecker) joinAll(all []Intent) Intent {
	if slices.ContainsFunc(all, Intent.visible) {
		all = slices.DeleteFunc(all, func(x Intent) bool { return !x.visible() && !c.pending(x) })
	}
	return slices.Concat(all...)
}

func (c *topicChecker) checkClass(k class) {
	if !c.onPurpose && len(k.intents) > 1 {
		if all := wanted(k.intents); len(all) > 1 {
			k.intents = []Intent{slices.Concat(all...)}
		}
	}
	visible, elsewhere := 0, false
	for _, x := range k.intents {
		stored := x.Stored()
		c.judge(x, stored, &k)
		visible, c.extra = visible+min(len(stored), 1), c.extra+max(len(stored)-1, 0)
		elsewhere = elsewhere || x[0].First().Connection != k.intents[0][0].First().Connection
	}
	if visible > 1 && (elsewhere || c.isDisturbed(k.newest) || len(c.readAgainAt) > 0) {
		d := c.doubt(DoubtEqual, visible-1, k.newest.Record)
		d.Intents = append(d.Intents, k.intents...)
	}
}

// isDisturbed reports whether a fault may have made the program write a record again.
func (c *topicChecker) isDisturbed(s *Send) bool {
	return !c.FirstFault.IsZero() || c.slowRetries.has(s)
}

// judge counts the visible copies of an intent, and compares that with what its client was informed last.
func (c *topicChecker) judge(x Intent, stored []*Send, k *class) {
	last := x.Last()
	f, doubt := Finding{Intent: x}, ""
	switch {
	case c.pending(x):
		c.addPending(x)
		return
	case len(stored) > 1:
		f.Kind = duplicateKind(x, stored)
		f.Guess = !last.Identified && !slices.ContainsFunc(stored, (*Send).needsRepeat)
	case len(stored) == 0:
		f.Kind, f.Guess, doubt = c.notStored(x, k)
		f.KeyAgain = f.Kind == Missing && c.keyAgain(last, last.First().Arrived.Add(-time.Nanosecond)) // virtual time may stand still
	case !last.knows() && stored[0].Txn != nil:
		f.Kind = CommitUnconfirmed
	case !last.knows():
		f.Kind = Unconfirmed
	case last.belief == maybe:
		doubt = DoubtUnheard
	case c.wroteWhileWaiting(x):
		doubt = DoubtWaited
	}
	switch {
	case f.Kind == NeverCommitted && !c.Ended, f.Kind != "" && len(stored) < 2 && c.Incomplete:
		c.addPending(x)
	case f.Kind != "" && last.Removed:
		c.Unreadable = last.First().TxnID
	case f.Kind != "":
		c.explain(x)
		c.Findings = append(c.Findings, f)
	case doubt != "":
		c.doubtIntent(doubt, x, last.Record)
	}
	otherStamp := func(s *Send) bool { return !sameStamp(s, last) }
	repeatedUnasked := func(s *Send) bool { return s.next != nil && rewound(s, s.next) }
	if f.Kind == "" && len(x) > 1 && !last.Identified && (len(k.intents) > 1 || slices.ContainsFunc(x, otherStamp) || slices.ContainsFunc(x, repeatedUnasked)) {
		c.doubtIntent(DoubtReplaced, x, last.Record)
	}
}

// notStored judges an intent without a visible copy.
func (c *topicChecker) notStored(x Intent, k *class) (kind string, guess bool, doubt string) {
	last := x.Last()
	arrived := last.First().Arrived
	switch {
	case last.knows():
		return FalselyAcknowledged, false, ""
	case !k.exact && k.newest != nil && k.newest.First().Arrived.After(arrived):
		return "", false, DoubtReplaced
	case last.belief == withdrawn && x.leftOpen():
		return NeverCommitted, false, ""
	case last.Txn != nil && last.Txn.State != Committed:
		return c.uncommitted(last)
	case c.mayBeStored(x, k), c.readAgain(arrived, nil) && c.keyAgain(last, arrived):
		return "", false, DoubtReplaced
	}
	return Missing, false, ""
}

// mayBeStored reports whether an intent without a copy may be the same record as an equal one that is stored. To call it
// missing then could contradict the log.
func (c *topicChecker) mayBeStored(x Intent, k *class) bool {
	if k.newest == nil {
		return false
	}
	readAgain := c.readAgain(x.Last().First().Arrived, nil) || c.readAgain(k.newest.First().Arrived, nil)
	return k.troubled || k.stamps[x[0].Time] || readAgain
}

func (c *topicChecker) addPending(x Intent) {
	c.Waiting = append(c.Waiting, x)
	if c.Asked.IsZero() || !x[0].First().Arrived.After(c.Asked) {
		c.Pending++
	}
}

// pending reports whether a client that still runs can change the result for an intent.
func (c *topicChecker) pending(x Intent) bool {
	if c.Ended {
		return false
	}
	stored, last := x.Stored(), x.Last()
	mayRetry := func(s *Send) bool {
		return s.belief == unacked && (s.Outcome.Response == facts.InFlight || s.Fate == facts.Undecided || s.Outcome.Responded.After(c.Settled))
	}
	if len(stored) > 1 { // a retry under its own sequence number would show that these are two records
		return !last.Identified && slices.ContainsFunc(stored, func(s *Send) bool {
			return mayRetry(s) && s.First().ID >= 0 && (c.onPurpose || s.First().Producer == last.First().Producer)
		})
	}
	return mayRetry(last) || x.leftOpen() || last.belief == maybe && c.Now.Sub(last.Outcome.Responded) < AppTimeout
}

// duplicateKind names a duplicate. The name explains a finding, and never decides one.
func duplicateKind(x Intent, stored []*Send) string {
	a, b := stored[0], stored[len(stored)-1]
	switch {
	case a.Identified:
		return Duplicated
	case a.Txn != nil && b.Txn != nil && a.Txn != b.Txn && a.Key != 0:
		return CommittedTwice
	case slices.ContainsFunc(x, func(s *Send) bool { return s.Reason == ReasonReplay }):
		return ProbablyDuplicated
	case slices.ContainsFunc(stored[1:], func(s *Send) bool { return sameStamp(a, s) }):
		return Duplicated
	}
	return ProbablyDuplicated
}
