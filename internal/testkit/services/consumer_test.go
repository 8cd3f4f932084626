package services

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	heartbeatInterval = 3 * time.Second
	sessionTimeout    = 45 * time.Second
	rebalanceTimeout  = 5 * time.Minute
	fetchWait         = 500 * time.Millisecond
)

// offsets has an offset for each partition.
type offsets = map[int32]int64

// A consumer reads the orders as a member of a classic group, which takes all partitions away at a rebalance.
type consumer struct {
	*client
	group    string
	source   string // the topic in place of the orders, or ""
	latest   bool
	onRevoke func()

	member     string
	generation int32
	mustJoin   bool
	hasFetched bool
	toldAt     time.Time // of a rebalance
	positions  offsets   // nil while it has no assignment
}

func (c *client) subscribe(group string, latest bool, onRevoke func()) *consumer {
	m := &consumer{client: c, group: group, latest: latest, onRevoke: onRevoke, mustJoin: true}
	c.spawn(m.heartbeat)
	return m
}

func (c *consumer) input() string { return cmp.Or(c.source, ordersTopic) }

func (c *consumer) heartbeat() {
	for {
		if c.sleep(heartbeatInterval); c.positions != nil {
			generation := c.generation
			_, err := c.request(&kmsg.HeartbeatRequest{Version: 3, Group: c.group, Generation: generation, MemberID: c.member})
			if err != nil && generation == c.generation {
				c.toldAt = cmp.Or(c.toldAt, time.Now())
				c.mustJoin = c.mustJoin || time.Since(c.toldAt) >= c.world.lateJoin
			}
		}
	}
}

// poll returns the next records, or none after fetchWait.
func (c *consumer) poll() []*kgo.Record {
	if c.mustJoin {
		c.onRevoke()
		for c.positions = nil; c.join() != nil; {
			c.sleep(backoff)
		}
	}
	if len(c.positions) == 0 {
		c.sleep(fetchWait)
		return nil
	}
	from, wait := c.positions, fetchWait
	if d := c.world.design; d != nil && d.BeginsWithOne && !c.hasFetched {
		from, wait = offsets{0: c.positions[0]}, 6*time.Second
	}
	c.hasFetched = true
	records, next := c.fetch(c.input(), from, wait)
	if c.mustJoin {
		return nil
	}
	if d := c.world.design; d != nil && d.Shape != "" && len(records) > maxPollRecords {
		records, next = records[:maxPollRecords], offsets{}
		for _, r := range records {
			next[r.Partition] = r.Offset + 1
		}
	}
	maps.Copy(c.positions, next)
	return records
}

func (c *client) fetch(topic string, from offsets, wait time.Duration) ([]*kgo.Record, offsets) {
	resp, err := c.request(fetchRequest(c.world.topic(topic), from, wait))
	if err != nil && !errors.Is(err, kerr.UnknownServerError) { // that error is one of a single partition
		return nil, nil
	}
	records, next := recordsOf(resp, from)
	if d := c.world.design; d != nil && d.DropsFetch && hasFailedPartition(resp) {
		return nil, next
	}
	return records, next
}

func fetchRequest(topic string, from offsets, wait time.Duration) *kmsg.FetchRequest {
	req := simtest.FetchRequest(topic, 1<<20, from)
	req.MaxWaitMillis, req.MinBytes, req.IsolationLevel = int32(wait.Milliseconds()), 1, 1
	return req
}

// recordsOf returns the committed records of a Fetch, and the offsets after them.
func recordsOf(resp kmsg.Response, from offsets) (all []*kgo.Record, next offsets) {
	next = offsets{}
	for _, t := range resp.(*kmsg.FetchResponse).Topics {
		for _, p := range t.Partitions {
			var fetched kgo.FetchPartition
			options := kgo.ProcessFetchPartitionOpts{Offset: from[p.Partition], IsolationLevel: kgo.ReadCommitted(), Topic: t.Topic, Partition: p.Partition}
			fetched, next[p.Partition] = kgo.ProcessFetchPartition(options, &p, kgo.DefaultDecompressor(), nil)
			all = append(all, fetched.Records...)
		}
	}
	return all, next
}

