package check

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// Truth is what the user knows. The identity is part of it too, and is already in the hash of each record.
type Truth struct {
	Records  map[facts.Topic]int  // the expected number
	Complete map[facts.Topic]bool // the topic has the same records as in a run without faults
	Ordered  bool
	Sharing  Sharing
}

// checkTruth compares each topic with what the user knows. That decides doubts, and overrules guesses.
func (c *checker) checkTruth() {
	lost := map[facts.Topic]int{}
	for p, log := range c.log.Partitions {
		for _, s := range log.Lost {
			t := c.topic(p.Topic)
			t.Lost, lost[p.Topic] = append(t.Lost, Lost{p.Number, s}), lost[p.Topic]+s.Len()
		}
	}
	counted := map[facts.Topic]bool{}
	for name, want := range c.truth.Records {
		t, have := c.topic(name), max(c.log.Visible[name]-lost[name], 0)
		switch {
		case have == want:
			counted[name] = true
			if c.onlyGuessed(t) {
				t.overrule(ProbablyDuplicated)
			}
			t.acceptCount()
		case have-t.extra == want: // the findings explain it
			delete(t.Doubts, DoubtGap)
		case have < want && !c.Ended:
			t.Pending += want - have
		default:
			t.Count = &Count{Want: want, Have: have, Extra: t.extra}
		}
	}
	for name, complete := range c.truth.Complete {
		if t := c.topic(name); complete {
			counted[name] = true
			t.acceptCount()
			t.overrule(Duplicated, ProbablyDuplicated, CommittedTwice, Missing, NeverCommitted, FalselyAcknowledged)
		}
	}
	c.checkOutputs(counted)
}

// checkScans adds the identities that the log has more than once. They are duplicates, whatever the history has kept of them.
func (c *checker) checkScans() {
	for name, scan := range c.log.Scans {
		t, known := c.topic(name), map[*facts.Repeat]bool{}
		for i := range t.Findings {
			if f := &t.Findings[i]; f.Kind == Duplicated && f.Intent[0].Identified {
				f.Repeat = scan.Repeats[f.Intent[0].Hash]
				known[f.Repeat] = true
			}
		}
		for _, r := range scan.Repeats {
			if !known[r] {
				t.Repeats = append(t.Repeats, r)
			}
		}
	}
}

// onlyGuessed reports whether a topic has nothing but guessed duplicates, and nothing shows a record whose place they may have taken.
func (c *checker) onlyGuessed(t *Topic) bool {
	mayLack := slices.ContainsFunc([]string{DoubtReplaced, DoubtAborted, DoubtUnacknowledged, DoubtGap}, func(kind string) bool { return t.Doubts[kind] != nil })
	return t.Pending == 0 && len(t.Lost) == 0 && !mayLack &&
		!slices.ContainsFunc(t.Findings, func(f Finding) bool { return f.Kind != ProbablyDuplicated || !f.Guess }) &&
		!slices.ContainsFunc(c.result.Groups, func(g *Group) bool { return g.Lag+g.Passed+len(g.Skips) > 0 })
}

// acceptCount clears what the right number of records decides.
func (t *Topic) acceptCount() {
	for _, kind := range []string{DoubtEqual, DoubtReplaced, DoubtAborted, DoubtWaited, DoubtUnacknowledged, DoubtGap} {
		delete(t.Doubts, kind)
	}
	if t.onPurpose {
		t.overrule(ProbablyDuplicated)
	}
}

// overrule removes the findings of some kinds. If two copies are two records after all, the client may not know of the first one.
func (t *Topic) overrule(kinds ...string) {
	t.Findings = slices.DeleteFunc(t.Findings, func(f Finding) bool {
		if !slices.Contains(kinds, f.Kind) {
			return false
		}
		if t.Overruled++; slices.ContainsFunc(f.Intent.Stored(), (*Send).needsRepeat) {
			t.doubtIntent(DoubtUnheard, f.Intent, f.Intent[0].Record)
		}
		return true
	})
}

// checkOutputs clears the doubts about input if the truth covers every other topic that was written. While a group has a lag, the right
// number does not clear a replay, because duplicates may take the place of the output that is still to come.
func (c *checker) checkOutputs(counted map[facts.Topic]bool) {
	var all outputs
	for name := range c.log.Visible {
		all.add(c.output(name, counted[name]), 1)
	}
	lag := map[facts.Topic]int{}
	for _, g := range c.result.Groups {
		lag[g.Topic] += g.Lag
	}
	for input, n := range lag {
		others := all
		others.add(c.output(input, counted[input]), -1)
		if others.written == 0 {
			continue
		}
		allIdentified, allCounted, allKnown := others.identified == others.written, others.counted == others.written, others.known == others.written
		if caughtUp := n == 0; allIdentified || allKnown && caughtUp {
			delete(c.topic(input).Doubts, DoubtReadAgain)
		}
		if allCounted {
			delete(c.topic(input).Doubts, DoubtPassed)
		}
	}
}

// outputs counts the topics that were written, and those of them that the truth covers.
type outputs struct {
	written    int
	counted    int // they have the right number of records
	identified int // all their records have an identity
	known      int // counted or identified
}

func (all *outputs) add(o outputs, times int) {
	all.written += times * o.written
	all.counted += times * o.counted
	all.identified += times * o.identified
	all.known += times * o.known
}

// output counts one topic.
func (c *checker) output(name facts.Topic, counted bool) (o outputs) {
	if visible, produced := c.log.Visible[name]; !produced || visible == 0 && !counted {
		return o
	}
	o.written = 1
	if counted {
		o.counted, o.known = 1, 1
	}
	if t := c.result.Topics[name]; t != nil && t.identified && !t.anonymous {
		o.identified, o.known = 1, 1
	}
	return o
}
