package broker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func reassignRequest(topic string, replicas ...int32) *kmsg.AlterPartitionAssignmentsRequest {
	return &kmsg.AlterPartitionAssignmentsRequest{Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{
		{Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}},
	}}
}

func TestReassignment(t *testing.T) {
	b := startBroker(t, Options{Brokers: 4})
	b.mustCreateTopic("orders", 1, nil)
	c := b.connect()
	for _, step := range []struct {
		version  int16 // 1 forbids another number of replicas
		replicas []int32
		want     string
	}{
		{1, []int32{4, 1, 2}, "NONE, leader 1 of [4 1 2], epoch 0"},
		{1, []int32{3}, "INVALID_REPLICATION_FACTOR, leader 1 of [4 1 2], epoch 0"},
		{0, []int32{3, 2}, "NONE, leader 3 of [3 2], epoch 1"},
	} {
		req := reassignRequest("orders", step.replicas...)
		req.Version = step.version
		code := c.do(req).(*kmsg.AlterPartitionAssignmentsResponse).Topics[0].Partitions[0].ErrorCode
		lead := b.partition("orders", 0).lead.Load()
		want(t, "partition", fmt.Sprintf("%s, leader %d of %v, epoch %d", codeName(code), lead.Leader, lead.ISR, lead.Epoch), step.want)
	}
}

func TestReassignmentToStoppedBroker(t *testing.T) {
	b := startBroker(t, Options{Brokers: 2})
	b.mustCreateTopic("orders", 1, nil)
	c := b.connect()
	reassign := func(replicas ...int32) {
		req := reassignRequest("orders", replicas...)
		req.Version = 0
		want(t, "error", codeName(c.do(req).(*kmsg.AlterPartitionAssignmentsResponse).Topics[0].Partitions[0].ErrorCode), "NONE")
	}
	state := func() string {
		lead := b.partition("orders", 0).lead.Load()
		s := fmt.Sprintf("leader %d of %v", lead.Leader, lead.Replicas)
		for _, topic := range c.do(kmsg.NewPtrListPartitionReassignmentsRequest()).(*kmsg.ListPartitionReassignmentsResponse).Topics {
			s += fmt.Sprintf(", adding %v, removing %v", topic.Partitions[0].AddingReplicas, topic.Partitions[0].RemovingReplicas)
		}
		return s
	}
	reassign(1)
	b.SetAlive(2, false)
	reassign(2)
	want(t, "while it waits", state(), "leader 1 of [2 1], adding [2], removing [1]")
	reassign()
	want(t, "after it is cancelled", state(), "leader 1 of [1]")
	reassign(2)
	b.SetAlive(2, true)
	want(t, "when the broker is back", state(), "leader 2 of [2]")
}

func quotaRequest(users ...string) *kmsg.AlterClientQuotasRequest {
	req := kmsg.NewPtrAlterClientQuotasRequest()
	for _, name := range users {
		req.Entries = append(req.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1}},
		})
	}
	return req
}

func TestQuotaLimits(t *testing.T) {
	b := New(Options{})
	alter := func(user string) int16 {
		return b.alterClientQuotas(quotaRequest(user)).(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode
	}
	wantCode(t, alter(strings.Repeat("x", maxQuotaName+1)), "INVALID_REQUEST")
	for i := range maxQuotaEntities {
		wantCode(t, alter(fmt.Sprint(i)), "NONE")
	}
	wantCode(t, alter("one more"), "POLICY_VIOLATION")
	wantCode(t, alter("0"), "NONE")
}

func TestDelegationTokenWithSASL(t *testing.T) {
	_, c := startWithTopics(t)
	c = c.broker.connectSASL()
	c.saslHandshake("PLAIN")
	c.do(saslAuthenticateRequest("secret"))
	wantCode(t, c.do(&kmsg.CreateDelegationTokenRequest{Version: 3}).(*kmsg.CreateDelegationTokenResponse).ErrorCode, "DELEGATION_TOKEN_AUTH_DISABLED")
}

// groupRecords fetches the records of group g in __consumer_offsets.
func (c *client) groupRecords() (all []string) {
	n := keyOfGroup("g").partition()
	start, _ := c.broker.partition(consumerOffsets, n).offsets()
	req := c.fetchRequest(12, fetchFrom(consumerOffsets, n, start))
	req.MaxBytes, req.Topics[0].Partitions[0].PartitionMaxBytes = maxFetchBytes, maxFetchBytes
	raw := c.do(req).(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches
	for batch := (kmsg.RecordBatch{}); len(raw) > 0 && batch.ReadFrom(raw) == nil; raw = raw[recordbatch.PrefixSize+batch.Length:] {
		err := recordbatch.Each(raw[:recordbatch.PrefixSize+batch.Length], recordbatch.MaxDecompressed, func(r recordbatch.Record) (err error) {
			var key kmsg.OffsetCommitKey
			var offset kmsg.OffsetCommitValue
			var members kmsg.GroupMetadataValue
			switch isOffset := r.Key[1] == 1 && key.ReadFrom(r.Key) == nil; {
			case r.Value == nil:
				all = append(all, "deleted "+key.Topic)
			case isOffset:
				err = offset.ReadFrom(r.Value)
				all = append(all, fmt.Sprintf("%s-%d at %d", key.Topic, key.Partition, offset.Offset))
			default:
				err = members.ReadFrom(r.Value)
				all = append(all, fmt.Sprintf("generation %d with %d", members.Generation, len(members.Members)))
			}
			return err
		})
		if err != nil {
			c.t.Fatal(err)
		}
	}
	return all
}

func TestConsumerOffsetsTopic(t *testing.T) {
	t.Run("has the state, then each change", func(t *testing.T) {
		b, c := startWithTopics(t, "orders")
		b.coordinatorOf(keyOfGroup("g"))
		b.commitOffset("g", "orders", 0, 1)
		b.commitOffset("g", "orders", 0, 2)
		want(t, "bytes while nobody reads", b.memory.used.Load(), 0)
		want(t, "records", c.groupRecords(), []string{"orders-0 at 2"})
		b.commitOffset("g", "orders", 1, 3)
		m := c.joinGroup("g")
		c.do(m.syncGroupRequest(3, "all"))
		c.do(m.leaveGroupRequest(3))
		c.do(offsetDeleteRequest("g", "orders", 0))
		c.do(&kmsg.DeleteGroupsRequest{Groups: []string{"g"}})
		want(t, "records", c.groupRecords(), []string{"orders-0 at 2", "orders-1 at 3", "generation 1 with 1", "generation 2 with 0", "deleted orders", "deleted orders", "deleted "})
	})
	t.Run("stays small, and keeps old commits", func(t *testing.T) {
		b, c := startWithTopics(t, "orders")
		b.coordinatorOf(keyOfGroup("g"))
		c.groupRecords()
		b.commitOffset("g", "orders", 1, 7)
		const commits = 5 * maxOffsetsLog / 100
		for i := range int64(commits) {
			b.commitOffset("g", "orders", 0, i)
		}
		records := strings.Join(c.groupRecords(), "\n")
		if used := b.memory.used.Load(); used > 3*maxOffsetsLog || !strings.Contains(records, "orders-1 at 7") || !strings.HasSuffix(records, fmt.Sprint(commits-1)) {
			t.Errorf("%d bytes are used, and the old or the last commit is missing", used)
		}
	})
}
