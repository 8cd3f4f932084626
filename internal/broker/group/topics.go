package group

import (
	"regexp"
	"slices"
)

// Topics is an immutable snapshot of the topics of the broker.
type Topics struct {
	version uint64
	byName  map[string]Topic
	names   map[[16]byte]string
}

// NewTopics returns a snapshot. The version has to grow with every change of the
// topics.
func NewTopics(version uint64, byName map[string]Topic) *Topics {
	t := &Topics{version, byName, make(map[[16]byte]string, len(byName))}
	for name, topic := range byName {
		t.names[topic.ID] = name
	}
	return t
}

// A Topic is what assignors know about a topic.
type Topic struct {
	ID         [16]byte
	Partitions int32
}

// matching returns the names that a regular expression matches completely, sorted. As in Kafka, the permissions of the member
// whose heartbeat finds them apply to the whole group. mayDescribe may be nil.
func (t *Topics) matching(regex string, mayDescribe func(string) bool) []string {
	names := []string{}
	re, err := regexp.Compile("^(?:" + regex + ")$")
	if err != nil {
		return names
	}
	for name := range t.byName {
		if re.MatchString(name) && (mayDescribe == nil || mayDescribe(name)) {
			names = append(names, name)
		}
	}
	return sortedUnique(names)
}

func sortedUnique(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}
