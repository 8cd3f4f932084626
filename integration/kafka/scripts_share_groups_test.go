package kafka

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The types of acknowledgements.
const gap, accept, release, reject, renew = 0, 1, 2, 3, 4

// shareGroupScripts use share groups (KIP-932).
var shareGroupScripts = []script{
	{name: "a share consumer joins and leaves", steps: []step{
		awaitCoordinator(0, "g"), topic("t", 2), awaitTopic("t", "h"), joinShare("g", "a", "t"), anyEpoch(shareHeartbeat("g", "a")), describeShare("g", "nosuch", emptyName), listGroups(5),
		shareOffsets(1, "g"), shareHeartbeat("g", "a", with("MemberEpoch", 77)), shareHeartbeat("g", "b", with("MemberEpoch", 1)), shareHeartbeat("g", "b", with("MemberEpoch", -1)),
		shareHeartbeat("nosuch", "b", with("MemberEpoch", 1)), shareHeartbeat("nosuch", "b", with("MemberEpoch", -1)), deleteGroups(2, "g"),
		shareHeartbeat("g", "a", with("MemberEpoch", -1)), describeShare("g"), deleteGroups(2, "g"), shareOffsets(1, "g"),
	}},
	{name: "invalid heartbeats of share consumers", steps: []step{
		awaitCoordinator(0, "g"), shareHeartbeat("g", "a"), shareHeartbeat(emptyName, "a", sharing("t")), shareHeartbeat("g", "", sharing("t")), shareHeartbeat("g", "a", sharing()),
		shareHeartbeat("g", "a", sharing("t"), with("RackID", "")), shareHeartbeat("g", "a", with("MemberEpoch", -2)),
	}},
	{name: "share groups and other groups", steps: []step{
		awaitCoordinator(0, "g"), topic("t", 1), awaitTopic("t", "h"), joinShare("g", "a", "t"), commit(8, "c", "", offset("t-0", 1)), consumerHeartbeat("k", "k", subscribed("t")),
		shareHeartbeat("c", "b", sharing("t")), shareHeartbeat("k", "b", sharing("t")), describeShare("c", "k"), shareOffsets(1, "c"), alterShareOffset("c", "t-0", 0), deleteShareOffsets("c", "t"),
		consumerHeartbeat("g", "b", subscribed("t")), join(3, "g", "b"), heartbeat(4, "g", "a"), leave(4, "g", "a"), describeGroups(6, "g"), describeConsumers(1, "g"),
		commit(9, "g", "", offset("t-0", 1)), allCommitted(9, "g"), deleteOffsets("g", "t-0"),
		shareHeartbeat("g", "a", with("MemberEpoch", -1)), consumerHeartbeat("g", "b", subscribed("t")), join(3, "g", "b"), commit(9, "g", "", offset("t-0", 1)),
	}},
	{name: "records are accepted, released and rejected", steps: append(sharedRecords(),
		shareFetch(2, "a", 0), shareFetch(2, "a", 1), acknowledge(2, "a", 2, ack(0, 1, accept)), shareLag(),
		acknowledge(1, "a", 3, ack(2, 5, release, reject, accept, release)), shareFetch(1, "a", 4), shareFetch(2, "a", 5, ack(2, 2, accept), ack(5, 5, gap)), shareLag(),
		acknowledge(2, "a", 6, ack(0, 1, accept)), acknowledge(2, "a", -1),
	)},
	{name: "invalid acknowledgements", steps: append(sharedRecords(),
		shareFetch(2, "a", 0), acknowledge(2, "a", 1, ack(1, 1, accept)), acknowledge(2, "a", 2, ack(1, 1, accept)), acknowledge(2, "a", 3, ack(0, 2, accept)),
		acknowledge(2, "a", 4, ack(5, 9, accept)), acknowledge(2, "a", 5, ack(20, 21, accept)), acknowledge(2, "a", 6, ack(3, 2, accept)), acknowledge(2, "a", 7, ack(2, 4, accept, accept)),
		acknowledge(2, "a", 8, ack(2, 2)), acknowledge(2, "a", 9, ack(2, 2, 9)), acknowledge(2, "a", 10, ack(3, 3, accept), ack(2, 2, accept)), acknowledge(1, "a", 11, ack(2, 2, renew)),
		acknowledge(2, "a", 12, ack(2, 2, renew)), acknowledge(2, "a", 13, ack(2, 2, renew), with("IsRenewAck", true)), shareFetch(2, "a", 14, ack(1, 1, accept)),
		shareFetch(2, "a", 15, ack(2, 2, renew), with("IsRenewAck", true)),
		on("b"), shareFetch(2, "b", 0), acknowledge(2, "b", 1, ack(0, 0, accept)),
	)},
	{name: "share sessions", steps: append(sharedRecords(),
		shareFetch(2, "a", 1), shareFetch(2, "a", -1), acknowledge(2, "a", 0), acknowledge(2, "a", 1), acknowledge(2, "a", -1), shareFetch(2, "a", 0, ack(0, 0, accept)),
		shareFetch(2, "a", 0, with("GroupID", nil)), shareFetch(2, "a", 0, with("MemberID", "")), acknowledge(2, "a", 1, with("GroupID", nil)),
		shareFetch(2, "a", 0), shareFetch(2, "a", 5), acknowledge(2, "a", 5), shareFetch(2, "a", 1, alsoSharing("t-7"), alsoSharing("nosuch-0")), shareFetch(2, "a", 2),
		on("stays"), shareFetch(2, "d", 0, with("MaxRecords", 0)), on(""), shareFetch(2, "a", -1, ack(0, 1, accept)), shareFetch(2, "a", 3), on("b"), awaitShared("b"), closeConnection(), on("c"), awaitShared("c"),
	)},
	{name: "how many records are acquired", steps: append(sharedRecords(),
		shareFetch(2, "a", 0, with("MaxRecords", 1)), shareFetch(2, "a", 1, with("MaxRecords", 1), with("ShareAcquireMode", 1)),
		shareFetch(2, "a", 2, with("MaxRecords", 2), with("ShareAcquireMode", 1)), shareFetch(2, "a", 3, with("MaxRecords", 0)), shareFetch(2, "a", 4, with("BatchSize", 1)),
	)},
	{name: "the limit of deliveries", steps: append(sharedRecords("share.delivery.count.limit=2"),
		shareFetch(2, "a", 0), acknowledge(2, "a", 1, ack(0, 4, accept), ack(5, 5, release)), shareFetch(2, "a", 2), acknowledge(2, "a", 3, ack(5, 5, release)), shareFetch(2, "a", 4), shareLag(),
	)},
	{name: "a share group begins at the end", steps: append(sharedRecords("share.auto.offset.reset=latest"),
		shareFetch(2, "a", 0), send("t-0", nonidempotent(1)), shareFetch(2, "a", 1),
	)},
	{name: "a share group reads committed records", steps: append(sharedRecords("share.isolation.level=read_committed"),
		shareFetch(2, "a", 0), awaitCoordinator(1, "x"), initTxn(4, "x", "p", nil), addTo(3, "x", "p", "t-0"), sendInTxn(11, "x", to("t-0", by("p", 0, 2).inTxn())), shareFetch(2, "a", 1),
		abortTxn(4, "x", "p"), awaitTransactionEnd("x"), addTo(3, "x", "p", "t-0"), sendInTxn(11, "x", to("t-0", by("p", 2, 1).inTxn())), commitTxn(4, "x", "p"), awaitTransactionEnd("x"),
		shareFetch(2, "a", 2),
	)},
	{name: "the offsets of a share group", steps: append(sharedRecords(),
		shareFetch(2, "a", 0), acknowledge(2, "a", -1, ack(0, 2, accept)), shareOffsets(1, "g"), shareOffsets(0, "g", "t-0", "t-7", "nosuch-0"), shareOffsets(1, "nosuch", "t-0"),
		alterShareOffset("g", "t-0", 1), deleteShareOffsets("g", "t"), shareHeartbeat("g", "a", with("MemberEpoch", -1)),
		alterShareOffset("g", "t-0", 1), shareOffsets(1, "g"), alterShareOffset("g", "t-7", 1), alterShareOffset("g", "nosuch-0", 1), alterShareOffset(emptyName, "t-0", 1),
		alterShareOffset("new", "t-0", 4), shareOffsets(1, "new"), listGroups(5),
		deleteShareOffsets("g", "t", "nosuch"), shareOffsets(1, "g"), deleteShareOffsets("g", "t"), deleteShareOffsets("nosuch", "t"), deleteShareOffsets(emptyName, "t"),
	)},
	{name: "invalid configs of share groups", steps: []step{
		groupConfig("g", "share.auto.offset.reset=first"), groupConfig("g", "share.auto.offset.reset=by_duration:PT1H"), groupConfig("g", "share.auto.offset.reset=by_duration:1h"),
		groupConfig("g", "share.isolation.level=all"), groupConfig("g", "share.delivery.count.limit=1"), groupConfig("g", "share.record.lock.duration.ms=0"),
	}},
}

