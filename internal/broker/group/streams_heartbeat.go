package group

import (
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A StreamsHeartbeatRequest is a StreamsGroupHeartbeat request with what the broker knows.
type StreamsHeartbeatRequest struct {
	*kmsg.StreamsGroupHeartbeatRequest
	ClientID, ClientHost               string
	Topics                             *Topics
	SessionTimeout, AssignmentInterval time.Duration
	Standbys                           int
}

// A StreamsHeartbeatResult is what the broker has to do after a heartbeat.
type StreamsHeartbeatResult struct {
	Missing []kmsg.TopicInfo // internal topics to create
	Pending bool             // the member's next heartbeat will probably bring an assignment
}

// StreamsHeartbeat handles a heartbeat of a member of a Streams group, and fills in the response unless there is an error.
func (c *Coordinator) StreamsHeartbeat(r *StreamsHeartbeatRequest, resp *kmsg.StreamsGroupHeartbeatResponse) (result StreamsHeartbeatResult, err error) {
	common := &ConsumerHeartbeatRequest{
		Group: r.Group, MemberID: r.MemberID, Epoch: r.MemberEpoch, InstanceID: r.InstanceID, RackID: r.RackID, ClientID: r.ClientID, ClientHost: r.ClientHost,
		RebalanceTimeout: time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond, Topics: r.Topics, SessionTimeout: r.SessionTimeout,
	}
	sent, err := r.validate(common)
	if err != nil {
		return result, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	g, err := c.heartbeatGroupLocked(Streams, common)
	if err != nil {
		return result, err
	}
	resp.MemberID, resp.MemberEpoch, resp.Status = r.MemberID, r.MemberEpoch, []status{} // null would mean that the last status holds
	if r.MemberEpoch < joinEpoch {
		if _, err = g.leave(common); err == nil && r.ShutdownApplication && len(g.members) > 0 {
			g.streams.shutdownBy = r.MemberID
		}
		return result, err
	}
	m, err := g.admitStreams(r, common, sent)
	if err != nil {
		return result, err
	}
	g.streamsHeartbeat(m, r, common, resp)
	return StreamsHeartbeatResult{g.streams.layout.missing, g.streams.layout.missing != nil || g.epoch > g.targetEpoch}, nil
}

// validate finds the errors that do not depend on the group, and returns the topology of a member that joins.
func (r *StreamsHeartbeatRequest) validate(common *ConsumerHeartbeatRequest) (*topology, error) {
	asConsumer := *common
	asConsumer.Owned, asConsumer.SubscribedTopics = []TopicPartition{}, []string{}
	if r.MemberEpoch < leaveStaticEpoch {
		return nil, errorf(kerr.InvalidRequest, "MemberEpoch is %d, but must be greater than or equal to -2.", r.MemberEpoch)
	}
	if err := asConsumer.validate(); err != nil {
		return nil, err
	}
	joins := r.MemberEpoch == joinEpoch
	for i, tasks := range [][]kmsg.TaskIDs{r.ActiveTasks, r.StandbyTasks, r.WarmupTasks} {
		if joins && (tasks == nil || len(tasks) > 0) {
			return nil, errorf(kerr.InvalidRequest, "%sTasks must be empty when (re-)joining.", []string{"Active", "Standby", "Warmup"}[i])
		}
		if (tasks == nil) != (r.ActiveTasks == nil) {
			return nil, errorf(kerr.InvalidRequest, "If one task-type is non-null, all must be non-null.")
		}
	}
	switch {
	case joins && r.Topology == nil:
		return nil, errorf(kerr.InvalidRequest, "Topology must be non-null when (re-)joining.")
	case joins:
		return newTopology(r.Topology)
	case r.Topology != nil:
		return nil, errorf(kerr.InvalidRequest, "Topology can only be provided when (re-)joining.")
	}
	return nil, nil
}

// admitStreams returns the member that sent a heartbeat, and adds it if it joins. It completes common.
func (g *consumerGroup) admitStreams(r *StreamsHeartbeatRequest, common *ConsumerHeartbeatRequest, sent *topology) (m *consumerMember, err error) {
	switch {
	case g.c.bytes+int64(r.apply(streamsMember{}).size()) > maxBytes:
		return nil, errTooManyBytes
	case sent == nil:
	case g.streams == nil:
		if err := g.c.reserveLocked(sent.size()); err != nil {
			return nil, err
		}
		g.streams = &streamsGroup{topology: sent}
	case sent.Epoch >= g.streams.topology.Epoch && sent.encoded != g.streams.topology.encoded:
		return nil, errorf(kerr.InvalidRequest, "Topology updates are not supported yet.")
	}
	if g.streams != nil {
		g.streams.update(r.Topics)
		common.SubscribedTopics = g.streams.topology.topics
		if common.Owned, err = g.streams.owned(r); err != nil {
			return nil, err
		}
	}
	return g.lookupOrJoin(common)
}

func (s *streamsGroup) update(topics *Topics) {
	if topics.version > s.topicsVersion {
		s.layout, s.topicsVersion = s.topology.layOut(topics), topics.version
	}
}

// owned returns the tasks that a member has, or nil if its request does not say.
func (s *streamsGroup) owned(r *StreamsHeartbeatRequest) (all []TopicPartition, _ error) {
	if r.ActiveTasks != nil {
		all = []TopicPartition{}
	}
	for i, tasks := range [][]kmsg.TaskIDs{active: r.ActiveTasks, standby: r.StandbyTasks} {
		for _, t := range tasks {
			index, known := s.topology.index[t.SubtopologyID]
			if !known {
				return nil, errorf(kerr.InvalidRequest, "Subtopology %s does not exist in the topology.", t.SubtopologyID)
			}
			for _, n := range t.Partitions {
				if s.layout.problem == nil && (n < 0 || n >= s.layout.tasks[index]) {
					return nil, errorf(kerr.InvalidRequest, "Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d", n, t.SubtopologyID, s.layout.tasks[index])
				}
				all = append(all, task(role(i), index, n))
			}
		}
	}
	return all, nil
}

// apply returns a member with the fields that the request has.
func (r *StreamsHeartbeatRequest) apply(m streamsMember) *streamsMember {
	if r.Topology != nil {
		m.topologyEpoch, m.endpoint = r.Topology.Epoch, nil
	}
	if r.ProcessID != nil {
		m.processID = *r.ProcessID
	}
	if r.UserEndpoint != nil {
		m.endpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: r.UserEndpoint.Host, Port: r.UserEndpoint.Port}
	}
	if r.ClientTags != nil {
		m.tags = r.ClientTags
	}
	if r.TaskOffsets != nil {
		m.offsets = r.TaskOffsets
	}
	if r.TaskEndOffsets != nil {
		m.endOffsets = r.TaskEndOffsets
	}
	return &m
}

func (g *consumerGroup) streamsHeartbeat(m *consumerMember, r *StreamsHeartbeatRequest, common *ConsumerHeartbeatRequest, resp *kmsg.StreamsGroupHeartbeatResponse) {
	s, tasksBefore, before := g.streams, m.assigned, streamsMember{}
	if m.streams != nil {
		before = *m.streams
	}
	m.streams = r.apply(before)
	_, changed := g.update(m, common)
	changed = changed || m.streams.processID != before.processID || s.standbys != r.Standbys
	s.standbys, s.interval = r.Standbys, r.AssignmentInterval
	g.updateEpochs(r.Topics, nil, changed)
	g.reconcile(m, common.Owned)
	g.restartSession(m)

	joins, moved := r.MemberEpoch == joinEpoch, !maps.Equal(tasksBefore, m.assigned)
	if joins || moved || common.Owned != nil && !maps.Equal(setOf(common.Owned), m.assigned) { // or it has missed a response
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = s.topology.taskIDs(m.assigned, active), s.topology.taskIDs(m.assigned, standby), []kmsg.TaskIDs{}
	}
	if moved && m.streams.endpoint != nil || !reflect.DeepEqual(before.endpoint, m.streams.endpoint) {
		s.endpointEpoch++
	}
	if resp.EndpointInformationEpoch = s.endpointEpoch; r.EndpointInformationEpoch != s.endpointEpoch {
		resp.PartitionsByUserEndpoint = g.endpoints()
	}
	if r.ShutdownApplication && s.shutdownBy == "" {
		s.shutdownBy = m.id
	}
	resp.MemberEpoch, resp.Status = m.epoch, append(resp.Status, s.statuses(m.streams)...)
}

func (s *streamsGroup) statuses(m *streamsMember) (all []status) {
	if m.topologyEpoch < s.topology.Epoch {
		all = append(all, status{StatusCode: staleTopology, StatusDetail: fmt.Sprintf(
			"The member's topology epoch %d is behind the group's topology epoch %d.", m.topologyEpoch, s.topology.Epoch)})
	}
	if s.layout.problem != nil {
		all = append(all, *s.layout.problem)
	}
	if s.shutdownBy != "" {
		all = append(all, status{StatusCode: shutdownApplication, StatusDetail: fmt.Sprintf(
			"Streams group member %s encountered a fatal error and requested a shutdown for the entire application.", s.shutdownBy)})
	}
	return all
}

// removed must be called after a member has left.
func (s *streamsGroup) removed(m *consumerMember, wasLast bool) {
	if m.streams.endpoint != nil {
		s.endpointEpoch++
	}
	if wasLast {
		s.shutdownBy = ""
	}
}
