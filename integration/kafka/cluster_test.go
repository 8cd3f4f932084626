package kafka

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A nodeRequest is a request to one broker of a cluster.
type nodeRequest struct {
	node int
	kmsg.Request
}

type clusterStage struct {
	name     string
	requests []nodeRequest
}

// clusterStages returns new requests, because playing changes their names. The topic "all" has a
// replica on each broker and "one" only on broker 2, which leads both. Then broker 2 is killed.
func clusterStages() []clusterStage {
	return []clusterStage{
		{"three brokers", []nodeRequest{
			{1, describeClusterRequest()}, {1, metadataRequest("all", "one")}, {1, describePartitionsRequest("all", "one")},
			{1, produceTo("all")}, {2, produceTo("all")}, {1, produceTo("one")},
			{1, fetchAt("all", -1, -1, 0)}, {1, fetchAt("all", 0, -1, 0)}, {1, fetchAt("one", -1, -1, 0)},
			{1, endOffsetRequest(-1)}, {2, endOffsetRequest(-1)}, {1, epochEndRequest(-1, 0)}, {2, epochEndRequest(0, 0)},
			{1, describeProducersRequest("all", "one")}, {1, deleteRecordsRequest()}, {1, nodeConfigRequest("2")}, {2, nodeConfigRequest("2")},
			{3, electLeadersRequest(0)},
		}},
		{"without broker 2", []nodeRequest{
			{1, describeClusterRequest()}, {1, metadataRequest("all", "one")}, {3, describePartitionsRequest("all", "one")},
			{1, produceTo("all")}, {3, produceTo("all")}, {1, produceTo("one")},
			{1, fetchAt("all", 0, -1, 0)}, {1, fetchAt("all", 1, 0, 0)}, {3, fetchAt("all", 1, 0, 5)}, {3, fetchAt("all", 1, 7, 0)}, {1, fetchAt("one", 0, -1, 0)},
			{1, endOffsetRequest(1)}, {3, endOffsetRequest(1)}, {3, endOffsetRequest(0)}, {3, epochEndRequest(1, 0)}, {3, epochEndRequest(1, 1)}, {3, epochEndRequest(1, 2)},
			{3, electLeadersRequest(0)}, {1, electLeadersRequest(1)},
		}},
	}
}

// TestCluster compares the responses that show brokers, leaders and replicas with those of three
// brokers of Apache Kafka. To record these, start a cluster with the node ids 1 to 3, and run
//
//	FENCEPOST_KAFKA_CLUSTER=HOST:PORT,HOST:PORT,HOST:PORT FENCEPOST_KAFKA_PID=N go test ./integration/kafka -run TestCluster -record
//
// where N is the process of broker 2, which the test kills.
func TestCluster(t *testing.T) {
	const file = "cluster"
	recorded := load(t, file)
	if *record {
		pid, err := strconv.Atoi(os.Getenv("FENCEPOST_KAFKA_PID"))
		if err != nil {
			t.Skip("recording needs FENCEPOST_KAFKA_CLUSTER and FENCEPOST_KAFKA_PID")
		}
		recorded = playCluster(t, os.Getenv("FENCEPOST_KAFKA_CLUSTER"), func() error {
			broker, err := os.FindProcess(pid)
			if err != nil {
				return err
			}
			return broker.Kill()
		})
		var stages []script
		for _, stage := range clusterStages() {
			stages = append(stages, script{name: stage.name})
		}
		recorded.save(t, file, stages)
	}
	b := kafkatest.RunT(t, kafkatest.Brokers(3))
	got := playCluster(t, b.Bootstrap(), func() error { return b.CrashBroker(2, kafkatest.Crash{}) })
	for _, stage := range clusterStages() {
		for i, want := range recorded[stage.name] {
			if d := cmp.Diff(want.String(), got[stage.name][i].String()); d != "" {
				t.Errorf("%s: %s (-Kafka +Fencepost)\n%s", stage.name, want.step, d)
			}
		}
		if len(recorded[stage.name]) != len(stage.requests) {
			t.Errorf("%s: the recording has %d responses, want %d", stage.name, len(recorded[stage.name]), len(stage.requests))
		}
	}
}

