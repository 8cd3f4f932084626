package group

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// maxTopologyTopics limits the subtopologies of a topology, and the mentions of topics in it.
	maxTopologyTopics = 2_000
	// maxTasks limits the active tasks of a Streams group.
	maxTasks = 100_000
)

// ErrInvalidTopology is kerr.StreamsInvalidTopology. A user's test may be built with franz-go 1.20, which lacks that.
var ErrInvalidTopology = &kerr.Error{Message: "STREAMS_INVALID_TOPOLOGY", Code: 130, Description: "The topology is invalid."}

type subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology

// A topology is the one that the first member of a Streams group has sent. It never changes.
type topology struct {
	kmsg.StreamsGroupHeartbeatRequestTopology
	encoded string         // to compare it
	topics  []string       // all that it names, sorted
	index   map[string]int // of each subtopology, by id
}

// newTopology validates a topology. The texts of errors are Kafka's.
func newTopology(sent *kmsg.StreamsGroupHeartbeatRequestTopology) (*topology, error) {
	t := &topology{StreamsGroupHeartbeatRequestTopology: *sent, index: map[string]int{}}
	t.Subtopologies = slices.SortedFunc(slices.Values(sent.Subtopologies), func(a, b subtopology) int { return cmp.Compare(a.SubtopologyID, b.SubtopologyID) })
	mentions := len(t.Subtopologies)
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		if err := checkSubtopology(s); err != nil {
			return nil, err
		}
		t.index[s.SubtopologyID] = i
		t.topics = append(t.topics, slices.Concat(sources(s), s.RepartitionSinkTopics, topicNames(s.StateChangelogTopics))...)
		mentions += len(s.CopartitionGroups)
	}
	switch {
	case len(t.index) < len(t.Subtopologies):
		return nil, errorf(ErrInvalidTopology, "two subtopologies have the same id")
	case mentions+len(t.topics) > maxTopologyTopics:
		return nil, errorf(ErrInvalidTopology, "the topology has more than %d subtopologies and topics", maxTopologyTopics)
	}
	t.topics = sortedUnique(t.topics)
	t.encoded = string((&kmsg.StreamsGroupHeartbeatRequest{Topology: &t.StreamsGroupHeartbeatRequestTopology}).AppendTo(nil))
	return t, nil
}

func checkSubtopology(s *subtopology) error {
	if len(s.SourceTopicRegex) > 0 {
		return errorf(kerr.InvalidRequest, "Regular expressions for source topics are not supported yet.")
	}
	for _, c := range s.StateChangelogTopics {
		if c.NumPartitions != 0 {
			return errorf(ErrInvalidTopology, "Changelog topic %s must have an undefined partition count, but it is set to %d.", c.Topic, c.NumPartitions)
		}
	}
	outside := func(indices []int16, n int) bool {
		return slices.ContainsFunc(indices, func(i int16) bool { return i < 0 || int(i) >= n })
	}
	for _, g := range s.CopartitionGroups {
		if outside(g.SourceTopics, len(s.SourceTopics)) || outside(g.RepartitionSourceTopics, len(s.RepartitionSourceTopics)) {
			return errorf(ErrInvalidTopology, "a copartition group of subtopology %s names a topic that it does not have", s.SubtopologyID)
		}
	}
	return nil
}

func sources(s *subtopology) []string {
	return slices.Concat(s.SourceTopics, topicNames(s.RepartitionSourceTopics))
}

func topicNames(all []kmsg.TopicInfo) (names []string) {
	for _, t := range all {
		names = append(names, t.Topic)
	}
	return names
}

// A role is how a member has a task.
type role byte

const (
	active role = iota
	standby
)

// task returns a task in the form of a partition, so that a consumerGroup can reconcile it. The topic id has the role, and the
// index of the subtopology.
func task(r role, subtopology int, partition int32) TopicPartition {
	t := TopicPartition{Number: partition}
	t.TopicID[0] = byte(r)
	binary.BigEndian.PutUint32(t.TopicID[1:], uint32(subtopology))
	return t
}

func roleOf(t TopicPartition) role               { return role(t.TopicID[0]) }
func subtopologyOf(t TopicPartition) int         { return int(binary.BigEndian.Uint32(t.TopicID[1:])) }
func as(r role, t TopicPartition) TopicPartition { return task(r, subtopologyOf(t), t.Number) }

// taskIDs returns the tasks with a role as Kafka's messages list them. It never returns nil.
func (t *topology) taskIDs(tasks partitionSet, r role) []kmsg.TaskIDs {
	all := []kmsg.TaskIDs{}
	for _, same := range tasks.byTopic() {
		if first := (TopicPartition{TopicID: same.TopicID}); roleOf(first) == r {
			all = append(all, kmsg.TaskIDs{SubtopologyID: t.Subtopologies[subtopologyOf(first)].SubtopologyID, Partitions: same.Partitions})
		}
	}
	return all
}

// The codes of a status in a StreamsGroupHeartbeat response.
const (
	staleTopology = iota
	missingSourceTopics
	incorrectlyPartitionedTopics
	MissingInternalTopics
	shutdownApplication
)

