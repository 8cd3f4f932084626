package broker

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startCluster starts brokers 1 to 3 with the topic "a" of three partitions, each led by another
// broker. It returns a client of each.
func startCluster(t testing.TB) (b *testBroker, clients [4]*client) {
	b = startBroker(t, Options{Brokers: 3, AutoCreate: true})
	b.mustCreateTopic("a", 3, nil)
	for id := int32(1); id <= 3; id++ {
		clients[id] = b.connectVia(wire.AdvertisedAddr{Node: id, Host: "kafka.example", Port: 9091 + id})
	}
	return b, clients
}

// partitions returns what Metadata says about each partition.
func (c *client) partitions(topic string) (all []string) {
	c.t.Helper()
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	req.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: topic}}
	described := c.do(req).(*kmsg.DescribeTopicPartitionsResponse).Topics[0].Partitions
	for i, p := range c.do(metadataRequest(12, topic)).(*kmsg.MetadataResponse).Topics[0].Partitions {
		text := fmt.Sprintf("leader %d epoch %d replicas %v isr %v offline %v", p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, p.OfflineReplicas)
		if p.ErrorCode != 0 {
			text += " " + codeName(p.ErrorCode)
		}
		d := described[i]
		want(c.t, "DescribeTopicPartitions", []any{d.LeaderID, d.LeaderEpoch, d.Replicas, d.ISR, d.OfflineReplicas},
			[]any{p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, p.OfflineReplicas})
		all = append(all, text)
	}
	return all
}

func TestLeaders(t *testing.T) {
	b, c := startCluster(t)
	want(t, "partitions", c[1].partitions("a"), []string{
		"leader 1 epoch 0 replicas [1 2 3] isr [1 2 3] offline []",
		"leader 2 epoch 0 replicas [2 3 1] isr [2 3 1] offline []",
		"leader 3 epoch 0 replicas [3 1 2] isr [3 1 2] offline []",
	})
	setAlive := func(id int32, alive bool, want int) {
		t.Helper()
		if moved, stuck := b.SetAlive(id, alive); moved != want || stuck != nil {
			t.Errorf("%d leaders moved and the topics %q are stuck, want %d and none", moved, stuck, want)
		}
	}
	setAlive(1, false, 1)
	want(t, "partitions without broker 1", c[2].partitions("a"), []string{
		"leader 2 epoch 1 replicas [1 2 3] isr [2 3] offline [1]",
		"leader 2 epoch 0 replicas [2 3 1] isr [2 3] offline [1]",
		"leader 3 epoch 0 replicas [3 1 2] isr [3 2] offline [1]",
	})
	setAlive(2, false, 2)
	setAlive(3, false, 0)
	want(t, "partitions without brokers", c[2].partitions("a")[0], "leader -1 epoch 3 replicas [1 2 3] isr [] offline [1 2 3] LEADER_NOT_AVAILABLE")
	setAlive(1, true, 3)
	want(t, "partitions of broker 1", c[1].partitions("a")[2], "leader 1 epoch 2 replicas [3 1 2] isr [1] offline [3 2]")
}

// listedBrokers lists the brokers of Metadata, which DescribeCluster must list, too.
func (c *client) listedBrokers() (all []string) {
	c.t.Helper()
	resp, described := c.do(metadataRequest(12)).(*kmsg.MetadataResponse), c.do(kmsg.NewPtrDescribeClusterRequest()).(*kmsg.DescribeClusterResponse)
	want(c.t, "the controller of DescribeCluster", described.ControllerID, resp.ControllerID)
	for i, n := range resp.Brokers {
		d := described.Brokers[i]
		want(c.t, "a broker of DescribeCluster", []any{d.NodeID, d.Host, d.Port}, []any{n.NodeID, n.Host, n.Port})
		all = append(all, fmt.Sprintf("%d at %s:%d", n.NodeID, n.Host, n.Port))
	}
	return append(all, fmt.Sprint("controller ", resp.ControllerID))
}

func TestBrokerAddresses(t *testing.T) {
	b, c := startCluster(t)
	for id := 1; id <= 3; id++ {
		want(t, "brokers", c[id].listedBrokers(), []string{"1 at kafka.example:9092", "2 at kafka.example:9093", "3 at kafka.example:9094", "controller 1"})
	}
	b.SetAlive(1, false)
	want(t, "brokers without the first", c[3].listedBrokers(), []string{"2 at kafka.example:9093", "3 at kafka.example:9094", "controller 2"})
}

