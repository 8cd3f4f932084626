package kafka

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology

// streamsGroupScripts use Streams groups (KIP-1071).
var streamsGroupScripts = []script{
	{name: "a Streams member joins and leaves", steps: append(streamsGroup(2),
		streamsHeartbeat(1, "g", "a", running(copying)), streamsHeartbeat(0, "g", "a", hasTasks(0, 1)), streamsHeartbeat(1, "g", "a"), describeStreams(0, "g"), describeStreams(1, "g", "nosuch", emptyName), listGroups(5),
		streamsHeartbeat(1, "g", "a", with("MemberEpoch", 77)), streamsHeartbeat(1, "g", "b", with("MemberEpoch", 1)), streamsHeartbeat(1, "g", "b", with("MemberEpoch", -1)),
		streamsHeartbeat(1, "nosuch", "b", with("MemberEpoch", 1)), streamsHeartbeat(1, "nosuch", "b", with("MemberEpoch", -1)), deleteGroups(2, "g"),
		streamsHeartbeat(1, "g", "a", with("MemberEpoch", -1)), describeStreams(1, "g"), streamsHeartbeat(1, "g", "a", running(counting)), deleteGroups(2, "g"),
	)},
	{name: "invalid heartbeats of Streams members", steps: append(streamsGroup(1),
		streamsHeartbeat(1, emptyName, "a", running(copying)), streamsHeartbeat(1, "g", "", running(copying)), streamsHeartbeat(1, "g", "a", running(copying), with("RebalanceTimeoutMillis", -1)),
		streamsHeartbeat(1, "g", "a", running(copying), with("Topology", nil)), streamsHeartbeat(1, "g", "a", running(copying), hasTasks(0)), streamsHeartbeat(1, "g", "a", running(copying), with("StandbyTasks", nil)),
		streamsHeartbeat(1, "g", "a", running(copying), with("RackID", "")), streamsHeartbeat(1, "g", "a", running(copying), with("InstanceID", "")), streamsHeartbeat(1, "g", "a", with("MemberEpoch", -3)),
		streamsHeartbeat(1, "g", "a", with("MemberEpoch", -2)), streamsHeartbeat(1, "g", "a", running(byPattern)), streamsHeartbeat(1, "g", "a", running(intoInternalTopic)),
		streamsHeartbeat(1, "g", "a", running(copying)), streamsHeartbeat(1, "g", "a", hasTasks(0), with("StandbyTasks", nil)), streamsHeartbeat(1, "g", "a", hasTasks(7)),
		streamsHeartbeat(1, "g", "a", running(copying), with("MemberEpoch", 2)),
	)},
	{name: "internal topics are made from the topology", steps: append(streamsGroup(2),
		streamsHeartbeat(1, "g", "a", running(counting)), awaitTasks("a", 2), awaitLeaders("words", 2), awaitLeaders("counts", 2), describeStreams(1, "g"),
		describeConfigs(4, kmsg.ConfigResourceTypeTopic, "counts", "cleanup.policy"),
	)},
	{name: "topics that do not fit the topology", steps: append(streamsGroup(2),
		streamsHeartbeat(1, "g", "a", running(joining)), describeStreams(1, "g"), listGroups(5),
		topic("u", 3), topic("counts", 5), awaitTopic("counts", "h", "k"), notCompared(groupConfig("h", noDelay)), notCompared(groupConfig("k", noDelay)),
		streamsHeartbeat(1, "h", "b", running(joining)), streamsHeartbeat(1, "k", "c", running(counting)),
	)},
	{name: "a task moves, and commits with an older epoch", steps: append(streamsGroup(2),
		streamsHeartbeat(1, "g", "a", running(copying)), commit(9, "g", "a", offset("t-0", 1)), streamsHeartbeat(1, "g", "b", running(copying)), streamsHeartbeat(1, "g", "a", hasTasks(0, 1)),
		streamsHeartbeat(1, "g", "b", hasTasks()), commit(9, "g", "a", offset("t-1", 1)), streamsHeartbeat(1, "g", "a", hasTasks(0)), streamsHeartbeat(1, "g", "b", hasTasks()), describeStreams(1, "g"),
		commit(9, "g", "a", offset("t-0", 2), with("Generation", 2)), commit(9, "g", "a", offset("t-1", 2), with("Generation", 2)), commit(9, "g", "a", offset("t-0", 2), with("Generation", 9)),
		commit(8, "g", "a", offset("t-0", 2)), commit(9, "g", "", offset("t-0", 2)), allCommitted(9, "g"), deleteOffsets("g", "t-0"),
		streamsHeartbeat(1, "g", "a", with("ShutdownApplication", true)), streamsHeartbeat(1, "g", "b"),
	)},
	{name: "endpoints and static Streams members", steps: append(streamsGroup(1),
		streamsHeartbeat(1, "g", "a", running(copying), with("InstanceID", "i"), with("UserEndpoint", kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "a", Port: 80})),
		streamsHeartbeat(1, "g", "b", running(copying), with("InstanceID", "i")), streamsHeartbeat(1, "g", "a", with("InstanceID", "i"), with("MemberEpoch", -2)),
		streamsHeartbeat(1, "g", "b", running(copying), with("InstanceID", "i"), with("ProcessID", "process of a"), with("UserEndpoint", kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "a", Port: 80})),
	)},
	{name: "Streams groups and other groups", steps: append(streamsGroup(1),
		streamsHeartbeat(1, "g", "a", running(copying)), commit(8, "c", "", offset("t-0", 1)), consumerHeartbeat("k", "k", subscribed("t")), describeStreams(1, "c", "k"),
		streamsHeartbeat(1, "k", "b", running(copying)), notCompared(streamsHeartbeat(1, "c", "c", running(copying))), allCommitted(9, "c"),
		consumerHeartbeat("g", "b", subscribed("t")), join(3, "g", "b"), heartbeat(4, "g", "a"), leave(4, "g", "a"), describeGroups(6, "g"), describeConsumers(1, "g"),
		streamsHeartbeat(1, "g", "a", with("MemberEpoch", -1)), consumerHeartbeat("g", "b", subscribed("t")), join(3, "g", "b"),
	)},
}