type status = kmsg.StreamsGroupHeartbeatResponseStatus

// A layout is a topology applied to the topics of the broker (Kafka's ConfiguredTopology).
type layout struct {
	partitions map[string]int32 // that each topic has or needs
	tasks      []int32          // of each subtopology; nil if they are not known
	missing    []kmsg.TopicInfo // internal topics
	problem    *status          // why no tasks can be assigned, or nil
}

func notReady(code int8, format string, args ...any) layout {
	return layout{problem: &status{StatusCode: code, StatusDetail: fmt.Sprintf(format, args...)}}
}

func (t *topology) layOut(topics *Topics) layout {
	l := layout{partitions: map[string]int32{}}
	var absent []string
	for _, s := range t.Subtopologies {
		for _, name := range s.SourceTopics {
			if l.partitions[name] = topics.byName[name].Partitions; l.partitions[name] == 0 {
				absent = append(absent, name)
			}
		}
	}
	if absent != nil {
		return notReady(missingSourceTopics, "Source topics %s are missing.", strings.Join(sortedUnique(absent), ", "))
	}
	fixed := t.sizeRepartitionTopics(&l)
	for i := range t.Subtopologies {
		if problem := l.copartition(&t.Subtopologies[i], fixed); problem != "" {
			return notReady(incorrectlyPartitionedTopics, "%s", problem)
		}
	}
	total := 0
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		n := l.most(sources(s))
		if l.tasks, total = append(l.tasks, n), total+int(n); total > maxTasks {
			return notReady(incorrectlyPartitionedTopics, "the topology has more than %d tasks", maxTasks)
		}
		for _, c := range s.StateChangelogTopics {
			if !fixed[c.Topic] { // a table may use its source topic as its changelog
				l.partitions[c.Topic] = max(l.partitions[c.Topic], n)
			}
		}
	}
	return t.findMissing(l, topics)
}

// most returns the highest number of partitions of some topics.
func (l *layout) most(names []string) (n int32) {
	for _, name := range names {
		n = max(n, l.partitions[name])
	}
	return n
}

// sizeRepartitionTopics gives each as many partitions as the subtopologies that write to it have tasks, unless the application
// has chosen a number. It returns the topics whose number cannot be changed.
func (t *topology) sizeRepartitionTopics(l *layout) (fixed map[string]bool) {
	for _, s := range t.Subtopologies {
		for _, r := range s.RepartitionSourceTopics {
			if r.NumPartitions > 0 {
				l.partitions[r.Topic] = r.NumPartitions
			}
		}
	}
	fixed = map[string]bool{}
	for name := range l.partitions {
		fixed[name] = true
	}
	for grown := true; grown; { // it ends, because no number exceeds the highest fixed one
		grown = false
		for i := range t.Subtopologies {
			n := l.most(sources(&t.Subtopologies[i]))
			for _, sink := range t.Subtopologies[i].RepartitionSinkTopics {
				if !fixed[sink] && n > l.partitions[sink] {
					l.partitions[sink], grown = n, true
				}
			}
		}
	}
	return fixed
}

// copartition gives the topics that a subtopology joins the same number of partitions, or returns why it cannot.
func (l *layout) copartition(s *subtopology, fixed map[string]bool) (problem string) {
	for _, g := range s.CopartitionGroups {
		var names, given []string
		for _, i := range g.SourceTopics {
			names = append(names, s.SourceTopics[i])
		}
		for _, i := range g.RepartitionSourceTopics {
			names = append(names, s.RepartitionSourceTopics[i].Topic)
		}
		n, counts := l.most(names), map[int32]bool{}
		for _, name := range sortedUnique(names) {
			if fixed[name] {
				n, counts[l.partitions[name]] = l.partitions[name], true
				given = append(given, fmt.Sprintf("%s=%d", name, n))
			}
		}
		if len(counts) > 1 {
			return fmt.Sprintf("Following topics do not have the same number of partitions: [{%s}]", strings.Join(given, ", "))
		}
		for _, name := range names {
			l.partitions[name] = n
		}
	}
	return ""
}

// findMissing compares the internal topics of a layout with those that exist.
func (t *topology) findMissing(l layout, topics *Topics) layout {
	missing := map[string]kmsg.TopicInfo{}
	for _, s := range t.Subtopologies {
		for _, info := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			switch info.NumPartitions = l.partitions[info.Topic]; topics.byName[info.Topic].Partitions {
			case 0:
				missing[info.Topic] = info
			case info.NumPartitions:
			default:
				return notReady(incorrectlyPartitionedTopics, "Existing topic %s has different number of partitions: expected %d, found %d",
					info.Topic, info.NumPartitions, topics.byName[info.Topic].Partitions)
			}
		}
	}
	names := slices.Sorted(maps.Keys(missing))
	for _, name := range names {
		l.missing = append(l.missing, missing[name])
	}
	if names != nil {
		l.problem = notReady(MissingInternalTopics, "Internal topics are missing: %s", strings.Join(names, ", ")).problem
	}
	return l
}
