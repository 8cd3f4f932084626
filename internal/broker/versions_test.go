package broker

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sampleRequests has a request for each API that succeeds in every version. Topic "orders" has two
// partitions, and the first one has two records.
var sampleRequests = map[kmsg.Key]func(c *client, version int16) kmsg.Request{
	kmsg.Produce: func(c *client, v int16) kmsg.Request {
		return c.produceRequest(v, -1, partitionBatch{"orders", 1, producerBatch(7, 0, 0, 1)})
	},
	kmsg.Fetch: func(c *client, v int16) kmsg.Request { return c.fetchRequest(v, fetchFrom("orders", 0, 0)) },
	kmsg.ListOffsets: func(_ *client, v int16) kmsg.Request {
		return fixture.ListOffsetsRequest(v, "orders", 0, latestOffset)
	},
	kmsg.Metadata:    func(_ *client, v int16) kmsg.Request { return metadataRequest(v, "orders") },
	kmsg.ApiVersions: func(_ *client, v int16) kmsg.Request { return apiVersionsRequest(v) },

	kmsg.CreateTopics:  func(_ *client, v int16) kmsg.Request { return createTopicsRequest(v, newTopic("new", 3)) },
	kmsg.DeleteTopics:  func(_ *client, v int16) kmsg.Request { return deleteTopicsRequest(v, "orders") },
	kmsg.DeleteRecords: func(_ *client, v int16) kmsg.Request { return deleteRecordsRequest(v, "orders", 0, 1) },
	kmsg.CreatePartitions: func(_ *client, v int16) kmsg.Request {
		return createPartitionsRequest(v, "orders", 3)
	},
	kmsg.OffsetForLeaderEpoch: func(*client, int16) kmsg.Request {
		req := kmsg.NewPtrOffsetForLeaderEpochRequest()
		p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}}}
		return req
	},
	kmsg.ElectLeaders: func(*client, int16) kmsg.Request { return kmsg.NewPtrElectLeadersRequest() },
	kmsg.ListPartitionReassignments: func(*client, int16) kmsg.Request {
		return kmsg.NewPtrListPartitionReassignmentsRequest()
	},

	kmsg.DescribeCluster:   func(*client, int16) kmsg.Request { return kmsg.NewPtrDescribeClusterRequest() },
	kmsg.DescribeLogDirs:   func(*client, int16) kmsg.Request { return kmsg.NewPtrDescribeLogDirsRequest() },
	kmsg.DescribeProducers: func(*client, int16) kmsg.Request { return describeProducersRequest("orders", 0) },
	kmsg.DescribeTopicPartitions: func(*client, int16) kmsg.Request {
		return kmsg.NewPtrDescribeTopicPartitionsRequest()
	},

	kmsg.FindCoordinator: func(_ *client, v int16) kmsg.Request { return findCoordinatorRequest(v, groupKey, "g") },
	kmsg.JoinGroup: func(_ *client, v int16) kmsg.Request {
		req := joinGroupRequest(v, "g", "")
		req.InstanceID = kmsg.StringPtr("i") // else the first response is MEMBER_ID_REQUIRED
		return req
	},
	kmsg.Heartbeat:      func(c *client, v int16) kmsg.Request { return c.joinGroup("g").heartbeatRequest(v) },
	kmsg.LeaveGroup:     func(c *client, v int16) kmsg.Request { return c.joinGroup("g").leaveGroupRequest(v) },
	kmsg.SyncGroup:      func(c *client, v int16) kmsg.Request { return c.joinGroup("g").syncGroupRequest(v, "all") },
	kmsg.DescribeGroups: func(c *client, v int16) kmsg.Request { return describeGroupsRequest(v, c.joinGroup("g").group) },
	kmsg.ListGroups:     func(*client, int16) kmsg.Request { return kmsg.NewPtrListGroupsRequest() },
	kmsg.OffsetCommit:   func(c *client, v int16) kmsg.Request { return c.offsetCommitRequest(v, "g", "orders", 0, 17) },
	kmsg.OffsetFetch:    func(c *client, v int16) kmsg.Request { return c.offsetFetchRequest(v, "g", "orders", 0) },
	kmsg.DeleteGroups: func(c *client, _ int16) kmsg.Request {
		c.broker.commitOffset("g", "orders", 0, 17)
		req := kmsg.NewPtrDeleteGroupsRequest()
		req.Groups = []string{"g"}
		return req
	},
	kmsg.OffsetDelete: func(c *client, _ int16) kmsg.Request {
		c.broker.commitOffset("g", "orders", 0, 17)
		return offsetDeleteRequest("g", "orders", 0)
	},
	kmsg.ConsumerGroupHeartbeat: func(_ *client, v int16) kmsg.Request { return consumerJoinRequest(v, "g", "orders") },
	kmsg.ConsumerGroupDescribe: func(c *client, _ int16) kmsg.Request {
		c.do(consumerJoinRequest(1, "g", "orders"))
		req := kmsg.NewPtrConsumerGroupDescribeRequest()
		req.Groups = []string{"g"}
		return req
	},

	kmsg.InitProducerID: func(*client, int16) kmsg.Request { return kmsg.NewPtrInitProducerIDRequest() },
	kmsg.AddPartitionsToTxn: func(c *client, v int16) kmsg.Request {
		return addPartitionsToTxnRequest("tx", c.initTxnProducer(), v, "orders", 0)
	},
	kmsg.AddOffsetsToTxn: func(c *client, _ int16) kmsg.Request { return addOffsetsToTxnRequest(c.initTxnProducer(), "g") },
	kmsg.TxnOffsetCommit: func(c *client, v int16) kmsg.Request {
		p := c.initTxnProducer()
		c.do(addOffsetsToTxnRequest(p, "g"))
		return c.txnOffsetCommitRequest("tx", p, v, "g", "orders", 5)
	},
	kmsg.EndTxn: func(c *client, v int16) kmsg.Request {
		p := c.initTxnProducer()
		c.produceTxn(p, "orders", 0, 1)
		return endTxnRequest(p, v, true)
	},
	kmsg.DescribeTransactions: func(c *client, _ int16) kmsg.Request {
		c.initTxnProducer()
		req := kmsg.NewPtrDescribeTransactionsRequest()
		req.TransactionalIDs = []string{"tx"}
		return req
	},
	kmsg.ListTransactions: func(*client, int16) kmsg.Request { return kmsg.NewPtrListTransactionsRequest() },

	kmsg.DescribeConfigs: func(_ *client, v int16) kmsg.Request {
		return describeConfigsRequest(v, config.Topic("orders"), "retention.ms")
	},
	kmsg.AlterConfigs: func(_ *client, v int16) kmsg.Request {
		return alterConfigsRequest(v, config.Topic("orders"), "flush.ms=7")
	},
	kmsg.IncrementalAlterConfigs: func(_ *client, v int16) kmsg.Request {
		return incrementalAlterConfigsRequest(v, config.Topic("orders"), "set", "flush.ms=7")
	},
	kmsg.SASLHandshake: func(c *client, _ int16) kmsg.Request {
		*c = *c.broker.connectSASL()
		return saslHandshakeRequest("PLAIN")
	},
	kmsg.SASLAuthenticate: func(c *client, _ int16) kmsg.Request {
		*c = *c.broker.connectSASL()
		c.saslHandshake("PLAIN")
		return saslAuthenticateRequest("secret")
	},
	kmsg.DescribeUserSCRAMCredentials: func(*client, int16) kmsg.Request {
		return kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	},
	kmsg.AlterUserSCRAMCredentials: func(*client, int16) kmsg.Request { return alterScramRequest(scramChange{"app", 1, 4096}) },
	kmsg.ListConfigResources: func(_ *client, v int16) kmsg.Request {
		return listConfigResourcesRequest(v, kmsg.ConfigResourceTypeTopic)
	},
	kmsg.AlterPartitionAssignments: func(*client, int16) kmsg.Request { return reassignRequest("orders", 1) },
	kmsg.DescribeClientQuotas:      func(*client, int16) kmsg.Request { return kmsg.NewPtrDescribeClientQuotasRequest() },
	kmsg.AlterClientQuotas:         func(*client, int16) kmsg.Request { return quotaRequest("app") },
	kmsg.ShareGroupHeartbeat:       func(*client, int16) kmsg.Request { return shareJoinRequest("a") },
	kmsg.ShareGroupDescribe: func(c *client, _ int16) kmsg.Request {
		c.do(shareJoinRequest("a"))
		return &kmsg.ShareGroupDescribeRequest{GroupIDs: []string{"g"}}
	},
	kmsg.ShareFetch: func(c *client, _ int16) kmsg.Request { return c.joinShare("a").fetchRequest(0) },
	kmsg.ShareAcknowledge: func(c *client, _ int16) kmsg.Request {
		c.joinShare("a").fetch(0)
		return &kmsg.ShareAcknowledgeRequest{GroupID: new("g"), MemberID: new("a"), ShareSessionEpoch: 1}
	},
	kmsg.DescribeShareGroupOffsets: func(*client, int16) kmsg.Request {
		return &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "g"}}}
	},
	kmsg.AlterShareGroupOffsets: func(*client, int16) kmsg.Request { return &kmsg.AlterShareGroupOffsetsRequest{GroupID: "g"} },
	kmsg.DeleteShareGroupOffsets: func(c *client, _ int16) kmsg.Request {
		c.do(&kmsg.AlterShareGroupOffsetsRequest{GroupID: "g"})
		return &kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g"}
	},
	kmsg.StreamsGroupHeartbeat: func(*client, int16) kmsg.Request { return streamsJoinRequest("a", "p") },
	kmsg.StreamsGroupDescribe: func(c *client, _ int16) kmsg.Request {
		c.do(streamsJoinRequest("a", "p"))
		return &kmsg.StreamsGroupDescribeRequest{Groups: []string{"g"}}
	},
	kmsg.DescribeQuorum: func(*client, int16) kmsg.Request {
		return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: clusterMetadata, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	},
}

