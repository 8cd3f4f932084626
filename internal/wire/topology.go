package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopologyTopics returns the topics that the topology of a Streams group names. The topology may be nil.
func TopologyTopics(t *kmsg.StreamsGroupHeartbeatRequestTopology) (names []string) {
	if t == nil {
		return nil
	}
	for _, s := range t.Subtopologies {
		names = append(names, slices.Concat(s.SourceTopics, s.RepartitionSinkTopics, namesOf(s.RepartitionSourceTopics), namesOf(s.StateChangelogTopics))...)
	}
	return names
}

// DescribedTopologyTopics is TopologyTopics for a response.
func DescribedTopologyTopics(t *kmsg.StreamsGroupDescribeResponseGroupTopology) (names []string) {
	if t == nil {
		return nil
	}
	for _, s := range t.Subtopologies {
		names = append(names, slices.Concat(s.SourceTopics, s.RepartitionSinkTopics, namesOf(s.RepartitionSourceTopics), namesOf(s.StateChangelogTopics))...)
	}
	return names
}

func namesOf(topics []kmsg.TopicInfo) (names []string) {
	for _, info := range topics {
		names = append(names, info.Topic)
	}
	return names
}
