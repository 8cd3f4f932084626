package fault

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A matcher is one of the conditions that a rule can have, such as topic=orders.
type matcher struct {
	key    string
	phrase string               // comes before a value in descriptions
	names  func(*Rule) []string // the names that the rule matches; nil for a matcher of numbers
	ranges func(*Rule) Ranges   // the numbers that the rule matches; nil for a matcher of names
	value  func(*target) value  // what a target has
	none   string               // describes a target without a value; "" if every target has one
	merges bool                 // near misses report one range, because the values are too many to list
}

// A value is what a matcher compares with the rule, such as the topic of a target.
type value struct {
	unknown bool
	name    string
	numbers Range
}

// Matchers are tried in this order. A near miss reports them in this order, too.
const (
	nodeMatcher = iota
	clientMatcher
	groupMatcher
	txnMatcher
	topicMatcher
	partitionMatcher
	producerMatcher
	attemptMatcher
	batchMatcher
	acksMatcher
	sequenceMatcher
	offsetMatcher
	matcherCount
)

var matchers = [matcherCount]matcher{
	nodeMatcher: {
		key: "node", phrase: "to node",
		ranges: func(r *Rule) Ranges { return r.Node },
		value:  func(t *target) value { return number(t.node) },
	},
	clientMatcher: {
		key: "client", phrase: "from client",
		names: func(r *Rule) []string { return r.Client },
		value: func(t *target) value { return value{name: t.client} },
	},
	groupMatcher: {
		key: "group", phrase: "of group", none: "without a group",
		names: func(r *Rule) []string { return r.Group },
		value: func(t *target) value { return value{name: t.group, unknown: t.group == ""} },
	},
	txnMatcher: {
		key: "txn", phrase: "with transactional id", none: "without a transactional id",
		names: func(r *Rule) []string { return r.Txn },
		value: func(t *target) value { return value{name: t.txn, unknown: t.txn == ""} },
	},
	topicMatcher: {
		key: "topic", phrase: "to",
		names: func(r *Rule) []string { return r.Topic },
		value: func(t *target) value { return value{name: t.topic, unknown: t.topic == ""} },
	},
	partitionMatcher: {
		key: "partition", phrase: "in partition",
		ranges: func(r *Rule) Ranges { return r.Partition },
		value:  func(t *target) value { return number(t.partition) },
	},
	producerMatcher: {
		key: "producer", phrase: "by producer",
		ranges: func(r *Rule) Ranges { return r.Producer },
		value:  func(t *target) value { return number(t.tag.Short(t.producer)) },
	},
	attemptMatcher: {
		key: "attempt", phrase: "with attempt",
		ranges: func(r *Rule) Ranges { return r.Attempt },
		value:  func(t *target) value { return number(t.attempt) },
	},
	batchMatcher: {
		key: "batch", phrase: "with batch",
		names: func(r *Rule) []string { return r.Batch },
		value: func(t *target) value { return value{name: t.batch, unknown: t.batch == ""} },
	},
	acksMatcher: {
		key: "acks", phrase: "with acks",
		names: func(r *Rule) []string { return r.Acks },
		value: func(t *target) value { return value{name: t.acks, unknown: t.acks == ""} },
	},
	sequenceMatcher: {
		key: "sequence", phrase: "with sequence",
		ranges: func(r *Rule) Ranges { return r.Sequence },
		value:  func(t *target) value { return numbers(t.sequences()) },
		merges: true,
	},
	offsetMatcher: {
		key: "offset", phrase: "with offset",
		ranges: func(r *Rule) Ranges { return r.Offset },
		value:  func(t *target) value { return numbers(t.offsets) },
		merges: true,
	},
}

func number(n int64) value { return numbers(Range{n, n}) }

func numbers(r Range) value { return value{numbers: r, unknown: r.First == unknown} }

// isSet reports whether the rule has the condition.
func (m *matcher) isSet(r *Rule) bool {
	if m.names != nil {
		return len(m.names(r)) > 0
	}
	return len(m.ranges(r)) > 0
}

func (m *matcher) matches(r *Rule, t *target) bool {
	v := m.value(t)
	switch {
	case v.unknown:
		return false
	case m.names != nil:
		return slices.ContainsFunc(m.names(r), func(glob string) bool { return matchGlob(glob, v.name) })
	case m == &matchers[producerMatcher]:
		return slices.ContainsFunc(r.Producer, t.hasProducer)
	case m == &matchers[sequenceMatcher]:
		return slices.ContainsFunc(r.Sequence, t.hasSequence)
	}
	return m.ranges(r).overlaps(v.numbers)
}

// describeRule says what the rule matches, such as: with attempt 1.
func (m *matcher) describeRule(r *Rule) string {
	if m.names == nil {
		return m.phraseFor(r.API) + " " + m.ranges(r).String()
	}
	var quoted []string
	for _, name := range m.names(r) {
		quoted = append(quoted, strconv.Quote(name))
	}
	return m.phraseFor(r.API) + " " + text.JoinOr(quoted)
}

// describeValue says what a target has, such as: with attempt 2.
func (m *matcher) describeValue(api int16, v value) string {
	switch {
	case v.unknown && m.none != "":
		return m.none
	case v.unknown:
		return "with no known " + m.key
	case m.names != nil:
		return m.phraseFor(api) + " " + strconv.Quote(v.name)
	}
	return m.phraseFor(api) + " " + v.numbers.String()
}

func (m *matcher) phraseFor(api int16) string {
	if m.key == "topic" && !isProduce(api) {
		return "for"
	}
	return m.phrase
}

// firstMismatch returns the first matcher that a target does not match, or matcherCount if
// it matches them all.
func (r *Rule) firstMismatch(t *target) int {
	for i := range matchers {
		if m := &matchers[i]; m.isSet(r) && !m.matches(r, t) {
			return i
		}
	}
	return matcherCount
}

func (r *Rule) matches(t *target) bool { return r.firstMismatch(t) == matcherCount }

// isPartial reports whether the rule can match a part of a request. A producer id belongs
// to a batch in a Produce request, and to the whole request elsewhere.
func (r *Rule) isPartial() bool {
	return len(r.Topic) > 0 || len(r.Partition) > 0 || len(r.Offset) > 0 ||
		isProduce(r.API) && (len(r.Producer) > 0 || len(r.Attempt) > 0 || len(r.Batch) > 0 || len(r.Sequence) > 0)
}

// matchGlob reports whether a name matches a glob, in which * is any text and ? is one
// character. It backtracks to the last * only, so that its time is at most the product of
// the two lengths.
func matchGlob(glob, name string) bool {
	star, retry := -1, 0
	g, n := 0, 0
	for n < len(name) {
		_, size := utf8.DecodeRuneInString(name[n:])
		switch {
		case g < len(glob) && glob[g] == '*':
			star, retry = g, n
			g++
		case g < len(glob) && glob[g] == '?':
			g++
			n += size
		case g < len(glob) && glob[g] == name[n]:
			g++
			n++
		case star >= 0:
			_, size := utf8.DecodeRuneInString(name[retry:])
			retry += size
			g, n = star+1, retry
		default:
			return false
		}
	}
	return strings.Trim(glob[g:], "*") == ""
}