// alwaysFail has the APIs of features that are disabled. integration/kafka compares the errors of all their versions.
var alwaysFail = map[kmsg.Key]bool{
	kmsg.DescribeACLs: true, kmsg.CreateACLs: true, kmsg.DeleteACLs: true,
	kmsg.CreateDelegationToken: true, kmsg.RenewDelegationToken: true, kmsg.ExpireDelegationToken: true, kmsg.DescribeDelegationToken: true,
}

// TestEveryVersion checks that each served version has a response that can be decoded and has no error.
func TestEveryVersion(t *testing.T) {
	for _, api := range wire.APIs() {
		key := kmsg.Key(api.Key)
		newRequest := sampleRequests[key]
		if alwaysFail[key] {
			continue
		}
		if newRequest == nil {
			t.Errorf("%s has no sample request", api.Name)
			continue
		}
		everyVersion(t, key, func(t *testing.T, version int16) {
			_, c := startWithTopics(t, "orders")
			c.mustProduce("orders", 0, producerBatch(7, 0, 0, 2))
			req := newRequest(c, version)
			req.SetVersion(version)
			resp := c.do(req)
			if key == kmsg.JoinGroup && version == 4 { // has no instance id
				wantCode(t, resp.(*kmsg.JoinGroupResponse).ErrorCode, "MEMBER_ID_REQUIRED")
				return
			}
			if code := firstError(reflect.ValueOf(resp)); code != 0 {
				t.Errorf("%s version %d: %s", api.Name, version, codeName(code))
			}
		})
	}
}

// firstError returns the first error code in a response that is not 0.
func firstError(v reflect.Value) (code int16) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			return firstError(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			if code := firstError(v.Index(i)); code != 0 {
				return code
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "ErrorCode" && v.Field(i).Int() != 0 {
				return int16(v.Field(i).Int())
			}
			if code := firstError(v.Field(i)); code != 0 {
				return code
			}
		}
	}
	return 0
}

func TestHandleUnknownAPI(t *testing.T) {
	defer func() {
		want(t, "panic", fmt.Sprint(recover()), "package wire serves AddRaftVoter, and the broker does not")
	}()
	New(Options{}).Handle(t.Context(), &wire.Request{Body: kmsg.NewPtrAddRaftVoterRequest()})
}
