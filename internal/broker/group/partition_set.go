package group

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A TopicPartition names a partition by the id of its topic, as KIP-848 does.
type TopicPartition struct {
	TopicID [16]byte
	Number  int32
}

type partitionSet map[TopicPartition]bool

func setOf(partitions []TopicPartition) partitionSet {
	s := make(partitionSet, len(partitions))
	for _, p := range partitions {
		s[p] = true
	}
	return s
}

// sorted returns the partitions ordered by topic id and number.
func (s partitionSet) sorted() []TopicPartition {
	return slices.SortedFunc(maps.Keys(s), func(a, b TopicPartition) int {
		return cmp.Or(slices.Compare(a.TopicID[:], b.TopicID[:]), cmp.Compare(a.Number, b.Number))
	})
}

// byTopic returns the partitions as Kafka's messages list them, without the names
// of the topics. It never returns nil.
func (s partitionSet) byTopic() []kmsg.AssignmentTopicPartition {
	topics := []kmsg.AssignmentTopicPartition{}
	for _, p := range s.sorted() {
		if n := len(topics); n == 0 || topics[n-1].TopicID != p.TopicID {
			topics = append(topics, kmsg.AssignmentTopicPartition{TopicID: p.TopicID})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, p.Number)
	}
	return topics
}

// intersection returns the partitions that are in both sets.
func (s partitionSet) intersection(other partitionSet) partitionSet {
	common := maps.Clone(s)
	maps.DeleteFunc(common, func(p TopicPartition, _ bool) bool { return !other[p] })
	return common
}

// without returns the partitions of s that are not in other.
func (s partitionSet) without(other partitionSet) partitionSet {
	rest := maps.Clone(s)
	maps.DeleteFunc(rest, func(p TopicPartition, _ bool) bool { return other[p] })
	return rest
}

func (s partitionSet) union(other partitionSet) partitionSet {
	all := make(partitionSet, len(s)+len(other))
	maps.Copy(all, s)
	maps.Copy(all, other)
	return all
}
