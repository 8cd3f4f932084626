package protect

import (
	"context"
	"encoding/base64"
	"errors"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CheckRequest returns a *Rejection unless the run may change all that a request changes. topicName returns "" for an unknown id.
func (g *Guard) CheckRequest(ctx context.Context, req kmsg.Request, topicName func(id [16]byte) string) error {
	if g == nil || changesNothing(req) {
		return nil
	}
	c := changes{topicName: topicName}
	if !c.addOfTopics(req) && !c.addOfGroups(req) && !c.addOfTransactions(req) && !c.addOfConfigs(req) {
		c.addCluster(req)
	}
	if len(c.unknownIDs) > 0 {
		id := base64.RawURLEncoding.EncodeToString(c.unknownIDs[0][:]) // as Kafka prints it
		return g.reject(Resource{Topic, id}, errors.New("the request has only this id, and Fencepost's user sees no topic with it"))
	}
	for _, r := range c.resources {
		if err := g.Check(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

// changesNothing reports whether a request leaves all that exists as it is.
func changesNothing(req kmsg.Request) bool {
	switch kmsg.Key(req.Key()) {
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry,
		kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch, kmsg.DescribeTopicPartitions, kmsg.DescribeProducers,
		kmsg.FindCoordinator, kmsg.OffsetFetch, kmsg.ListGroups, kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe,
		kmsg.ShareGroupDescribe, kmsg.DescribeShareGroupOffsets, kmsg.StreamsGroupDescribe,
		kmsg.ListTransactions, kmsg.DescribeTransactions,
		kmsg.DescribeCluster, kmsg.DescribeQuorum, kmsg.DescribeConfigs, kmsg.ListConfigResources, kmsg.DescribeLogDirs, kmsg.ListPartitionReassignments,
		kmsg.DescribeACLs, kmsg.DescribeClientQuotas, kmsg.DescribeUserSCRAMCredentials, kmsg.DescribeDelegationToken:
		return true
	case kmsg.Metadata, kmsg.CreateTopics:
		return true // they create only missing topics. Many programs create theirs at each start, and expect TOPIC_ALREADY_EXISTS
	default:
		return false
	}
}

// changes collects what a request changes. Its methods addOf... report whether they know the request.
type changes struct {
	topicName  func(id [16]byte) string
	resources  []Resource
	unknownIDs [][16]byte // of topics
}

func (c *changes) add(kind Kind, names ...string) {
	for _, name := range names {
		c.resources = append(c.resources, Resource{kind, name})
	}
}

func (c *changes) addCluster(req kmsg.Request) {
	api, _ := wire.LookupKnown(req.Key()) // the request has been decoded, so it is known
	c.add(WholeCluster, api.Name)
}

// addTopic adds a topic that a request has by its name, by its id, or by both.
func (c *changes) addTopic(name string, id [16]byte) {
	if name != "" {
		c.add(Topic, name)
	}
	if id == [16]byte{} {
		return
	}
	switch nameOfID := c.topicName(id); nameOfID {
	case "":
		c.unknownIDs = append(c.unknownIDs, id)
	case name:
	default:
		c.add(Topic, nameOfID)
	}
}

func (c *changes) addOfTopics(req kmsg.Request) bool {
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		for i := range r.Topics {
			c.addTopic(r.Topics[i].Topic, r.Topics[i].TopicID)
		}
		if r.TransactionID != nil { // with transaction version 2, a write begins the transaction
			c.add(TransactionalID, *r.TransactionID)
		}
	case *kmsg.DeleteTopicsRequest:
		c.add(Topic, r.TopicNames...)
		for _, t := range r.Topics {
			c.addTopic(orEmpty(t.Topic), t.TopicID)
		}
	case *kmsg.DeleteRecordsRequest:
		for _, t := range r.Topics {
			c.add(Topic, t.Topic)
		}
	case *kmsg.CreatePartitionsRequest:
		for _, t := range r.Topics {
			c.add(Topic, t.Topic)
		}
	default:
		return false
	}
	return true
}

// addOfGroups leaves out the topics of a group, which a commit or an acknowledgement does not change.
func (c *changes) addOfGroups(req kmsg.Request) bool {
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		c.add(Group, r.Group)
	case *kmsg.SyncGroupRequest:
		c.add(Group, r.Group)
	case *kmsg.HeartbeatRequest:
		c.add(Group, r.Group)
	case *kmsg.LeaveGroupRequest:
		c.add(Group, r.Group)
	case *kmsg.OffsetCommitRequest:
		c.add(Group, r.Group)
	case *kmsg.OffsetDeleteRequest:
		c.add(Group, r.Group)
	case *kmsg.DeleteGroupsRequest:
		c.add(Group, r.Groups...)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		c.add(Group, r.Group)
	case *kmsg.ShareGroupHeartbeatRequest:
		c.add(Group, r.GroupID)
	case *kmsg.ShareFetchRequest: // it acquires records
		c.add(Group, orEmpty(r.GroupID))
	case *kmsg.ShareAcknowledgeRequest:
		c.add(Group, orEmpty(r.GroupID))
	case *kmsg.AlterShareGroupOffsetsRequest:
		c.add(Group, r.GroupID)
	case *kmsg.DeleteShareGroupOffsetsRequest:
		c.add(Group, r.GroupID)
	case *kmsg.StreamsGroupHeartbeatRequest:
		c.add(Group, r.Group)
	case *kmsg.StreamsGroupTopologyDescriptionUpdateRequest:
		c.add(Group, r.Group)
	default:
		return false
	}
	return true
}

func (c *changes) addOfTransactions(req kmsg.Request) bool {
	switch r := req.(type) {
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil { // it fences the producer that has the id
			c.add(TransactionalID, *r.TransactionalID)
		}
	case *kmsg.AddPartitionsToTxnRequest:
		if len(r.Transactions) > 0 {
			return false // only brokers send this form
		}
		c.add(TransactionalID, r.TransactionalID)
		for _, t := range r.Topics { // each gets a marker, also without a record
			c.add(Topic, t.Topic)
		}
	case *kmsg.AddOffsetsToTxnRequest:
		c.add(TransactionalID, r.TransactionalID)
		c.add(Group, r.Group)
	case *kmsg.TxnOffsetCommitRequest:
		c.add(TransactionalID, r.TransactionalID)
		c.add(Group, r.Group)
	case *kmsg.EndTxnRequest:
		c.add(TransactionalID, r.TransactionalID)
	default:
		return false
	}
	return true
}

func (c *changes) addOfConfigs(req kmsg.Request) bool {
	add := func(kind kmsg.ConfigResourceType, name string) {
		switch kind {
		case kmsg.ConfigResourceTypeTopic:
			c.add(Topic, name)
		case kmsg.ConfigResourceTypeGroupConfig:
			c.add(Group, name)
		default:
			c.addCluster(req)
		}
	}
	switch r := req.(type) {
	case *kmsg.AlterConfigsRequest:
		for _, resource := range r.Resources {
			add(resource.ResourceType, resource.ResourceName)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, resource := range r.Resources {
			add(resource.ResourceType, resource.ResourceName)
		}
	default:
		return false
	}
	return true
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
