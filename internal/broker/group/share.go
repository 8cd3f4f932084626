package group

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A share group (KIP-932) is a consumerGroup whose members may have the same partitions. So they never revoke any, and never
// wait for each other. It has no committed offsets: package share knows which records it has handled.

// shareAssignor is the name of Kafka's only assignor for share groups.
const shareAssignor = "simple"

// ShareHeartbeat handles a heartbeat of a member of a share group. Such a request has no instance id, regular
// expression, assignor, rebalance timeout or owned partitions.
func (c *Coordinator) ShareHeartbeat(r ConsumerHeartbeatRequest) (ConsumerHeartbeatResponse, error) {
	if problem := r.shareProblem(); problem != "" {
		return ConsumerHeartbeatResponse{}, errorf(kerr.InvalidRequest, "%s", problem)
	}
	r.Owned = []TopicPartition{}
	c.mu.Lock()
	defer c.mu.Unlock()
	g, err := c.heartbeatGroupLocked(Share, &r)
	switch {
	case err != nil:
		return ConsumerHeartbeatResponse{}, err
	case r.Epoch < joinEpoch:
		return g.leave(&r)
	}
	return g.heartbeat(&r)
}

func (r *ConsumerHeartbeatRequest) shareProblem() string {
	switch {
	case strings.TrimSpace(r.Group) == "":
		return "GroupId can't be empty."
	case r.MemberID == "":
		return "MemberId can't be empty."
	case r.RackID != nil && *r.RackID == "":
		return "RackId can't be empty."
	case r.Epoch == joinEpoch && len(r.SubscribedTopics) == 0:
		return "SubscribedTopicNames must be set in first request."
	case r.Epoch < leaveEpoch:
		return "MemberEpoch is invalid."
	}
	return ""
}

// assignShared deals the partitions of each topic to its subscribers. If those are more, several get the same partition.
func assignShared(subscribers []subscriber) []partitionSet {
	assigned := make([]partitionSet, len(subscribers))
	for i := range assigned {
		assigned[i] = partitionSet{}
	}
	turn := 0 // continues from topic to topic, so that the first subscribers do not get all remainders
	for _, t := range subscribedTopics(subscribers) {
		var takers []int
		for i := range subscribers {
			if subscribers[i].isSubscribed(t.ID) {
				takers = append(takers, i)
			}
		}
		for n := range max(len(takers), int(t.Partitions)) {
			assigned[takers[turn%len(takers)]][TopicPartition{t.ID, int32(n) % t.Partitions}] = true
			turn++
		}
	}
	return assigned
}

// CheckEmptyShare fails unless there is a share group without members, whose offsets may be changed. It can create the group.
func (c *Coordinator) CheckEmptyShare(id string, create bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case id == "":
		return errorf(kerr.InvalidGroupID, "The group id is invalid.")
	case create && c.groups[id] == nil:
		return c.createAsLocked(id, Share)
	}
	if err := c.checkLocked(id, Share); err != nil || c.groups[id].state() == Empty {
		return err
	}
	return errorf(kerr.NonEmptyGroup, "The group is not empty.")
}

// DescribeShare returns the entry of a group in a ShareGroupDescribe response.
func (c *Coordinator) DescribeShare(id string) (kmsg.ShareGroupDescribeResponseGroup, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := kmsg.NewShareGroupDescribeResponseGroup()
	if err := c.checkLocked(id, Share); err != nil {
		return d, err
	}
	g := c.groups[id].consumer
	d.GroupState, d.GroupEpoch, d.AssignmentEpoch, d.Assignor = g.state().String(), g.epoch, g.targetEpoch, shareAssignor
	for _, m := range g.members {
		dm := kmsg.ShareGroupDescribeResponseGroupMember{
			MemberID: m.id, RackID: m.rackID, MemberEpoch: m.epoch, ClientID: m.clientID, ClientHost: m.clientHost, SubscribedTopicNames: slices.Clone(m.topicNames),
		}
		for _, t := range m.assigned.byTopic() {
			dm.Assignment.TopicPartitions = append(dm.Assignment.TopicPartitions, kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{
				TopicID: t.TopicID, Topic: g.topics.names[t.TopicID], Partitions: t.Partitions,
			})
		}
		d.Members = append(d.Members, dm)
	}
	return d, nil
}
