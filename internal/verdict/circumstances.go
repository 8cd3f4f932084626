package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// circumstances has what decides whether a doubt about a topic counts, and what would answer it.
type circumstances struct {
	topic    string
	outputs  []string // see outputsOf
	hasEqual bool     // see check.Topic

	others []string // the other topics with records that clients have written; only the numbers of all of them answer a doubt about input
	hasLag bool     // a group has not committed all records of the topic
	count  countState
}

// A countState is how the number of records in a topic compares with the expected one.
type countState int

const (
	notCounted countState = iota // no number is expected, or records may still come
	countFails                   // the wrong number fails the topic
	hasCopies                    // there are more, and duplicates explain that or are allowed
)

func (t *Topic) countState() countState {
	switch {
	case t.hasWrongCount() && !t.surplusAllowed():
		return countFails
	case t.Expected != nil && t.committed > *t.Expected:
		return hasCopies
	}
	return notCounted
}

// excuse reports whether a doubt leaves the result as it is. The simulation of single runs measures what each excuse lets pass.
func (c circumstances) excuse(kind DoubtKind, isProvoked bool) bool {
	switch kind {
	case DoubtUnheard: // the record is stored once, and a program that has given up has its own exit code
		return true
	case DoubtReplaced: // the usual retry, if there is no other record that the stored one could be
		return !c.hasEqual
	case DoubtEqual, DoubtReadAgain: // without a fault it is the program's own doing
		return !isProvoked
	case DoubtPassed: // only the number of output records could tell it from a seek on purpose
		return !isProvoked || len(c.outputs) == 0
	}
	return false
}

// These are the answers to a doubt that name no topic.
const (
	byPromise = "--expect at-least-once if duplicates are harmless"
	byEffects = "--input with --effects, to compare what the program has done"
	byCount   = "the wrong count, above"
	byReading = "a check of your own that each record is stored, because a duplicate may take the place of a lost one in the count"
)

// decidedBy names the flags that answer a doubt in this run.
func (c circumstances) decidedBy(kind DoubtKind) string {
	switch kind {
	case DoubtUnheard:
		return "the program's own result"
	case DoubtBeforeRestart:
		return byPromise
	case DoubtAborted, DoubtUnacknowledged, DoubtGap:
		return c.byOwnCount()
	case DoubtReplaced:
		return c.byOwnCount(byIdentity(c.topic))
	case DoubtPassed:
		if len(c.outputs) == 0 {
			return byEffects
		}
		return byRecords(c.others...)
	case DoubtReadAgain:
		if len(c.outputs) == 0 {
			return either(byPromise, byEffects)
		}
		byNumber := byRecords(c.others...)
		if c.hasLag {
			byNumber += " once the group has no lag"
		}
		return either(byNumber, byIdentity(c.others...), byPromise)
	}
	return c.byOwnCount(byIdentity(c.topic), byPromise)
}

// byOwnCount answers a doubt that the number of records in its topic decides. It does not ask for a number that the user has given.
func (c circumstances) byOwnCount(otherAnswers ...string) string {
	switch c.count {
	case countFails:
		return byCount
	case hasCopies:
		return cmp.Or(either(otherAnswers...), byReading)
	}
	return either(append([]string{byRecords(c.topic)}, otherAnswers...)...)
}

func either(answers ...string) string { return strings.Join(answers, ", or ") }

// byRecords leaves the number to the user, because the number of this run would approve its damage.
func byRecords(topics ...string) string {
	var flags []string
	for _, topic := range topics {
		flags = append(flags, "--records "+text.Printable(topic)+"=N")
	}
	return text.JoinAnd(flags) + " with the right number"
}

func byIdentity(topics ...string) string {
	identity := "key"
	if len(topics) == 1 {
		identity = text.Printable(topics[0]) + ":key"
	}
	return "--identity " + identity + " if each record has its own key"
}

// outputsOf returns the topics that the consumers of a topic may have written: those with records that none of its groups reads.
func outputsOf(input facts.Topic, groups map[facts.Topic][]*check.Group, log facts.Log) (names []string) {
	if len(groups[input]) == 0 {
		return nil
	}
	readsInput := func(g *check.Group) bool {
		return slices.ContainsFunc(groups[input], func(o *check.Group) bool { return o.Name == g.Name })
	}
	for topic, records := range log.Visible {
		if records > 0 && !slices.ContainsFunc(groups[topic], readsInput) {
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// othersOf returns the topics with records, apart from the input of some groups. It is empty without a group.
func othersOf(input facts.Topic, groups []*check.Group, log facts.Log) (names []string) {
	if len(groups) == 0 {
		return nil
	}
	for topic, records := range log.Visible {
		if records > 0 && topic != input {
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