// sharedRecords returns steps after which member a of share group g can read three batches of two records.
func sharedRecords(configs ...string) []step {
	steps := []step{awaitCoordinator(0, "g"), topic("t", 1), awaitTopic("t", "h"), groupConfig("g", "share.auto.offset.reset=earliest")}
	for _, c := range configs {
		steps = append(steps, groupConfig("g", c))
	}
	return setUp(append(steps, send("t-0", nonidempotent(2)), send("t-0", nonidempotent(2)), send("t-0", nonidempotent(2)), joinShare("g", "a", "t"))...)
}

func shareHeartbeat(group, name string, options ...requestOption) step {
	st := requestWithOptions(fmt.Sprintf("ShareGroupHeartbeat %q as %q", group, name), options, func(s *scriptState) kmsg.Request {
		return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: name, MemberEpoch: max(s.member(name).generation, 0)}
	})
	st.save = func(s *scriptState, resp kmsg.Response) {
		if r := resp.(*kmsg.ShareGroupHeartbeatResponse); r.MemberEpoch != anyEpochs {
			s.setMember(name, name, r.MemberEpoch, r.ErrorCode)
		}
	}
	return st
}

// anyEpochs replaces epochs. Those of Kafka depend on when it has initialized the partitions of the group.
const anyEpochs = 1000

