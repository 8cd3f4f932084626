package main

import (
	"context"
	"math/rand/v2"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The designs of this file have several records in work at a time.
func init() { designs["workers"], designs["bulk"], designs["drains"] = workers, bulk, drains }

// workers forwards the orders of a poll with one worker for each customer. With the bug any-worker, it has one for each order.
func workers() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())
	for {
		records, queues := client.PollFetches(ctx).Records(), map[string][]*kgo.Record{}
		for _, r := range records {
			worker := orderOf(r).Customer
			if bug == "any-worker" {
				worker = orderOf(r).ID
			}
			queues[worker] = append(queues[worker], r)
		}
		var running sync.WaitGroup
		for _, queue := range queues {
			running.Go(func() {
				time.Sleep(rand.N(slowWork))
				for _, r := range queue {
					check(client.ProduceSync(ctx, &kgo.Record{Key: r.Key, Value: r.Value}).FirstErr())
				}
			})
		}
		running.Wait()
		commit(client, records...)
		client.AllowRebalance()
	}
}

// bulk writes each order to two partitions in one request, and repeats the failed records. With the bug repeats-all, it repeats both.
func bulk() {
	consumer := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range consumer.PollFetches(ctx).RecordsAll() {
			for partitions := []int32{0, 1}; len(partitions) > 0; {
				failed := produceTogether(consumer, r.Value, partitions)
				if len(failed) == 0 || bug != "repeats-all" {
					partitions = failed
				}
			}
			commit(consumer, r)
		}
	}
}

// produceTogether writes a value to some partitions, and returns those that have failed. The producer of franz-go would retry by itself.
func produceTogether(client *kgo.Client, value []byte, partitions []int32) (failed []int32) {
	topics, err := kadm.NewClient(client).ListTopics(ctx, "invoices")
	check(err)
	batch := fixture.NewBatch([]kmsg.Record{{Value: value}}, fixture.WithTimestamp(time.Now().UnixMilli()))
	topic := kmsg.ProduceRequestTopic{Topic: "invoices", TopicID: topics["invoices"].ID}
	for _, p := range partitions {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: p, Records: batch})
	}
	response, err := (&kmsg.ProduceRequest{Acks: -1, Topics: []kmsg.ProduceRequestTopic{topic}}).RequestWith(ctx, client)
	check(err)
	for _, p := range response.Topics[0].Partitions {
		if p.ErrorCode != 0 {
			failed = append(failed, p.Partition)
		}
	}
	return failed
}

// drains bills each order at once, and commits when it has all 12, or when it loses a partition. With the bug discards-offsets, it forgets
// the offsets of its finished work when it loses a partition.
func drains() {
	var mu sync.Mutex
	var done []*kgo.Record
	running, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	settle := func(client *kgo.Client, commits bool) {
		mu.Lock()
		defer mu.Unlock()
		if commits {
			commit(client, done...)
		}
		done = nil
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsRevoked(func(_ context.Context, client *kgo.Client, revoked map[string][]int32) {
			if len(revoked) > 0 {
				settle(client, bug != "discards-offsets" || running.Err() != nil)
			}
		}))
	defer client.CloseAllowingRebalance()
	for running.Err() == nil {
		for r := range client.PollFetches(running).RecordsAll() {
			appendLines("ledger", orderOf(r).ID)
			mu.Lock()
			done = append(done, r)
			mu.Unlock()
		}
		if len(readLines("ledger")) >= 12 {
			settle(client, true)
		}
		client.AllowRebalance()
	}
}
