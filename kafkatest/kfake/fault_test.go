package kfake_test

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var produce = []kmsg.Key{kmsg.Produce}

func TestFaultOnProduce(t *testing.T) {
	for err, stored := range map[*kerr.Error]int64{kerr.NotEnoughReplicas: 1, kerr.RequestTimedOut: 2, kerr.NotEnoughReplicasAfterAppend: 2} {
		virtually(t, err.Message, func(t *testing.T, r rig) {
			seen := r.Fault(kfake.Fault{Keys: produce, Observe: true, Count: -1})
			failed := r.Fault(kfake.Fault{Keys: produce, TopicID: r.TopicInfo("orders").TopicID, Err: err})
			must(t, r.send(r.client(kgo.DisableIdempotentWrite())))
			want(t, "hits", []int{seen.Hits(), failed.Hits()}, []int{2, 1})
			want(t, "records", r.end(0), stored)
		})
	}
	virtually(t, "one after the other", func(t *testing.T, r rig) {
		h := r.Fault(kfake.Fault{Keys: produce, Err: kerr.RequestTimedOut}, kfake.Fault{Keys: produce, Err: kerr.InvalidRecord})
		wantError(t, "the retry", r.send(r.client(kgo.DisableIdempotentWrite())), kerr.InvalidRecord)
		want(t, "hits", h.Hits(), 2)
	})
	virtually(t, "each for its partition", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{Keys: produce, Topic: "orders", Partitions: []int32{0}, Err: kerr.InvalidRecord},
			kfake.Fault{Keys: produce, Partitions: []int32{1}, Err: kerr.MessageTooLarge})
		for _, result := range r.client().ProduceSync(r.ctx, &kgo.Record{Partition: 0}, &kgo.Record{Partition: 1}, &kgo.Record{Partition: 2}) {
			n := result.Record.Partition
			wantError(t, fmt.Sprint("partition ", n), result.Err, []error{kerr.InvalidRecord, kerr.MessageTooLarge, nil}[n])
		}
		want(t, "records", []int64{r.end(0), r.end(1), r.end(2)}, []int64{0, 0, 1})
	}, kfake.Ports(9092), kfake.SeedTopics(3, "orders"))
}

func TestFaultOnConsumer(t *testing.T) {
	virtually(t, "a partition of a fetch", func(t *testing.T, r rig) {
		must(t, r.client().ProduceSync(r.ctx, &kgo.Record{Partition: 0}, &kgo.Record{Partition: 1}).FirstErr())
		r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Partitions: []int32{0}, Err: kerr.TopicAuthorizationFailed})
		client := r.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(0), 1: kgo.NewOffset().At(0)}}))
		records, failed := 0, []int32{}
		for records < 2 && r.ctx.Err() == nil {
			fetches := client.PollFetches(r.ctx)
			fetches.EachError(func(_ string, partition int32, _ error) { failed = append(failed, partition) })
			records += fetches.NumRecords()
		}
		want(t, "failed partitions", failed, []int32{0})
	}, kfake.Ports(9092))
	for err, isStored := range map[*kerr.Error]bool{kerr.RequestTimedOut: true, kerr.OffsetMetadataTooLarge: false} {
		virtually(t, "a commit with "+err.Message, func(t *testing.T, r rig) {
			r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Group: "billing", Err: err})
			var offsets kadm.Offsets
			offsets.AddOffset("orders", 0, 7, -1)
			wantError(t, "the commit", kadm.NewClient(r.client()).CommitAllOffsets(r.ctx, "billing", offsets), err)
			g := r.GroupInfo("billing")
			want(t, "it is stored", g != nil && g.Commits["orders"][0].Offset == 7, isStored)
		})
	}
}

func TestFaultConditions(t *testing.T) {
	virtually(t, "a count for several APIs", func(t *testing.T, r rig) {
		h := r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups, kmsg.Produce}, Count: 2})
		client := r.client()
		wantError(t, "first", r.list(client, 0), kerr.UnknownServerError)
		wantError(t, "second", r.send(client), kerr.UnknownServerError)
		wantError(t, "third", r.list(client, 0), nil)
		must(t, h.Wait(r.ctx, 2))
		err := h.Wait(r.ctx, 3)
		wantError(t, "a third hit", err, r.ctx.Err())
	})
	virtually(t, "a broker, until it is removed", func(t *testing.T, r rig) {
		h := r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups}, Nodes: []int32{1}, Count: -1, TopLevel: true})
		client := r.client()
		wantError(t, "broker 0", r.list(client, 0), nil)
		wantError(t, "broker 1", r.list(client, 1), kerr.UnknownServerError)
		h.Remove()
		wantError(t, "afterwards", r.list(client, 1), nil)
		want(t, "hits", h.Hits(), 1)
	})
	virtually(t, "a function, in any API", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{When: func(req kmsg.Request) bool { return req.Key() == listGroups }})
		client := r.client()
		must(t, r.send(client))
		wantError(t, "the request", r.list(client, 0), kerr.UnknownServerError)
	})
	virtually(t, "a topic, in any API", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1})
		client := r.client()
		must(t, r.list(client, 0))
		wantError(t, "a record", r.send(client), kerr.TopicAuthorizationFailed)
	})
	virtually(t, "one of two groups", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{Group: "a", Err: kerr.GroupAuthorizationFailed})
		found := kadm.NewClient(r.client()).FindGroupCoordinators(r.ctx, "a", "b")
		wantError(t, "a", found["a"].Err, kerr.GroupAuthorizationFailed)
		wantError(t, "b", found["b"].Err, nil)
		want(t, "groups", len(found), 2)
	})
	virtually(t, "a transactional id", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, TxnID: "a", Err: kerr.TransactionalIDAuthorizationFailed})
		wantError(t, "b", r.client(kgo.TransactionalID("b")).BeginTransaction(), nil)
		wantError(t, "a", r.client(kgo.TransactionalID("a")).BeginTransaction(), kerr.TransactionalIDAuthorizationFailed)
	})
	virtually(t, "after a control function", func(t *testing.T, r rig) {
		h := r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups}})
		r.ControlKey(listGroups, rejectList)
		wantError(t, "the request", r.list(r.client(), 0), kerr.InvalidRequest)
		want(t, "hits", h.Hits(), 0)
	})
}