func anyEpoch(st step) step {
	return edited(st, func(r *kmsg.ShareGroupHeartbeatResponse) { r.MemberEpoch = anyEpochs })
}

func sharing(aliases ...string) requestOption {
	return requestOption{fmt.Sprintf("subscribed to %v", aliases), func(_ *scriptState, req kmsg.Request) {
		req.(*kmsg.ShareGroupHeartbeatRequest).SubscribedTopicNames = append([]string{}, aliases...)
	}}
}

// joinShare sends heartbeats until the member has partitions.
func joinShare(group, name, topic string) step {
	return notCompared(until(shareHeartbeat(group, name, sharing(topic)), func(r *kmsg.ShareGroupHeartbeatResponse) bool {
		return r.Assignment != nil && len(r.Assignment.TopicPartitions) > 0
	}))
}

func describeShare(groups ...string) step {
	return edited(plain(1, fmt.Sprintf("%q", groups), &kmsg.ShareGroupDescribeRequest{GroupIDs: groups}), func(r *kmsg.ShareGroupDescribeResponse) {
		for i := range r.Groups {
			g := &r.Groups[i]
			g.GroupEpoch, g.AssignmentEpoch = min(g.GroupEpoch, 1), min(g.AssignmentEpoch, 1)
			for j := range g.Members {
				g.Members[j].MemberEpoch = anyEpochs
			}
		}
	})
}

// shareFetch reads t-0 for group g. Only the first request of a session names it, unless there are acknowledgements.
func shareFetch(version int16, name string, epoch int32, options ...requestOption) step {
	return requestWithOptions(fmt.Sprintf("ShareFetch v%d as %s, epoch %d", version, name, epoch), options, func(*scriptState) kmsg.Request {
		r := kmsg.NewPtrShareFetchRequest()
		r.Version, r.GroupID, r.MemberID, r.ShareSessionEpoch = version, new("g"), &name, epoch
		r.MaxWaitMillis, r.MinBytes, r.MaxBytes, r.MaxRecords, r.BatchSize = 300, 1, 1<<20, 500, 500
		if epoch == 0 {
			r.MaxWaitMillis = 2000 // Kafka has to load the state first
			r.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: idOf("t"), Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
		}
		return r
	})
}

