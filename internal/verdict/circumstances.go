package verdict

import (
	"slices"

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
