package protect_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const run = "r0abcdefgh"

// usedCluster returns a client of a cluster that has the topic orders, the group billing and the transactional id payer.
func usedCluster(t *testing.T) (*kafkatest.Broker, *kgo.Client) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1))
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", 0, 0, -1)
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis = new("payer"), 60_000
	_, err = init.RequestWith(t.Context(), client)
	if err := errors.Join(err, kadm.NewClient(client).CommitAllOffsets(t.Context(), "billing", offsets)); err != nil {
		t.Fatal(err)
	}
	return b, client
}

var topicID = [16]byte{1}

// changesOf returns each way to change a resource of a kind. All other names in the requests are new.
func changesOf(kind protect.Kind, name string) []kmsg.Request {
	configs := func(kind kmsg.ConfigResourceType) []kmsg.Request {
		return []kmsg.Request{
			&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kind, ResourceName: name}}},
			&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind, ResourceName: name}}},
		}
	}
	switch kind {
	case protect.Topic:
		return append(configs(kmsg.ConfigResourceTypeTopic),
			&kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{Topic: "other"}, {Topic: name}}},
			&kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{TopicID: topicID}}},
			&kmsg.DeleteTopicsRequest{TopicNames: []string{"other", name}},
			&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}},
			&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("other"), TopicID: topicID}}},
			&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: name}}},
			&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name}}},
			&kmsg.AddPartitionsToTxnRequest{TransactionalID: "other", Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: name}}})
	case protect.Group:
		return append(configs(kmsg.ConfigResourceTypeGroupConfig),
			&kmsg.JoinGroupRequest{Group: name}, &kmsg.SyncGroupRequest{Group: name}, &kmsg.HeartbeatRequest{Group: name}, &kmsg.LeaveGroupRequest{Group: name},
			&kmsg.OffsetCommitRequest{Group: name, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders"}}},
			&kmsg.OffsetDeleteRequest{Group: name}, &kmsg.DeleteGroupsRequest{Groups: []string{"other", name}},
			&kmsg.ConsumerGroupHeartbeatRequest{Group: name}, &kmsg.StreamsGroupHeartbeatRequest{Group: name}, &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: name},
			&kmsg.ShareGroupHeartbeatRequest{GroupID: name}, &kmsg.ShareFetchRequest{GroupID: &name}, &kmsg.ShareAcknowledgeRequest{GroupID: &name},
			&kmsg.AlterShareGroupOffsetsRequest{GroupID: name}, &kmsg.DeleteShareGroupOffsetsRequest{GroupID: name},
			&kmsg.AddOffsetsToTxnRequest{TransactionalID: "other", Group: name}, &kmsg.TxnOffsetCommitRequest{TransactionalID: "other", Group: name})
	default:
		return []kmsg.Request{
			&kmsg.InitProducerIDRequest{TransactionalID: &name}, &kmsg.ProduceRequest{TransactionID: &name},
			&kmsg.AddPartitionsToTxnRequest{TransactionalID: name}, &kmsg.AddOffsetsToTxnRequest{TransactionalID: name, Group: "other"},
			&kmsg.TxnOffsetCommitRequest{TransactionalID: name, Group: "other"}, &kmsg.EndTxnRequest{TransactionalID: name},
		}
	}
}

var existing = []protect.Resource{{Kind: protect.Topic, Name: "orders"}, {Kind: protect.Group, Name: "billing"}, {Kind: protect.TransactionalID, Name: "payer"}}

func TestChanges(t *testing.T) {
	_, client := usedCluster(t)
	for _, old := range existing {
		t.Run(string(old.Kind), func(t *testing.T) {
			check := func(name string, req kmsg.Request, allowed ...string) error {
				cluster := protect.New(allowed)
				err := cluster.Guard(run, client).CheckRequest(t.Context(), req, func([16]byte) string { return name })
				if !errors.Is(cluster.Err(), err) {
					t.Errorf("%T gets %v, but the command ends with %v", req, err, cluster.Err())
				}
				return err
			}
			for _, req := range changesOf(old.Kind, old.Name) {
				err := check(old.Name, req, "another")
				if r, ok := errors.AsType[*protect.Rejection](err); !ok || r.Resource != old || r.Doubt != nil {
					t.Errorf("%T gets %v, want a rejection for %v", req, err, old)
				}
				if err := check(old.Name, req, old.Name); err != nil {
					t.Errorf("%T with an allowed name: %v", req, err)
				}
			}
			for _, req := range changesOf(old.Kind, "new") {
				if err := check("new", req); err != nil {
					t.Errorf("%T with a new name: %v", req, err)
				}
			}
		})
	}
}