// playCluster sends all requests. Between the stages it kills broker 2.
func playCluster(t *testing.T, bootstrap string, kill func() error) recording {
	t.Helper()
	s := newScriptState("")
	defer s.end()
	addresses := strings.Split(bootstrap, ",")
	ask := func(r nodeRequest) (kmsg.Response, error) {
		s.address, s.connection = addresses[r.node-1], strconv.Itoa(r.node)
		s.resolveNames(r.Request)
		return s.ask(r.Request)
	}
	for name, replicas := range map[string][]int32{"all": {2, 3, 1}, "one": {2}} {
		resp, err := ask(nodeRequest{1, assignedTopic(name, replicas)})
		if err != nil {
			t.Fatal(err)
		}
		s.topics[name] = resp.(*kmsg.CreateTopicsResponse).Topics[0].TopicID
	}
	all := recording{}
	for i, stage := range clusterStages() {
		if i > 0 {
			if err := kill(); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.await("brokers that know the leaders", func() (bool, error) {
			for _, node := range []int{1, 3} {
				resp, err := ask(nodeRequest{node, metadataRequest("all", "one")})
				m, ok := resp.(*kmsg.MetadataResponse)
				if err != nil || !ok || len(m.Brokers) != 3-i || m.Topics[0].ErrorCode != 0 || m.Topics[1].ErrorCode != 0 {
					return false, err
				}
			}
			return true, nil
		}); err != nil {
			t.Fatal(err)
		}
		for _, r := range stage.requests {
			var resp kmsg.Response
			if err := s.await("replicas with all records", func() (ok bool, err error) {
				resp, err = ask(r)
				hideController(resp)
				return !isBehind(resp, int64(i+1)), err
			}); err != nil {
				t.Fatal(err)
			}
			step := fmt.Sprintf("%s to broker %d", kmsg.NameForKey(r.Key()), r.node)
			all[stage.name] = append(all[stage.name], s.describe(step, resp, nil))
		}
	}
	return all
}

// isBehind reports whether the high watermark of a Fetch response is lower than the number of stored records.
func isBehind(resp kmsg.Response, records int64) bool {
	fetch, ok := resp.(*kmsg.FetchResponse)
	if !ok {
		return false
	}
	p := &fetch.Topics[0].Partitions[0]
	return p.ErrorCode == 0 && p.HighWatermark < records
}

// hideController sets a valid controller id to 0, because any broker can be the controller.
func hideController(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.DescribeClusterResponse:
		resp.ControllerID = min(resp.ControllerID, 0)
	case *kmsg.MetadataResponse:
		resp.ControllerID = min(resp.ControllerID, 0)
	}
}

func assignedTopic(name string, replicas []int32) kmsg.Request {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, -1, -1
	t.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version, r.TimeoutMillis, r.Topics = 7, 10_000, append(r.Topics, t)
	return r
}

func describeClusterRequest() kmsg.Request {
	r := kmsg.NewPtrDescribeClusterRequest()
	r.Version, r.EndpointType, r.IncludeFencedBrokers = 2, 1, true
	return r
}

func metadataRequest(names ...string) kmsg.Request {
	r := kmsg.NewPtrMetadataRequest()
	r.Version = 12
	for _, name := range names {
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return r
}

func describePartitionsRequest(names ...string) kmsg.Request {
	r := kmsg.NewPtrDescribeTopicPartitionsRequest()
	r.ResponsePartitionLimit = 100
	for _, name := range names {
		r.Topics = append(r.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	return r
}

func produceTo(name string) kmsg.Request {
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = 12, -1, 10_000
	batch := fixture.NewBatch([]kmsg.Record{{Value: []byte("v")}})
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: name, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	return r
}

func fetchAt(name string, currentEpoch, lastEpoch int32, offset int64) kmsg.Request {
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.LastFetchedEpoch, p.FetchOffset, p.PartitionMaxBytes = currentEpoch, lastEpoch, offset, 1<<20
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes, r.SessionEpoch = 17, 1<<20, -1
	r.Topics = []kmsg.FetchRequestTopic{{TopicID: idOf(name), Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return r
}

func endOffsetRequest(currentEpoch int32) kmsg.Request {
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.CurrentLeaderEpoch, p.Timestamp = currentEpoch, -1
	r := kmsg.NewPtrListOffsetsRequest()
	r.Version, r.ReplicaID = 7, -1
	r.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "all", Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	return r
}

func epochEndRequest(currentEpoch, epoch int32) kmsg.Request {
	p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	p.CurrentLeaderEpoch, p.LeaderEpoch = currentEpoch, epoch
	r := kmsg.NewPtrOffsetForLeaderEpochRequest()
	r.Version, r.ReplicaID = 4, -1
	r.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "all", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}}}
	return r
}

func describeProducersRequest(names ...string) kmsg.Request {
	r := kmsg.NewPtrDescribeProducersRequest()
	for _, name := range names {
		r.Topics = append(r.Topics, kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: []int32{0}})
	}
	return r
}

func deleteRecordsRequest() kmsg.Request {
	r := kmsg.NewPtrDeleteRecordsRequest()
	r.Version, r.TimeoutMillis = 2, 10_000
	r.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "all", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: 0, Offset: 0}}}}
	return r
}

func nodeConfigRequest(node string) kmsg.Request {
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.Version = 4
	r.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: node, ConfigNames: []string{"node.id"}}}
	return r
}

func electLeadersRequest(kind int8) kmsg.Request {
	r := kmsg.NewPtrElectLeadersRequest()
	r.Version, r.ElectionType, r.TimeoutMillis = 2, kind, 10_000
	r.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "all", Partitions: []int32{0}}, {Topic: "one", Partitions: []int32{0}}}
	return r
}
