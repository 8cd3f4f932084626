package fetchsession

import (
	"context"
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client uses one session. Its requests go through a Handler to a broker with the topics
// "a" and "b" of two partitions each.
type client struct {
	t         *testing.T
	broker    *broker.Broker
	handler   *Handler
	version   int16
	id, epoch int32 // of the next request
	forget    []int32

	mode wire.Mode // of the next requests
	// fault handles the next request instead of the broker.
	fault func(broker wire.Handler, req *wire.Request) wire.Reply
	// forwarded is the last request that the Handler passed on: "SESSION EPOCH", and its partitions.
	forwarded []string
}

func newClient(t *testing.T, version int16) *client {
	c := &client{t: t, broker: broker.New(broker.Options{}), version: version}
	c.handler = New(c, c.broker.TopicName)
	for _, topic := range []string{"a", "b"} {
		if err := c.broker.CreateTopic(topic, 2, nil); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// Handle takes the place of the fault rules, between the Handler and the broker.
func (c *client) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	r := req.Body.(*kmsg.FetchRequest)
	c.forwarded = []string{fmt.Sprint(r.SessionID, " ", r.SessionEpoch)}
	for tp := range wire.Partitions(r) {
		c.forwarded = append(c.forwarded, tp.String())
	}
	if fault := c.fault; fault != nil {
		c.fault = nil
		return fault(c.broker, req)
	}
	return c.broker.Handle(ctx, req)
}

// A position is where a client reads a partition.
type position struct {
	topic     string
	partition int32
	offset    int64
}

// topicID returns the id of "a" or "b", or zero.
func (c *client) topicID(name string) [16]byte {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	return c.send(req).Result.(*kmsg.MetadataResponse).Topics[0].TopicID
}

func (c *client) send(req kmsg.Request) wire.Reply {
	return c.broker.Handle(c.t.Context(), &wire.Request{Conn: &wire.Conn{}, Body: req})
}

// produce appends one record.
func (c *client) produce(topic string, partition int32) {
	c.t.Helper()
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks = 12, -1
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{
		{Partition: partition, Records: fixture.NewBatch(fixture.SmallRecords(1))},
	}}}
	if code := c.send(req).Result.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		c.t.Fatalf("produce: %v", kerr.ErrorForCode(code))
	}
}

// fetch sends the next request of the session and returns the reply.
func (c *client) fetch(positions ...position) wire.Reply {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.SessionID, req.SessionEpoch = c.version, c.id, c.epoch
	for _, at := range positions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = at.partition, at.offset, 1<<20
		t := kmsg.FetchRequestTopic{Topic: at.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}
		if c.version >= 13 {
			t.TopicID = c.topicID(at.topic)
		}
		req.Topics = append(req.Topics, t)
	}
	if len(c.forget) > 0 {
		req.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: "a", Partitions: c.forget}}
		if c.version >= 13 {
			req.ForgottenTopics[0].TopicID = c.topicID("a")
		}
		c.forget = nil
	}
	reply := c.handler.Handle(c.t.Context(), &wire.Request{Conn: &wire.Conn{}, Body: req, Mode: c.mode})
	if resp, ok := reply.Response.(*kmsg.FetchResponse); ok && resp.ErrorCode == 0 {
		if c.id = resp.SessionID; c.id != 0 {
			c.epoch++
		}
	}
	return reply
}

// wantFetch sends the next request and compares the response, see summary.
func (c *client) wantFetch(positions []position, want ...string) {
	c.t.Helper()
	if diff := cmp.Diff(want, c.summary(c.fetch(positions...).Response)); diff != "" {
		c.t.Fatalf("response (-want +got):\n%s", diff)
	}
}

// summary is "session", "no session" or an error, and for each partition its error, or its high
// watermark and "records" if there are any.
func (c *client) summary(resp kmsg.Response) []string {
	r := resp.(*kmsg.FetchResponse)
	all := []string{"session"}
	if r.SessionID == 0 {
		all[0] = "no session"
	}
	if r.ErrorCode != 0 {
		all[0] = kerr.TypedErrorForCode(r.ErrorCode).Message
	}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			name := t.Topic
			if name == "" {
				name = c.broker.TopicName(t.TopicID)
			}
			line := fmt.Sprintf("%s-%d to %d", name, p.Partition, p.HighWatermark)
			if p.ErrorCode != 0 {
				line = fmt.Sprintf("%s-%d %s", name, p.Partition, kerr.TypedErrorForCode(p.ErrorCode).Message)
			} else if len(p.RecordBatches) > 0 {
				line += ", records"
			}
			all = append(all, line)
		}
	}
	return all
}