// TestEachAPI also covers the APIs that a later kmsg adds.
func TestEachAPI(t *testing.T) {
	_, client := usedCluster(t)
	guard, mayPass := protect.New(nil).Guard(run, client), map[int16]bool{}
	for _, old := range existing {
		for _, req := range changesOf(old.Kind, old.Name) {
			mayPass[req.Key()] = true
		}
	}
	for _, key := range []kmsg.Key{
		kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.Metadata, kmsg.CreateTopics, kmsg.Fetch, kmsg.OffsetFetch,
		kmsg.OffsetForLeaderEpoch, kmsg.FindCoordinator, kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry,
	} {
		mayPass[int16(key)] = true
	}
	for key := range int16(kmsg.MaxKey + 1) {
		api, _ := wire.LookupKnown(key)
		want := mayPass[key] || strings.Contains(api.Name, "Describe") || strings.HasPrefix(api.Name, "List")
		if err := guard.CheckRequest(t.Context(), kmsg.RequestForKey(key), nil); (err == nil) != want {
			t.Errorf("an empty %s gets %v", api.Name, err)
		}
	}
}

func TestWholeCluster(t *testing.T) {
	_, client := usedCluster(t)
	req := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: run}}}
	err := protect.New(nil).Guard(run, client).CheckRequest(t.Context(), req, nil)
	if r, ok := errors.AsType[*protect.Rejection](err); !ok || r.Code() != kerr.ClusterAuthorizationFailed.Code || !strings.HasSuffix(r.Error(), "--may-change IncrementalAlterConfigs") {
		t.Errorf("a broker config gets %v", err)
	}
	guard := protect.New([]string{"IncrementalAlterConfigs"}).Guard(run, client)
	if err := guard.CheckRequest(t.Context(), req, nil); err != nil {
		t.Errorf("with the API allowed: %v", err)
	}
	req.Resources[0].ResourceType, req.Resources[0].ResourceName = kmsg.ConfigResourceTypeTopic, "orders"
	if guard.CheckRequest(t.Context(), req, nil) == nil {
		t.Error("the name of an API allows a topic")
	}
}

func TestLaterRunsKeepTheList(t *testing.T) {
	b, client := usedCluster(t)
	cluster := protect.New(nil)
	cluster.Guard(run, client)
	if err := b.CreateTopic("invoices", 1); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Guard("r0ijklmnop", client).Check(t.Context(), protect.Resource{Kind: protect.Topic, Name: "invoices"}); err != nil {
		t.Error(err)
	}
}

func TestDoubt(t *testing.T) {
	for rule, kind := range map[string]protect.Kind{
		"error CLUSTER_AUTHORIZATION_FAILED before list_groups times=all":               protect.Group,
		"error UNSUPPORTED_VERSION before list_transactions times=all":                  protect.TransactionalID,
		"error TOPIC_AUTHORIZATION_FAILED before metadata topic=hidden times=all":       protect.Topic,
		"error GROUP_AUTHORIZATION_FAILED before find_coordinator times=all":            protect.Group,
		"error TRANSACTIONAL_ID_AUTHORIZATION_FAILED before find_coordinator times=all": protect.TransactionalID,
	} {
		t.Run(rule, func(t *testing.T) {
			b, client := usedCluster(t)
			if err := b.Fault(rule); err != nil {
				t.Fatal(err)
			}
			guard := protect.New([]string{"allowed"}).Guard(run, client)
			err := guard.Check(t.Context(), protect.Resource{Kind: kind, Name: "hidden"})
			if r, ok := errors.AsType[*protect.Rejection](err); !ok || r.Doubt == nil || !strings.Contains(r.Error(), strings.Fields(rule)[1]) {
				t.Errorf("got %v, want a rejection with the cluster's error", err)
			}
			for _, name := range []string{"hidden-" + run, "allowed"} {
				if err := guard.Check(t.Context(), protect.Resource{Kind: kind, Name: name}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	t.Run("an unknown topic id", func(t *testing.T) {
		_, client := usedCluster(t)
		req := &kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: topicID}}}
		if protect.New(nil).Guard(run, client).CheckRequest(t.Context(), req, func([16]byte) string { return "" }) == nil {
			t.Error("the request passes")
		}
	})
	t.Run("a coordinator that loads is asked again", func(t *testing.T) {
		b, client := usedCluster(t)
		if err := b.Fault("error COORDINATOR_LOAD_IN_PROGRESS before list_groups times=2"); err != nil {
			t.Fatal(err)
		}
		if err := protect.New(nil).Guard(run, client).Check(t.Context(), protect.Resource{Kind: protect.Group, Name: "new"}); err != nil {
			t.Error(err)
		}
	})
}
