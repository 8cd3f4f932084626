package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OffsetFetch, versions 1 to 10.
//
// Behavior:
//   - Offset -1 without an error means that nothing was committed. The group, topic or
//     partition need not exist; only an unknown topic id is an error.
//   - A null list of topics asks for everything that the group committed.
//   - With RequireStable, an offset that an open transaction may change has the error
//     UNSTABLE_OFFSET_COMMIT.
//   - In a group of the consumer protocol, a request that names a member or an epoch has to
//     name the right ones.
//
// Version notes:
//   - Version 0 read offsets from ZooKeeper. It is UNSUPPORTED_VERSION, as in a Kafka 3.9 with KRaft.
//   - From version 8 on a request can ask for several groups.
//   - Topics have names up to version 9, and ids from version 10 on.
//
// Difference from Apache Kafka: for a group of the consumer protocol, an epoch without a
// member is UNKNOWN_MEMBER_ID and not UNKNOWN_SERVER_ERROR.

const (
	offsetFetchGroupsSince   = 8
	offsetFetchTopicIDsSince = 10
)

func (b *Broker) offsetFetch(node int32, r *kmsg.OffsetFetchRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.OffsetFetchResponse)
	f := offsetFetchCall{b, node, r.Version, r.RequireStable}
	if r.Version >= offsetFetchGroupsSince {
		for i := range r.Groups {
			resp.Groups = append(resp.Groups, f.group(&r.Groups[i]))
		}
		return resp
	}
	g := f.group(onlyGroup(r))
	resp.ErrorCode = g.ErrorCode
	for _, t := range g.Topics {
		topic := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// onlyGroup converts a request before version 8 to the later form.
func onlyGroup(r *kmsg.OffsetFetchRequest) *kmsg.OffsetFetchRequestGroup {
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = r.Group
	if r.Topics != nil {
		g.Topics = make([]kmsg.OffsetFetchRequestGroupTopic, len(r.Topics))
	}
	for i, t := range r.Topics {
		g.Topics[i].Topic, g.Topics[i].Partitions = t.Topic, t.Partitions
	}
	return &g
}

// An offsetFetchCall has what is the same for all groups of an OffsetFetch request.
type offsetFetchCall struct {
	broker        *Broker
	node          int32 // that the client asked
	version       int16
	requireStable bool
}

func (f *offsetFetchCall) group(req *kmsg.OffsetFetchRequestGroup) kmsg.OffsetFetchResponseGroup {
	g := kmsg.NewOffsetFetchResponseGroup()
	g.Group = req.Group
	if err := f.broker.checkCoordinator(f.node, keyOfGroup(req.Group)); err != nil {
		g.ErrorCode = err.Code
		return g
	}
	if err := f.broker.groups.CheckFetch(req.Group, req.MemberID, req.MemberEpoch); err != nil {
		g.ErrorCode = errorCode(err)
		return g
	}
	if req.Topics == nil {
		g.Topics = f.allTopics(req.Group)
		return g
	}
	for i := range req.Topics {
		g.Topics = append(g.Topics, f.topic(req.Group, &req.Topics[i]))
	}
	return g
}

// allTopics returns everything that a group committed.
func (f *offsetFetchCall) allTopics(groupID string) (topics []kmsg.OffsetFetchResponseGroupTopic) {
	for _, o := range f.broker.groups.Offsets(groupID) {
		if n := len(topics); n == 0 || topics[n-1].Topic != o.Topic {
			t := kmsg.NewOffsetFetchResponseGroupTopic()
			t.Topic = o.Topic
			if known := f.broker.topicByName(o.Topic); known != nil {
				t.TopicID = known.id
			}
			topics = append(topics, t)
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, f.partition(groupID, o))
	}
	return topics
}

// topic returns what a group committed for the requested partitions of a topic.
func (f *offsetFetchCall) topic(groupID string, req *kmsg.OffsetFetchRequestGroupTopic) kmsg.OffsetFetchResponseGroupTopic {
	t := kmsg.NewOffsetFetchResponseGroupTopic()
	t.Topic, t.TopicID = req.Topic, req.TopicID
	name := req.Topic
	if f.version >= offsetFetchTopicIDsSince {
		name = f.broker.TopicName(req.TopicID)
	}
	for _, n := range req.Partitions {
		at := group.Partition{Topic: name, Number: n}
		o, ok := f.broker.groups.Offset(groupID, at)
		if !ok {
			o = notCommitted
		}
		p := f.partition(groupID, group.PartitionOffset{Partition: at, CommittedOffset: o})
		if f.version >= offsetFetchTopicIDsSince && name == "" {
			p.ErrorCode = kerr.UnknownTopicID.Code
		}
		t.Partitions = append(t.Partitions, p)
	}
	return t
}

var notCommitted = group.CommittedOffset{Offset: -1, LeaderEpoch: -1}

func (f *offsetFetchCall) partition(groupID string, o group.PartitionOffset) kmsg.OffsetFetchResponseGroupTopicPartition {
	p := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	if f.version == 0 {
		o.CommittedOffset, p.ErrorCode = notCommitted, kerr.UnsupportedVersion.Code
	} else if f.requireStable && f.broker.groups.Unstable(groupID, o.Partition) {
		o.CommittedOffset, p.ErrorCode = notCommitted, kerr.UnstableOffsetCommit.Code
	}
	p.Partition, p.Offset, p.LeaderEpoch, p.Metadata = o.Number, o.Offset, o.LeaderEpoch, &o.Metadata
	return p
}