const noDelay = "streams.initial.rebalance.delay.ms=0"

// streamsGroup returns steps that create topic t, and let group g assign tasks without delay.
func streamsGroup(partitions int32) []step {
	return setUp(awaitCoordinator(0, "g"), topic("t", partitions), awaitTopic("t", "g"), groupConfig("g", noDelay), groupConfig("g", "streams.assignment.interval.ms=0"))
}

// A topology returns new subtopologies each time, because names are replaced in them.
type topology struct {
	name string
	make func() []subtopology
}

var (
	copying   = topology{"copying", func() []subtopology { return []subtopology{{SubtopologyID: "0", SourceTopics: []string{"t"}}} }}
	byPattern = topology{"by pattern", func() []subtopology { return []subtopology{{SubtopologyID: "0", SourceTopicRegex: []string{"t.*"}}} }}
	counting  = topology{"counting", func() []subtopology {
		return []subtopology{
			{SubtopologyID: "0", SourceTopics: []string{"t"}, RepartitionSinkTopics: []string{"words"}},
			{SubtopologyID: "1", RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: "words"}},
				StateChangelogTopics: []kmsg.TopicInfo{{Topic: "counts", Configs: []kmsg.TopicInfoConfig{{Key: "cleanup.policy", Value: "compact"}}}}},
		}
	}}
	joining = topology{"joining", func() []subtopology {
		return []subtopology{{SubtopologyID: "0", SourceTopics: []string{"t", "u"},
			CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{{SourceTopics: []int16{0, 1}}}}}
	}}
	intoInternalTopic = topology{"with an internal topic of Kafka", func() []subtopology {
		return []subtopology{{SubtopologyID: "0", SourceTopics: []string{"t"}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: "=__consumer_offsets"}}}}
	}}
)

func streamsHeartbeat(version int16, group, name string, options ...requestOption) step {
	st := requestWithOptions(fmt.Sprintf("StreamsGroupHeartbeat v%d %q as %q", version, group, name), options, func(s *scriptState) kmsg.Request {
		return &kmsg.StreamsGroupHeartbeatRequest{Version: version, Group: group, MemberID: name, MemberEpoch: max(s.member(name).generation, 0), RebalanceTimeoutMillis: -1}
	})
	st.save = func(s *scriptState, resp kmsg.Response) {
		r := resp.(*kmsg.StreamsGroupHeartbeatResponse)
		s.setMember(name, name, r.MemberEpoch, r.ErrorCode)
	}
	return edited(st, func(r *kmsg.StreamsGroupHeartbeatResponse) {
		r.EndpointInformationEpoch = 0 // only its changes matter
		for i := range r.Status {
			if text, _, ok := strings.Cut(r.Status[i].StatusDetail, "missing: "); ok {
				r.Status[i].StatusDetail = text + "missing" // in any order
			}
		}
	})
}

// running makes the heartbeat the first one of a member.
func running(t topology) requestOption {
	return requestOption{"running " + t.name, func(s *scriptState, req kmsg.Request) {
		r := req.(*kmsg.StreamsGroupHeartbeatRequest)
		hasTasks().apply(s, r)
		r.MemberEpoch, r.EndpointInformationEpoch, r.RebalanceTimeoutMillis, r.ProcessID = 0, -1, 30_000, new("process of "+r.MemberID)
		r.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: t.make()}
	}}
}

// hasTasks lists the active tasks of subtopology 0 that a member has.
func hasTasks(partitions ...int32) requestOption {
	return requestOption{fmt.Sprintf("has tasks %v", partitions), func(_ *scriptState, req kmsg.Request) {
		r := req.(*kmsg.StreamsGroupHeartbeatRequest)
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		if len(partitions) > 0 {
			r.ActiveTasks = []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: slices.Clone(partitions)}}
		}
	}}
}

// awaitTasks sends heartbeats until a member of group g has tasks of so many subtopologies.
func awaitTasks(name string, subtopologies int) step {
	return notCompared(until(streamsHeartbeat(1, "g", name), func(r *kmsg.StreamsGroupHeartbeatResponse) bool { return len(r.ActiveTasks) == subtopologies }))
}

func describeStreams(version int16, groups ...string) step {
	return plain(version, fmt.Sprintf("%q", groups), &kmsg.StreamsGroupDescribeRequest{Groups: groups, IncludeTopologyDescription: true})
}
