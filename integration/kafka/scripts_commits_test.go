package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// commitScripts commit offsets with earlier member epochs (KIP-1251), and at different times.
var commitScripts = []script{
	{name: "a commit with an earlier epoch", alone: true, steps: []step{
		awaitCoordinator(0, "g"), awaitCoordinator(1, "x"), topic("t", 1), topic("u", 1), topic("v", 1), awaitTopic("v", "g"), notCompared(initTxn(5, "x", "x", nil)),
		consumerHeartbeat("g", "a", subscribed("t")), notCompared(consumerHeartbeat("g", "b", subscribed("u"))), reconcile("g", 3, "a", "b"),
		commit(9, "g", "a", inEpoch(2), offset("t-0", 1)), commit(10, "g", "a", inEpoch(1), offset("t-0", 2)), commit(9, "g", "a", inEpoch(4), offset("t-0", 2)),
		commit(9, "g", "a", inEpoch(2), offset("t-0", 3), offset("u-0", 3)), commit(9, "g", "a", offset("u-0", 4)), commit(9, "g", "b", inEpoch(2), offset("u-0", 5)),
		committed(9, "g", []string{"t-0"}, reading("a", 2)), committed(9, "g", []string{"t-0", "u-0"}),

		commitInTxn(5, "x", "g", "a", inEpoch(2), offset("t-0", 6)), commitInTxn(5, "x", "g", "a", inEpoch(1), offset("t-0", 7)),
		commitInTxn(5, "x", "g", "a", inEpoch(2), offset("u-0", 7)), commitInTxn(5, "x", "g", "a", inEpoch(4), offset("t-0", 7)),
		commitInTxn(6, "x", "g", "a", inEpoch(2), offset("t-0", 8)), commitInTxn(6, "x", "g", "a", inEpoch(1), offset("t-0", 9)),
		commitInTxn(5, "x", "g", "", offset("v-0", 9)), commitInTxn(5, "x", "g", "a", with("MemberID", "ghost"), offset("t-0", 9)),
		commitInTxn(5, "x", "nosuch", "a", offset("t-0", 9)), commitInTxn(6, "x", "nosuch", "a", offset("t-0", 9)),
		commitTxn(5, "x", "x"), awaitTransactionEnd("x"), committed(9, "g", []string{"t-0", "u-0", "v-0"}),

		notCompared(consumerHeartbeat("g", "a", wants("v"))), reconcile("g", 4, "a", "b"), commit(9, "g", "a", inEpoch(3), offset("t-0", 10)),
		notCompared(consumerHeartbeat("g", "a", wants("t"))), reconcile("g", 5, "a", "b"), commit(9, "g", "a", inEpoch(3), offset("t-0", 10)),
		commit(9, "g", "b", inEpoch(3), offset("u-0", 11)),
	}},
	{name: "an earlier epoch of a static member that came back", steps: []step{
		awaitCoordinator(0, "g"), topic("t", 1), awaitTopic("t", "g"),
		consumerHeartbeat("g", "a", subscribed("t"), instance("i")), consumerHeartbeat("g", "a", instance("i"), with("MemberEpoch", -2)),
		commit(9, "g", "a", inEpoch(2), offset("t-0", 1)), consumerHeartbeat("g", "b", subscribed("t"), instance("i")),
		commit(9, "g", "b", inEpoch(1), offset("t-0", 2)), commit(9, "g", "a", inEpoch(2), offset("t-0", 3)),
	}},
	{name: "an earlier generation of a classic member in a consumer group", steps: []step{
		awaitCoordinator(0, "g"), topic("t", 1), topic("u", 1), awaitTopic("u", "g"),
		notCompared(join(3, "g", "c", subscribing("range", "t"))), notCompared(syncGroup(3, "g", "c", assignPartitions("c", "t", 0))),
		notCompared(consumerHeartbeat("g", "a", subscribed("u"))), notCompared(join(3, "g", "c", subscribing("range", "t"))),
		commit(8, "g", "c", inEpoch(2), offset("t-0", 1)), commit(8, "g", "c", inEpoch(1), offset("t-0", 2)),
		commit(8, "g", "c", inEpoch(0), offset("t-0", 3)), commit(8, "g", "c", inEpoch(1), offset("u-0", 4)),
	}},
	// No script before this one reads __consumer_offsets, so Fencepost writes these records long after the commits.
	{name: "commit times in __consumer_offsets", alone: true, steps: []step{
		awaitCoordinator(0, "g"), awaitCoordinator(1, "x"), topic("t", 3), notCompared(initTxn(5, "x", "x", nil)),
		commit(8, "g", "", offset("t-1", 1)), later(), commitInTxn(5, "x", "g", "", offset("t-2", 2)), later(), commit(8, "g", "", offset("t-0", 3)), later(),
		commitTxn(5, "x", "x"), awaitTransactionEnd("x"), edited(timedGroupRecords("g", 3), rankTimes),
	}},
}

func inEpoch(epoch int32) requestOption { return with("Generation", epoch) }

// commitInTxn sends TxnOffsetCommit for the producer with the name of its transactional id. It takes the options of commit.
func commitInTxn(version int16, id, group, name string, options ...requestOption) step {
	words := fmt.Sprintf("TxnOffsetCommit v%d %q %q as %q", version, id, group, name)
	for _, o := range options {
		words += " " + o.name
	}
	return retryWhileBusy(request(words, func(s *scriptState) kmsg.Request {
		c := &kmsg.OffsetCommitRequest{MemberID: s.member(name).id, Generation: s.member(name).generation}
		for _, o := range options {
			o.apply(s, c)
		}
		r := &kmsg.TxnOffsetCommitRequest{
			Version: version, TransactionalID: id, ProducerID: s.producer(id).id, ProducerEpoch: s.producer(id).epoch, Group: group, MemberID: c.MemberID, Generation: c.Generation,
		}
		for _, t := range c.Topics {
			topic := kmsg.TxnOffsetCommitRequestTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch})
			}
			r.Topics = append(r.Topics, topic)
		}
		return r
	}))
}

// later waits until the clock shows another millisecond.
func later() step {
	return prepareStep("later", func(s *scriptState) error {
		before := time.Now().UnixMilli()
		return s.await("the clock", func() (bool, error) { return time.Now().UnixMilli() > before, nil })
	})
}

// rankTimes sorts commits by partition, and replaces each time by the number of earlier ones.
func rankTimes(r *commitRecords) {
	var times []int64
	for _, c := range r.Commits {
		times = append(times, c.Value.CommitTimestamp)
	}
	slices.Sort(times)
	slices.SortFunc(r.Commits, func(a, b commitRecord) int { return cmp.Compare(a.Of, b.Of) })
	for i := range r.Commits {
		v := &r.Commits[i].Value
		v.CommitTimestamp = int64(slices.Index(times, v.CommitTimestamp))
	}
}