func TestProduceNotLeader(t *testing.T) {
	b, c := startCluster(t)
	everyVersion(t, kmsg.Produce, func(t *testing.T, version int16) {
		resp := c[2].do(c[2].produceRequest(version, -1, partitionBatch{"a", 0, nonidempotentBatch(1)})).(*kmsg.ProduceResponse)
		p := producedPartition(t, resp)
		wantCode(t, p.ErrorCode, "NOT_LEADER_FOR_PARTITION")
		if version >= 10 {
			want(t, "leader", p.CurrentLeader, kmsg.ProduceResponseTopicPartitionCurrentLeader{LeaderID: 1})
			want(t, "endpoints", resp.Brokers, []kmsg.ProduceResponseBroker{{NodeID: 1, Host: "kafka.example", Port: 9092}})
		}
	})
	want(t, "end offset", c[1].endOffset("a", 0), 0)

	if err := b.MoveLeader("a", 0, 2); err != nil {
		t.Fatal(err)
	}
	wantCode(t, c[1].produce("a", 0, nonidempotentBatch(1)).ErrorCode, "NOT_LEADER_FOR_PARTITION")
	want(t, "base offset at the new leader", c[2].mustProduce("a", 0, nonidempotentBatch(1)), 0)
	wantCode(t, c[1].listOffset("a", 0, latestOffset).ErrorCode, "NOT_LEADER_FOR_PARTITION")
	want(t, "leader epoch", c[2].listOffset("a", 0, latestOffset).LeaderEpoch, 1)
}

func TestReelect(t *testing.T) {
	b, c := startCluster(t)
	b.Reelect("a", 0)
	c[1].mustProduce("a", 0, nonidempotentBatch(1))
	b.Reelect("a", 0)
	b.SetAlive(3, false) // changes the replicas in sync, and not the leader
	lead := b.topicByName("a").partition(0).lead.Load()
	want(t, "leader, epoch and first epoch", []int32{lead.Leader, lead.Epoch, lead.FirstEpoch()}, []int32{1, 2, 0})
	want(t, "epoch in Metadata", b.topicByName("a").metadata(b.living()).Partitions[0].LeaderEpoch, 0)
	want(t, "epoch of the log", c[1].listOffset("a", 0, latestOffset).LeaderEpoch, 0)
}

// TestLeaderMovesDuringProduce appends a batch whose request was checked before the leader moved.
func TestLeaderMovesDuringProduce(t *testing.T) {
	b, _ := startCluster(t)
	req := &wire.Request{Conn: &wire.Conn{AdvertisedAddr: wire.AdvertisedAddr{Node: 1}}}
	batch, invalid := req.CheckBatch(nonidempotentBatch(1), recordbatch.Options{MaxBytes: 1 << 20})
	if invalid != nil {
		t.Fatal(invalid)
	}
	if err := b.MoveLeader("a", 0, 2); err != nil {
		t.Fatal(err)
	}
	var result kmsg.ProduceResponseTopicPartition
	b.topicByName("a").partition(0).append(req, batch, &result)
	wantCode(t, result.ErrorCode, "NOT_LEADER_FOR_PARTITION")
}

func TestMinInSyncReplicas(t *testing.T) {
	b, c := startCluster(t)
	b.mustCreateTopic("strict", 1, map[string]string{"min.insync.replicas": "2"})
	b.SetAlive(2, false)
	c[1].mustProduce("strict", 0, nonidempotentBatch(1))
	b.SetAlive(3, false)
	wantCode(t, c[1].produce("strict", 0, nonidempotentBatch(1)).ErrorCode, "NOT_ENOUGH_REPLICAS")
	acks1 := c[1].do(c[1].produceRequest(produceVersion, 1, partitionBatch{"strict", 0, nonidempotentBatch(1)}))
	want(t, "base offset with acks=1", producedPartition(t, acks1).BaseOffset, 1)
}

func TestFetchFromBrokers(t *testing.T) {
	b, c := startCluster(t)
	c[1].mustProduce("a", 0, nonidempotentBatch(1))
	fetch := func(node int, version int16, epoch int32) kmsg.FetchResponseTopicPartition {
		req := c[node].fetchRequest(version, fetchFrom("a", 0, 0))
		req.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch
		return fetchedPartitions(c[node].do(req))[0]
	}
	wantCode(t, fetch(2, 10, -1).ErrorCode, "NOT_LEADER_FOR_PARTITION")
	want(t, "records from a follower", len(fetch(2, 11, 0).RecordBatches), len(nonidempotentBatch(1)))
	if err := b.MoveLeader("a", 0, 3); err != nil {
		t.Fatal(err)
	}
	p := fetch(2, 17, 0)
	wantCode(t, p.ErrorCode, "FENCED_LEADER_EPOCH")
	want(t, "leader", p.CurrentLeader, kmsg.FetchResponseTopicPartitionCurrentLeader{LeaderID: 3, LeaderEpoch: 1})
}

func TestWaitingRequestsWhenLeadersMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, c := startCluster(t)
		fetch := c[1].waitingFetchRequest(1, 60*second, fetchFrom("a", 0, 0))
		fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = 0
		pending := b.startFetch(fetch) // at broker 1

		coordinator := c[1].do(findCoordinatorRequest(3, groupKey, "g")).(*kmsg.FindCoordinatorResponse).NodeID
		first := c[coordinator].joinGroup("g")
		c[coordinator].do(first.syncGroupRequest(3, "all"))
		join := joinGroupRequest(3, "g", "")
		c[coordinator].send(join) // waits for the first member

		synctest.Wait()
		b.SetAlive(coordinator, false)
		if coordinator != 1 {
			b.SetAlive(1, false)
		}
		wantCode(t, c[coordinator].receive(join).(*kmsg.JoinGroupResponse).ErrorCode, "NOT_COORDINATOR")
		wantCode(t, pending.wantResponse(0)[0].ErrorCode, "FENCED_LEADER_EPOCH")
	})
}

func TestCoordinators(t *testing.T) {
	b, c := startCluster(t)
	led := map[int32]int{}
	for i := range 100 {
		id := fmt.Sprint("group-", i)
		node := c[1].do(findCoordinatorRequest(3, groupKey, id)).(*kmsg.FindCoordinatorResponse).NodeID
		led[node]++
		for other := int32(1); other <= 3; other++ {
			code := "NONE"
			if other != node {
				code = "NOT_COORDINATOR"
			}
			want(t, "OffsetCommit", offsetCommitCodes(c[other].do(c[other].offsetCommitRequest(8, id, "a", 0, 7))), []string{code})
			wantCode(t, c[other].do(c[other].offsetFetchRequest(7, id, "a", 0)).(*kmsg.OffsetFetchResponse).ErrorCode, code)
			wantCode(t, c[other].do(describeGroupsRequest(5, id)).(*kmsg.DescribeGroupsResponse).Groups[0].ErrorCode, code)
		}
	}
	listed := 0
	for id := int32(1); id <= 3; id++ {
		groups := c[id].do(kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse).Groups
		want(t, fmt.Sprint("groups that broker ", id, " lists"), len(groups), led[id])
		listed += len(groups)
	}
	want(t, "groups that are listed", listed, 100)

	// Another broker takes over with the offsets.
	node := c[1].do(findCoordinatorRequest(3, groupKey, "group-0")).(*kmsg.FindCoordinatorResponse).NodeID
	b.SetAlive(node, false)
	next := c[node%3+1].do(findCoordinatorRequest(3, groupKey, "group-0")).(*kmsg.FindCoordinatorResponse).NodeID
	if next == node {
		t.Fatalf("broker %d is down, and still the coordinator", node)
	}
	want(t, "offsets at the new coordinator", fetchedOffsets(c[next].do(c[next].offsetFetchRequest(7, "group-0", "a", 0))), []int64{7})
}

func TestElectLeaders(t *testing.T) {
	b, c := startCluster(t)
	elect := func(partitions ...int32) (codes []string) {
		req := kmsg.NewPtrElectLeadersRequest()
		req.Version, req.Topics = 2, []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: partitions}}
		for _, p := range c[2].do(req).(*kmsg.ElectLeadersResponse).Topics[0].Partitions {
			codes = append(codes, codeName(p.ErrorCode))
		}
		return codes
	}
	b.SetAlive(1, false)
	want(t, "errors while the preferred leader is down", elect(0, 1), []string{"PREFERRED_LEADER_NOT_AVAILABLE", "ELECTION_NOT_NEEDED"})
	b.SetAlive(1, true)
	want(t, "leader before the election", c[2].partitions("a")[0], "leader 2 epoch 1 replicas [1 2 3] isr [1 2 3] offline []")
	want(t, "errors", elect(0, 1), []string{"NONE", "ELECTION_NOT_NEEDED"})
	want(t, "leader", c[2].partitions("a")[0], "leader 1 epoch 2 replicas [1 2 3] isr [1 2 3] offline []")
}

func TestReplicaAssignment(t *testing.T) {
	b, c := startCluster(t)
	topic := newTopic("assigned", -1)
	topic.ReplicationFactor = -1
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 1, Replicas: []int32{1}}, {Partition: 0, Replicas: []int32{3}}}
	want(t, "result", c[1].createTopics(topic), []string{"assigned NONE"})
	want(t, "partitions", c[1].partitions("assigned"), []string{
		"leader 3 epoch 0 replicas [3] isr [3] offline []", "leader 1 epoch 0 replicas [1] isr [1] offline []",
	})
	topic.Topic, topic.ReplicaAssignment[0].Replicas = "wrong", []int32{1, 2}
	want(t, "result for different numbers of replicas", c[1].createTopics(topic), []string{"wrong INVALID_REPLICA_ASSIGNMENT"})
	four := newTopic("four", 1)
	four.ReplicationFactor = 4
	want(t, "result for too many replicas", c[1].createTopics(four), []string{"four INVALID_REPLICATION_FACTOR"})

	_, stuck := b.SetAlive(3, false)
	want(t, "stuck topics", stuck, []string{"assigned"})
	want(t, "the only replica is down", c[1].partitions("assigned")[0], "leader -1 epoch 1 replicas [3] isr [] offline [3] LEADER_NOT_AVAILABLE")
}
