package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// joinGroupRequest makes a request of a consumer with the range protocol.
func joinGroupRequest(version int16, id, member string) *kmsg.JoinGroupRequest {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Version, req.Group, req.MemberID, req.ProtocolType = version, id, member, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 10*second, 60*second
	p := kmsg.NewJoinGroupRequestProtocol()
	p.Name = "range"
	req.Protocols = append(req.Protocols, p)
	return req
}

// A membership is how a client names itself after it joined a group.
type membership struct {
	group      string
	member     string
	generation int32
}

// joinGroup joins a group that does not make the new member wait.
func (c *client) joinGroup(id string) membership {
	c.t.Helper()
	resp := c.do(joinGroupRequest(3, id, "")).(*kmsg.JoinGroupResponse)
	wantCode(c.t, resp.ErrorCode, "NONE")
	return membership{id, resp.MemberID, resp.Generation}
}

func (m membership) heartbeatRequest(version int16) *kmsg.HeartbeatRequest {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.Generation = version, m.group, m.member, m.generation
	return req
}

func (m membership) leaveGroupRequest(version int16) *kmsg.LeaveGroupRequest {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group, req.MemberID = version, m.group, m.member
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.member}}
	return req
}

// syncGroupRequest makes a request of a leader that assigns to itself, or of a follower if
// the assignment is "".
func (m membership) syncGroupRequest(version int16, assignment string) *kmsg.SyncGroupRequest {
	req := kmsg.NewPtrSyncGroupRequest()
	req.Version, req.Group, req.MemberID, req.Generation = version, m.group, m.member, m.generation
	req.ProtocolType, req.Protocol = kmsg.StringPtr("consumer"), kmsg.StringPtr("range")
	if assignment != "" {
		req.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.member, MemberAssignment: []byte(assignment)}}
	}
	return req
}

// offsetCommitRequest makes a request of a client that is not a member.
func (c *client) offsetCommitRequest(version int16, id, topic string, partition int32, offset int64) *kmsg.OffsetCommitRequest {
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset = partition, offset
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group = version, id
	req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic, TopicID: c.topicID(topic), Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	return req
}

func offsetCommitCodes(resp kmsg.Response) (codes []string) {
	for _, t := range resp.(*kmsg.OffsetCommitResponse).Topics {
		for _, p := range t.Partitions {
			codes = append(codes, codeName(p.ErrorCode))
		}
	}
	return codes
}

func (c *client) offsetFetchRequest(version int16, id, topic string, partitions ...int32) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Version, req.Group = version, id
	req.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: partitions}}
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = id
	g.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, TopicID: c.topicID(topic), Partitions: partitions}}
	req.Groups = append(req.Groups, g)
	return req
}

// fetchedOffsets returns the offsets of an OffsetFetch response.
func fetchedOffsets(resp kmsg.Response) (offsets []int64) {
	r := resp.(*kmsg.OffsetFetchResponse)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, p.Offset)
		}
	}
	for _, g := range r.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				offsets = append(offsets, p.Offset)
			}
		}
	}
	return offsets
}

func offsetDeleteRequest(id, topic string, partitions ...int32) *kmsg.OffsetDeleteRequest {
	t := kmsg.NewOffsetDeleteRequestTopic()
	t.Topic = topic
	for _, p := range partitions {
		t.Partitions = append(t.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: p})
	}
	req := kmsg.NewPtrOffsetDeleteRequest()
	req.Group, req.Topics = id, append(req.Topics, t)
	return req
}

// commitOffset commits an offset without a request.
func (n *testBroker) commitOffset(id, topic string, partition int32, offset int64) {
	n.t.Helper()
	n.groups.Commit(group.CommitRequest{
		MemberRef: group.MemberRef{Group: id, Generation: -1},
		Offsets:   []group.PartitionOffset{{Partition: group.Partition{Topic: topic, Number: partition}, CommittedOffset: group.CommittedOffset{Offset: offset}}},
	})
}

// consumerJoinRequest makes the first ConsumerGroupHeartbeat of member "me".
func consumerJoinRequest(version int16, id string, topics ...string) *kmsg.ConsumerGroupHeartbeatRequest {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.RebalanceTimeoutMillis = version, id, "me", 60*second
	req.SubscribedTopicNames, req.Topics = topics, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	return req
}

// consumerHeartbeatRequest makes a later ConsumerGroupHeartbeat of member "me".
func consumerHeartbeatRequest(id string, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch, req.RebalanceTimeoutMillis = 1, id, "me", epoch, -1
	return req
}

func describeGroupsRequest(version int16, ids ...string) *kmsg.DescribeGroupsRequest {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Version, req.Groups = version, ids
	return req
}
