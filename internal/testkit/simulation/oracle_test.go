package simulation

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// The oracle has two rules: a pass without doubts is right, and a finding without "probably" is right. It knows
// what the programs meant and what the log holds. Of a verdict it reads fields, never texts.

// A flaw is a set of things that are wrong with an intent.
type flaw uint8

const (
	duplicated  flaw = 1 << iota // it is visible more than once
	lost                         // it reached a broker, and is not visible
	unconfirmed                  // it is visible, and its program does not know
	skipped                      // its group committed past its input, which the program never got
	unsent                       // it never reached a broker
	leftOpen                     // a copy is in a transaction that its program never ended

	// broken has the flaws that make "exactly once" untrue. The others only justify a finding.
	broken = duplicated | lost | unconfirmed | skipped
)

func (f flaw) String() string {
	var names []string
	for n, name := range []string{"duplicated", "lost", "unconfirmed", "skipped", "unsent", "left open"} {
		if f&(1<<n) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// claims has the flaws of which each kind of finding claims one.
var claims = map[verdict.Kind]flaw{
	verdict.Duplicated: duplicated, verdict.ProbablyDuplicated: duplicated, verdict.CommittedTwice: duplicated,
	verdict.Missing: lost, verdict.FalselyAcknowledged: lost, verdict.NeverCommitted: lost | unsent | leftOpen,
	verdict.Unconfirmed: unconfirmed, verdict.CommitUnconfirmed: unconfirmed, verdict.Skipped: skipped,
}

// flaws returns what is wrong with an intent in the present era.
func (t *truth) flaws(i *intent) (f flaw) {
	switch copies := visible(i.stored); {
	case copies > 1:
		f = duplicated
	case copies == 1 || i.withdrawn:
	case i.arrived():
		f = lost
	case i.input.group != "" && !i.consumed && t.committed[i.input.group] > i.input.offset:
		f = skipped
	case !i.arrivedEarlier:
		f = unsent
	}
	if visible(i.stored) > 0 && !i.isConfirmed() {
		f |= unconfirmed
	}
	if slices.ContainsFunc(i.stored, position.isOpen) {
		f |= leftOpen
	}
	return f
}

// findable returns the flaws that a finding may claim. A verdict has to forget earlier eras, but their records are in the log.
func (t *truth) findable(i *intent) flaw {
	f := t.flaws(i)
	if visible(i.everStored) > 1 {
		f |= duplicated
	}
	return f
}

func visible(stored []position) (n int) {
	for _, p := range stored {
		if p.txn == nil || p.txn.state == "committed" {
			n++
		}
	}
	return n
}

func (p position) isOpen() bool { return p.state() == "open" }

// find returns the intents that have one of some flaws.
func (t *truth) find(among []*intent, f flaw) []*intent {
	return slices.DeleteFunc(slices.Clone(among), func(i *intent) bool { return t.findable(i)&f == 0 })
}

// named returns the intents that the label of a finding may stand for. Equal records have one label.
func (t *truth) named(label string) []*intent {
	for _, i := range t.intents {
		if strings.Contains(label, strconv.Quote(i.name)) {
			return []*intent{i}
		}
	}
	if strings.Contains(label, `"`+equalValue) {
		return slices.DeleteFunc(slices.Clone(t.intents), func(i *intent) bool { return i.value != equalValue })
	}
	return t.intents // it is about a transaction or a group
}

// wanted returns the number of records that the programs meant to write, and the number of visible ones.
func (t *truth) wanted() (want, have int) {
	for _, i := range t.intents {
		if have += visible(i.stored); !i.withdrawn {
			want++
		}
	}
	return want, have
}

// isFounded reports whether something is wrong with the records that a finding names.
func (t *truth) isFounded(f *verdict.Finding) bool {
	switch want, have := t.wanted(); f.Kind {
	case verdict.WrongCount:
		return want != have
	case verdict.Reordered:
		return slices.ContainsFunc(t.named(f.First), t.isOvertaken) && slices.ContainsFunc(t.named(f.Last), t.isOvertaken)
	case verdict.Skipped:
		return len(t.find(t.intents, skipped)) > 0
	}
	flaws := broken | claims[f.Kind]
	return len(t.find(t.named(f.First), flaws)) > 0 && len(t.find(t.named(f.Last), flaws)) > 0
}

func saysProbably(f *verdict.Finding) bool { return f.Guess || f.Kind == verdict.ProbablyDuplicated }

// states has the worst last.
var states = []verdict.State{verdict.ExactlyOnce, verdict.Undecided, verdict.Pending, verdict.NotExactlyOnce}

// joined returns the verdicts on all topics that exist, or on the deleted one, as one. A consumer's
// output is wrong if its input is.
func joined(r verdict.Report, deleted bool) verdict.Topic {
	all := verdict.Topic{State: verdict.ExactlyOnce}
	for _, t := range r.Topics {
		if t.Deleted != deleted {
			continue
		}
		all.Findings, all.Doubts = append(all.Findings, t.Findings...), append(all.Doubts, t.Doubts...)
		if slices.Index(states, t.State) > slices.Index(states, all.State) {
			all.State = t.State
		}
	}
	return all
}

// judgeFinal compares the verdict after the end of all programs with the truth.
func (w *world) judgeFinal(v verdict.Topic) {
	var all flaw
	var wrong []*intent
	for _, i := range w.truth.intents {
		f := w.truth.flaws(i)
		if all |= f; f&broken != 0 {
			wrong = append(wrong, i)
		}
	}
	w.result.flaws |= all
	want, have := w.truth.wanted()
	isBroken := all&broken != 0 || w.plan.counted && want != have
	isReordered := w.plan.ordered && slices.ContainsFunc(w.truth.intents, w.truth.isOvertaken)
	w.countVerdict(isBroken || isReordered, &v)
	w.judgeState(&v)
	w.judgeIdentity(&v)
	w.judgeCertainty(&v, true)
	w.judgeMissing(&v)
	for n := range v.Findings {
		w.judgeFinding(&v.Findings[n], isBroken)
	}
	wrong = slices.DeleteFunc(wrong, func(i *intent) bool { return i.spansEras })
	switch {
	case v.State == verdict.Pending:
		w.problem(staysPending, "no program runs any more")
	case len(v.Doubts) > 0:
	case v.State != verdict.ExactlyOnce:
		w.judgeCompleteness(&v, wrong)
	case len(wrong) > 0:
		w.problem(silentPass, "%s is %v", wrong[0].name, w.truth.flaws(wrong[0]))
	case w.plan.counted && want != have:
		w.problem(silentPass, "%d records are visible, want %d", have, want)
	case all&broken != 0:
		w.problem(spansEras, "a pass, but a record is %v", all&broken)
	case all&unsent != 0:
		w.problem(leavesNoTrace, "%s", w.truth.find(w.truth.intents, unsent)[0].name)
	}
}

// countVerdict counts how correct and damaged runs end.
func (w *world) countVerdict(isBroken bool, v *verdict.Topic) {
	run := correctRun
	if isBroken {
		run = damagedRun
	}
	w.result.counts[run]++
	w.result.counts[runsThat(run, v.State.Result())]++
}

// judgeState checks that only proof fails a run, and that no run passes with a finding.
func (w *world) judgeState(v *verdict.Topic) {
	hasProof := slices.ContainsFunc(v.Findings, func(f verdict.Finding) bool { return f.Kind != verdict.ProbablyDuplicated })
	isRight := !hasProof
	switch v.State {
	case verdict.NotExactlyOnce:
		isRight = hasProof || len(v.Findings) > 0 && w.plan.counted
	case verdict.Undecided:
		isRight = !hasProof && len(v.Findings)+len(v.Doubts) > 0
	case verdict.ExactlyOnce:
		isRight = len(v.Findings) == 0
	}
	if !isRight {
		w.problem("wrong state", "%s with %d findings and %d doubts", v.State, len(v.Findings), len(v.Doubts))
	}
}

// judgeIdentity checks that an identity leaves nothing to guess.
func (w *world) judgeIdentity(v *verdict.Topic) {
	if w.plan.identity == "" {
		return
	}
	for n := range v.Findings {
		if f := &v.Findings[n]; saysProbably(f) {
			w.problem(guessWithIdentity, "%s %s", f.Kind, f.First)
		}
	}
	for _, d := range v.Doubts {
		if d.Kind == verdict.DoubtEqual {
			w.problem(doubtWithIdentity, "%d records", d.Records)
		}
	}
}

func (w *world) judgeFinding(f *verdict.Finding, isBroken bool) {
	t := w.truth
	named := t.named(f.First)
	founded := t.isFounded(f)
	switch {
	case !founded && slices.ContainsFunc(named, func(i *intent) bool { return i.spansEras && !i.isCommittedOnce(t) }):
		w.problem(spansEras, "%s %s", f.Kind, f.First)
	case !founded && !saysProbably(f):
		w.problem(falseFinding, "%s %s", f.Kind, f.First)
	case !founded && !isBroken:
		w.problem(falseAlarm, "%s %s", f.Kind, f.First)
	case !founded:
		w.problem(falseGuess, "%s %s", f.Kind, f.First)
	case f.Kind == verdict.WrongCount, f.Kind == verdict.Reordered, saysProbably(f):
	case len(t.find(named, claims[f.Kind])) == 0 || len(t.find(t.intents, claims[f.Kind])) < f.Records:
		name := wrongKind
		if len(named) > 1 {
			name = wrongKindOfEqual
		}
		w.problem(name, "%s %s, %d records", f.Kind, f.First, f.Records)
	case claims[f.Kind]&(duplicated|unconfirmed) != 0 && !t.holds(f.Copies, named):
		w.problem(wrongOffset, "%s %s", f.Kind, f.First)
	}
	if founded && f.Rule == "" && len(named) == 1 && t.flaws(named[0])&leftOpen == 0 && named[0].failedByRule() {
		w.problem(noCause, "%s %s", f.Kind, f.First)
	}
	for rule := range strings.SplitSeq(f.Rule, "; ") {
		if rule != "" && !t.fired[rule] {
			w.problem("a finding names a rule that never fired", "%q", rule)
		}
	}
}

// judgeMissing checks that no record with a unique value is both missing and in the log. This rule has no exception.
func (w *world) judgeMissing(v *verdict.Topic) {
	const problem = "a record is both missing and in the log"
	inLog := func(i *intent) bool { return visible(i.stored) > 0 }
	unique := !slices.ContainsFunc(w.truth.intents, func(i *intent) bool { return i.value == equalValue })
	missing := 0
	for _, f := range v.Findings {
		if f.Kind != verdict.Missing {
			continue
		}
		missing += f.Records
		for _, label := range []string{f.First, f.Last} {
			if named := w.truth.named(label); len(named) == 1 && inLog(named[0]) {
				w.problem(problem, "%s", label)
			}
		}
	}
	if absent := slices.DeleteFunc(slices.Clone(w.truth.intents), inLog); unique && missing > len(absent) {
		w.problem(problem, "%d records are missing, and the log lacks %d", missing, len(absent))
	}
}

// holds reports whether the offsets of copies hold the named records.
func (t *truth) holds(copies []verdict.Copy, named []*intent) bool {
	return !slices.ContainsFunc(copies, func(c verdict.Copy) bool {
		return c.Offset >= 0 && !slices.Contains(named, t.log[slot{c.Partition, c.Offset}])
	})
}

// judgeCompleteness checks that the findings of a verdict without doubts count every record that is wrong.
func (w *world) judgeCompleteness(v *verdict.Topic, wrong []*intent) {
	found := 0
	for _, f := range v.Findings {
		found += f.Records
	}
	if found < len(wrong) {
		w.problem(incomplete, "%d records are wrong, and the findings have %d", len(wrong), found)
	}
}

// An earlyVerdict was drawn while programs ran.
type earlyVerdict struct {
	verdict.Topic
	asked time.Time
}

// judgeEarly judges a pass at once. Findings have to stay true, so judgeEarlyFindings judges them at the end.
func (w *world) judgeEarly(v earlyVerdict) {
	if !w.truth.eraBegan.Before(v.asked) {
		return
	}
	w.result.counts["verdicts while programs run"]++
	w.result.early = append(w.result.early, v)
	w.judgeState(&v.Topic)
	w.judgeCertainty(&v.Topic, false)
	if v.State != verdict.ExactlyOnce || len(v.Doubts) > 0 {
		return
	}
	for _, i := range w.truth.intents {
		if i.isUnsettled(v.asked) {
			w.problem(earlyPass, "%s is not settled after %v", i.name, v.asked.Sub(w.Began))
		}
	}
}

func (w *world) judgeEarlyFindings() {
	for _, v := range w.result.early {
		for n := range v.Findings {
			if f := &v.Findings[n]; w.truth.eraBegan.Before(v.asked) && !saysProbably(f) && !w.truth.isFounded(f) {
				w.problem(earlyFinding, "%s %s after %v", f.Kind, f.First, v.asked.Sub(w.Began))
			}
		}
	}
}

// isUnsettled reports whether an intent had arrived before a time, and is still in an open transaction, or has only
// failed so far.
func (i *intent) isUnsettled(at time.Time) bool {
	early := func(d *delivery) bool { return d.hasArrived() && d.responded.Before(at) && !d.responded.IsZero() }
	switch {
	case i.spansEras || !slices.ContainsFunc(i.deliveries, early):
		return false
	case i.inTxn:
		return visible(i.stored) == 0 && slices.ContainsFunc(i.deliveries, func(d *delivery) bool {
			return early(d) && d.appended && i.storedAt(d.slotOf(i)).isOpen() && !d.txnAttempt.mayTimeOut
		})
	}
	return !slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return d.success || d.acks == 0 })
}

// failedByRule reports whether a fault rule hit a delivery of an intent that got no success.
func (i *intent) failedByRule() bool {
	return slices.ContainsFunc(i.deliveries, func(d *delivery) bool { return len(d.rules) > 0 && !d.success })
}

// isCommittedOnce reports whether an intent was stored only once in all eras, in this topic, and its program knows that it is committed.
func (i *intent) isCommittedOnce(t *truth) bool {
	return i.confirmed && len(i.everStored) == 1 && visible(i.everStored) == 1 && t.log[i.everStored[0].slot] == i && !i.everStored[0].txn.openAtDeletion
}
