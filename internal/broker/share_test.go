package broker

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func shareJoinRequest(member string) *kmsg.ShareGroupHeartbeatRequest {
	return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "g", MemberID: member, SubscribedTopicNames: []string{"orders"}}
}

// A shareMember of group g reads orders-0 from its start.
type shareMember struct {
	*client
	id    string
	epoch int32
}

func (c *client) joinShare(id string) *shareMember {
	c.do(incrementalAlterConfigsRequest(1, config.Resource{Type: kmsg.ConfigResourceTypeGroupConfig, Name: "g"}, "set", "share.auto.offset.reset=earliest"))
	c.broker.Handle(c.broker.t.Context(), &wire.Request{Conn: &wire.Conn{}, Body: shareJoinRequest(id)}) // at any broker
	return &shareMember{client: c, id: id}
}

func (m *shareMember) fetchRequest(wait time.Duration) *kmsg.ShareFetchRequest {
	m.epoch++
	return &kmsg.ShareFetchRequest{
		Version: 2, GroupID: new("g"), MemberID: &m.id, ShareSessionEpoch: m.epoch - 1, MaxWaitMillis: int32(wait.Milliseconds()), MaxBytes: 1 << 20, MaxRecords: 500,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: m.broker.topicByName("orders").id, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)}},
	}
}

// fetch returns the acquired offsets with their delivery counts, or the error.
func (m *shareMember) fetch(wait time.Duration) string {
	var texts []string
	for _, t := range m.do(m.fetchRequest(wait)).(*kmsg.ShareFetchResponse).Topics {
		p := t.Partitions[0]
		if p.ErrorCode != 0 {
			return fmt.Sprintf("%s, leader %d", codeName(p.ErrorCode), p.CurrentLeader.LeaderID)
		}
		for _, a := range p.AcquiredRecords {
			texts = append(texts, fmt.Sprintf("%d-%d x%d", a.FirstOffset, a.LastOffset, a.DeliveryCount))
		}
	}
	return strings.Join(texts, ", ")
}

func TestShareFetch(t *testing.T) {
	run := func(name string, test func(t *testing.T, b *testBroker, a *shareMember)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := startBroker(t, Options{Brokers: 2})
				b.mustCreateTopic("orders", 1, nil)
				a := b.connect().joinShare("a")
				a.mustProduce("orders", 0, producerBatch(7, 0, 0, 3))
				want(t, "first fetch", a.fetch(0), "0-2 x1")
				test(t, b, a)
			})
		})
	}
	run("a waiting member gets records whose lock expires", func(t *testing.T, b *testBroker, _ *shareMember) {
		start := time.Now()
		want(t, "records", b.connect().joinShare("b").fetch(time.Minute), "0-2 x2")
		want(t, "time", time.Since(start), 30*time.Second)
	})
	run("the last delivery is made alone, and then a record is given up", func(t *testing.T, _ *testBroker, a *shareMember) {
		for _, records := range []string{"0-2 x2", "0-2 x3", "0-2 x4", "0-0 x5", "1-1 x5", "2-2 x5", ""} {
			want(t, "records", a.fetch(time.Minute), records)
		}
	})
	run("a closed connection releases records at once", func(t *testing.T, b *testBroker, a *shareMember) {
		a.conn.Close()
		want(t, "records", b.connect().joinShare("b").fetch(time.Second), "0-2 x2")
	})
	run("a new leader knows no locks", func(t *testing.T, b *testBroker, a *shareMember) {
		if err := b.MoveLeader("orders", 0, 2); err != nil {
			t.Fatal(err)
		}
		want(t, "old leader", a.fetch(time.Second), "NOT_LEADER_FOR_PARTITION, leader 2")
		want(t, "new leader", b.connectVia(wire.AdvertisedAddr{Node: 2}).joinShare("a").fetch(0), "0-2 x1")
	})
	run("deleted records are not delivered again", func(t *testing.T, _ *testBroker, a *shareMember) {
		a.do(deleteRecordsRequest(2, "orders", 0, 2))
		want(t, "records", a.fetch(time.Minute), "2-2 x2")
	})
	run("records wait while too many are in flight", func(t *testing.T, _ *testBroker, a *shareMember) {
		a.mustProduce("orders", 0, producerBatch(7, 0, 3, 2000))
		a.mustProduce("orders", 0, producerBatch(7, 0, 2003, 1))
		want(t, "a whole batch", a.fetch(0), "3-2002 x1")
		want(t, "the next one", a.fetch(time.Second), "")
	})
	run("a deleted topic is forgotten", func(t *testing.T, b *testBroker, a *shareMember) {
		a.do(deleteTopicsRequest(5, "orders"))
		want(t, "partitions", len(b.shares.Keys("g")), 0)
	})
}