// awaitShared begins sessions until one gets records.
func awaitShared(name string) step {
	return until(shareFetch(2, name, 0), func(r *kmsg.ShareFetchResponse) bool {
		return len(r.Topics) > 0 && len(r.Topics[0].Partitions[0].AcquiredRecords) > 0
	})
}

func alsoSharing(at string) requestOption {
	return requestOption{"adds " + at, func(_ *scriptState, req kmsg.Request) {
		r, p := req.(*kmsg.ShareFetchRequest), parsePartition(at)
		r.Topics = append(r.Topics, kmsg.ShareFetchRequestTopic{TopicID: idOf(p.topic), Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: p.partition}}})
	}}
}

func acknowledge(version int16, name string, epoch int32, options ...requestOption) step {
	return requestWithOptions(fmt.Sprintf("ShareAcknowledge v%d as %s, epoch %d", version, name, epoch), options, func(*scriptState) kmsg.Request {
		return &kmsg.ShareAcknowledgeRequest{Version: version, GroupID: new("g"), MemberID: &name, ShareSessionEpoch: epoch}
	})
}

// ack acknowledges offsets of t-0.
func ack(first, last int64, types ...int8) requestOption {
	return requestOption{fmt.Sprintf("%d-%d:%v", first, last, types), func(_ *scriptState, req kmsg.Request) {
		switch r := req.(type) {
		case *kmsg.ShareFetchRequest:
			if r.Topics == nil {
				r.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: idOf("t"), Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
			}
			p := &r.Topics[0].Partitions[0]
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types})
		case *kmsg.ShareAcknowledgeRequest:
			if r.Topics == nil {
				r.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: idOf("t"), Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{}}}}
			}
			p := &r.Topics[0].Partitions[0]
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types})
		}
	}}
}

// shareOffsets without partitions asks for all.
func shareOffsets(version int16, group string, partitions ...string) step {
	g := kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: group}
	for _, at := range partitions {
		p := parsePartition(at)
		if !slices.ContainsFunc(g.Topics, func(t kmsg.DescribeShareGroupOffsetsRequestGroupTopic) bool { return t.Topic == p.topic }) {
			g.Topics = append(g.Topics, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: p.topic})
		}
		t := &g.Topics[len(g.Topics)-1]
		t.Partitions = append(t.Partitions, p.partition)
	}
	return plain(version, fmt.Sprintf("%q %v", group, partitions), &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{g}})
}

// shareLag compares only the lag of group g, because Kafka stores the start offset late.
func shareLag() step {
	return edited(shareOffsets(1, "g"), func(r *kmsg.DescribeShareGroupOffsetsResponse) { r.Groups[0].Topics[0].Partitions[0].StartOffset = 0 })
}

func alterShareOffset(group, at string, offset int64) step {
	p := parsePartition(at)
	return plain(0, fmt.Sprintf("%q %s to %d", group, at, offset), &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: p.topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{Partition: p.partition, StartOffset: offset}}},
	}})
}

func deleteShareOffsets(group string, topics ...string) step {
	r := &kmsg.DeleteShareGroupOffsetsRequest{GroupID: group}
	for _, t := range topics {
		r.Topics = append(r.Topics, kmsg.DeleteShareGroupOffsetsRequestTopic{Topic: t})
	}
	return plain(0, fmt.Sprintf("%q %v", group, topics), r)
}

// groupConfig sets a config of a group, given as KEY=VALUE, and waits until the broker has it.
func groupConfig(group, config string) step {
	key, value, _ := strings.Cut(config, "=")
	return step{name: fmt.Sprintf("IncrementalAlterConfigs of group %q: %s", group, config), play: func(s *scriptState) (kmsg.Response, error) {
		resp, err := alterResource(1, false, kmsg.ConfigResourceTypeGroupConfig, s.name(group), set(key, value)).play(s)
		if err == nil && resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode == 0 {
			_, err = until(describeConfigs(4, kmsg.ConfigResourceTypeGroupConfig, s.name(group), key), func(r *kmsg.DescribeConfigsResponse) bool {
				return *r.Resources[0].Configs[0].Value == value
			}).play(s)
		}
		return resp, err
	}}
}
