package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConsumerGroupHeartbeat, versions 0 and 1: the consumer protocol (KIP-848).
//
// Behavior:
//   - The coordinator assigns the partitions, with the uniform or the range assignor. The
//     first assignment of a group is made at once, later ones at least a second apart.
//   - The response contains the assignment if it has changed, or if the request omitted
//     no field.
//   - The session timeout and the heartbeat interval are group configs, 45 s and 5 s by default.
//     A change applies from the next heartbeat on.
//   - Groups change between the classic and the consumer protocol with their members.
//
// Version notes: from version 1 on the client chooses its member id, and can subscribe by
// a regular expression.
//
// Differences from Apache Kafka:
//   - These two configs may have any positive value unless a broker config bounds them, so that tests can be quick.
//   - The assignors ignore racks.
//   - New topics that match a regular expression are found with the next heartbeat.
//   - If the partitions do not divide evenly, the oldest members get one more.

func (b *Broker) consumerGroupHeartbeat(req *wire.Request, r *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	if !b.options.Configs.HasGroupProtocol("consumer") {
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		return resp
	}
	settings := b.groupSettings(r.Group)
	member, err := b.groups.ConsumerHeartbeat(group.ConsumerHeartbeatRequest{
		Group: r.Group, MemberID: r.MemberID, Epoch: r.MemberEpoch, InstanceID: r.InstanceID, RackID: r.RackID,
		ClientID: req.Client, ClientHost: clientHost(req.Conn), RebalanceTimeout: millis(r.RebalanceTimeoutMillis),
		SubscribedTopics: r.SubscribedTopicNames, Regex: r.SubscribedTopicRegex, Assignor: r.ServerAssignor,
		Owned: ownedPartitions(r), ServerAssignsID: r.Version == 0, Topics: b.groupTopics(), SessionTimeout: settings.SessionTimeout,
		MayDescribe: func(topic string) bool { return req.MayUse(kmsg.ACLOperationDescribe, topic) },
	})
	if err != nil {
		b.logRejection(req, r.Group, err)
		resp.ErrorCode, resp.ErrorMessage = errorCode(err), kmsg.StringPtr(err.Error())
		return resp
	}
	resp.MemberID, resp.MemberEpoch = &member.MemberID, member.Epoch
	if !member.Left {
		resp.HeartbeatIntervalMillis = int32(settings.HeartbeatInterval.Milliseconds())
	}
	if member.Assignment != nil {
		a := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
		for _, t := range member.Assignment {
			a.Topics = append(a.Topics, kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		}
		resp.Assignment = &a
	}
	return resp
}

func (b *Broker) groupSettings(id string) config.GroupSettings {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.configs.GroupSettings(id)
}

// ownedPartitions returns the partitions that a member reads, or nil if the request does
// not list them.
func ownedPartitions(r *kmsg.ConsumerGroupHeartbeatRequest) []group.TopicPartition {
	if r.Topics == nil {
		return nil
	}
	owned := []group.TopicPartition{}
	for _, t := range r.Topics {
		for _, n := range t.Partitions {
			owned = append(owned, group.TopicPartition{TopicID: t.TopicID, Number: n})
		}
	}
	return owned
}