func (c *consumer) join() error {
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: []string{c.world.topic(c.input())}}).AppendTo(nil)
	resp, err := c.send(&kmsg.JoinGroupRequest{
		Version: 3, Group: c.group, MemberID: c.member, ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "roundrobin", Metadata: subscription}},
		SessionTimeoutMillis: int32(sessionTimeout.Milliseconds()), RebalanceTimeoutMillis: int32(rebalanceTimeout.Milliseconds()),
	}, rebalanceTimeout)
	if err != nil {
		return err
	}
	if err = errorOf(resp); errors.Is(err, kerr.UnknownMemberID) {
		c.member = ""
	}
	if err != nil {
		return err
	}
	joined := resp.(*kmsg.JoinGroupResponse)
	c.member, c.generation, c.toldAt = joined.MemberID, joined.Generation, time.Time{}
	resp, err = c.request(&kmsg.SyncGroupRequest{Version: 3, Group: c.group, Generation: c.generation, MemberID: c.member, GroupAssignment: c.assign(joined.Members)})
	if err != nil {
		return err
	}
	var mine kmsg.ConsumerMemberAssignment
	if err := mine.ReadFrom(resp.(*kmsg.SyncGroupResponse).MemberAssignment); err != nil {
		return err
	}
	positions, err := c.startOffsets(mine.Topics[0].Partitions)
	c.positions, c.mustJoin = positions, err != nil
	return err
}

func (c *consumer) assign(members []kmsg.JoinGroupResponseMember) (all []kmsg.SyncGroupRequestGroupAssignment) {
	for i, m := range members {
		topic := kmsg.ConsumerMemberAssignmentTopic{Topic: c.world.topic(c.input())}
		for p := i; p < c.world.design.Partitions; p += len(members) {
			topic.Partitions = append(topic.Partitions, int32(p))
		}
		assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{topic}}
		all = append(all, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.MemberID, MemberAssignment: assignment.AppendTo(nil)})
	}
	return all
}

func (s style) offsetFetchRequest(group, topic string, partition int32, stable bool) *kmsg.OffsetFetchRequest {
	return &kmsg.OffsetFetchRequest{Version: 7, Group: group, RequireStable: stable, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: s.topic(topic), Partitions: []int32{partition}}}}
}

func (c *consumer) startOffsets(partitions []int32) (offsets, error) {
	all := offsets{}
	for _, p := range partitions {
		resp, err := c.request(c.world.offsetFetchRequest(c.group, c.input(), p, true))
		if err != nil {
			return nil, err
		}
		committed := resp.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
		if all[p] = max(0, committed); committed >= 0 || !c.latest {
			continue
		}
		if resp, err = c.request(fixture.ListOffsetsRequest(4, c.world.topic(c.input()), p, simtest.Latest)); err != nil {
			return nil, err
		}
		all[p] = resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset
	}
	return all, nil
}

// commit ignores an error, because the next owner of the partitions then reads the records again.
func (c *consumer) commit(all offsets) {
	topic := kmsg.OffsetCommitRequestTopic{Topic: c.world.topic(c.input())}
	for _, p := range slices.Sorted(maps.Keys(all)) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: all[p], LeaderEpoch: -1})
	}
	if len(all) == 0 || c.world.stopsCommits && c.generation == 2 {
		return
	}
	req := &kmsg.OffsetCommitRequest{Version: 7, Group: c.group, Generation: c.generation, MemberID: c.member, Topics: []kmsg.OffsetCommitRequestTopic{topic}}
	if retention := c.world.retention; retention != nil {
		req.Version, req.RetentionTimeMillis = 2, *retention
	}
	if _, err := c.request(req); err != nil {
		c.logf("commit: %v", err)
	}
}

func (c *consumer) leave() {
	c.send(&kmsg.LeaveGroupRequest{Version: 2, Group: c.group, MemberID: c.member}, requestTimeout)
}

// parse reports whether a record is an order. An empty object lacks the fields of one.
func (s style) parse(r *kgo.Record) (o order, ok bool) {
	err := s.decode(r.Value, &o)
	return o, err == nil && string(r.Value) != "{}"
}
