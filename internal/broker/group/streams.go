package group

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Streams group (KIP-1071) is a consumerGroup whose partitions are tasks, see task. Its members are subscribed to all
// topics of the topology, so a change of one of them starts an epoch.

// streamsGroup is what only a Streams group has.
type streamsGroup struct {
	topology      *topology
	layout        layout // as of topicsVersion
	topicsVersion uint64
	standbys      int           // of each task with state
	interval      time.Duration // in place of assignmentInterval
	shutdownBy    string        // the member that has asked all to shut down, or ""
	endpointEpoch int32         // grows when the tasks at an endpoint change
}

// streamsMember is what only a member of a Streams group has.
type streamsMember struct {
	processID           string
	topologyEpoch       int32
	endpoint            *kmsg.StreamsGroupHeartbeatRequestUserEndpoint // for interactive queries
	tags                []kmsg.StreamsGroupHeartbeatRequestClientTag
	offsets, endOffsets []kmsg.TaskOffset
}

func (m *streamsMember) size() (n int) {
	if m.endpoint != nil {
		n += len(m.endpoint.Host)
	}
	for _, t := range m.tags {
		n += overhead + len(t.Key) + len(t.Value)
	}
	for _, o := range slices.Concat(m.offsets, m.endOffsets) {
		n += overhead/4 + len(o.SubtopologyID)
	}
	return n + len(m.processID)
}

func (t *topology) size() int64 {
	return int64(2*len(t.encoded) + overhead*(len(t.topics)+len(t.Subtopologies)))
}

// release frees the memory of a group without members that is deleted or gets another type.
func (g *consumerGroup) release() {
	if g.streams != nil {
		g.c.bytes -= g.streams.topology.size()
	}
}

// blockedTasks returns the tasks that a member has to wait for: active ones that another member has, and those that its
// process has in any role, because the threads of a process share the directory of a task.
func (g *consumerGroup) blockedTasks(m *consumerMember) partitionSet {
	all := partitionSet{}
	for _, other := range g.members {
		for t := range other.assigned.union(other.revoking) {
			if other.streams.processID == m.streams.processID {
				all[as(active, t)], all[as(standby, t)] = true, true
			} else if roleOf(t) == active {
				all[t] = true
			}
		}
	}
	return all
}

// endpoints lists the partitions whose state each member with an endpoint has.
func (g *consumerGroup) endpoints() []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint {
	all := []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{}
	for _, m := range g.members {
		if m.streams.endpoint == nil {
			continue
		}
		e := kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{UserEndpoint: kmsg.Endpoint(*m.streams.endpoint), ActivePartitions: g.streams.partitionsOf(m.assigned, active)}
		for _, t := range g.streams.partitionsOf(m.assigned, standby) {
			e.StandbyPartitions = append(e.StandbyPartitions, kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition(t))
		}
		all = append(all, e)
	}
	return all
}

// partitionsOf returns the partitions that the tasks with a role read.
func (s *streamsGroup) partitionsOf(tasks partitionSet, r role) (all []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition) {
	for _, ids := range s.topology.taskIDs(tasks, r) {
		for _, name := range sources(&s.topology.Subtopologies[s.topology.index[ids.SubtopologyID]]) {
			existing := slices.DeleteFunc(slices.Clone(ids.Partitions), func(n int32) bool { return n >= s.layout.partitions[name] })
			all = append(all, kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition{Topic: name, Partitions: existing})
		}
	}
	return all
}

// DescribeStreams returns the entry of a group in a StreamsGroupDescribe response.
func (c *Coordinator) DescribeStreams(id string) (kmsg.StreamsGroupDescribeResponseGroup, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := kmsg.NewStreamsGroupDescribeResponseGroup()
	if err := c.checkLocked(id, Streams); err != nil {
		return d, err
	}
	g := c.groups[id].consumer
	d.State, d.Epoch, d.AssignmentEpoch, d.AssignorName = g.state().String(), g.epoch, g.targetEpoch, new(stickyAssignor)
	if g.streams == nil {
		return d, nil // its first heartbeat has failed
	}
	d.Topology = g.streams.describe()
	assignment := func(tasks partitionSet) kmsg.StreamsAssignment {
		return kmsg.StreamsAssignment{ActiveTasks: g.streams.topology.taskIDs(tasks, active), StandbyTasks: g.streams.topology.taskIDs(tasks, standby)}
	}
	for _, m := range g.members {
		dm := kmsg.StreamsGroupDescribeResponseGroupMember{
			MemberID: m.id, MemberEpoch: m.epoch, InstanceID: m.instanceID, RackID: m.rackID, ClientID: m.clientID, ClientHost: m.clientHost,
			TopologyEpoch: m.streams.topologyEpoch, ProcessID: m.streams.processID, TaskOffsets: m.streams.offsets, TaskEndOffsets: m.streams.endOffsets,
			UserEndpoint: (*kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint)(m.streams.endpoint),
			Assignment:   assignment(m.assigned), TargetAssignment: assignment(m.target),
		}
		for _, t := range m.streams.tags {
			dm.ClientTags = append(dm.ClientTags, kmsg.StreamsGroupDescribeResponseGroupMemberClientTag(t))
		}
		d.Members = append(d.Members, dm)
	}
	return d, nil
}

func (s *streamsGroup) describe() *kmsg.StreamsGroupDescribeResponseGroupTopology {
	sized := func(all []kmsg.TopicInfo) []kmsg.TopicInfo {
		all = slices.Clone(all)
		for i := range all {
			all[i].NumPartitions = max(all[i].NumPartitions, s.layout.partitions[all[i].Topic])
		}
		return all
	}
	d := &kmsg.StreamsGroupDescribeResponseGroupTopology{Epoch: s.topology.Epoch, Subtopologies: []kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{}}
	for _, sub := range s.topology.Subtopologies {
		d.Subtopologies = append(d.Subtopologies, kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{
			SubtopologyID: sub.SubtopologyID, SourceTopics: sub.SourceTopics, RepartitionSinkTopics: sub.RepartitionSinkTopics,
			StateChangelogTopics: sized(sub.StateChangelogTopics), RepartitionSourceTopics: sized(sub.RepartitionSourceTopics),
		})
	}
	return d
}
