package fault

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// This file has the action hide. In a rolling restart, a leader gives up its partitions, and the client asks for the new one.
// A broker that has just started may then respond before it knows the topic.

// maxProvocation is how long batches are rejected for a client that does not ask for the new leader. For example, kafka-go asks only on a timer.
const maxProvocation = 3 * time.Second

// A hiding lasts from a Produce request to the next Metadata response for the same client id that would have one of its topics.
type hiding struct {
	client       string
	topics       []string
	rejectsUntil atomic.Pointer[time.Time] // nil until a later batch has arrived
}

// beginHiding hides the topics of a request that a rule has fired on.
func beginHiding(req *wire.Request, f *firedRule) {
	h, appliesTo := &hiding{client: req.Client}, f.appliesTo()
	for i := range req.Batches {
		if b := &req.Batches[i]; f.partitions == nil || appliesTo(partitionOf(b)) {
			h.topics = append(h.topics, b.Topic)
		}
	}
	f.active.hiding.Store(h)
}

// hidingFrom returns the first rule that hides topics from the client of a request, or nil.
func (in *Injector) hidingFrom(req *wire.Request) (*activeRule, *hiding) {
	for _, a := range in.rulesByAPI.Load().get(int16(kmsg.Produce), After) {
		if h := a.hiding.Load(); h != nil && h.client == req.Client {
			return a, h
		}
	}
	return nil, nil
}

// provokeRefresh returns the error for the batches of a request whose topics are hidden, or nil.
func (in *Injector) provokeRefresh(req *wire.Request) *firedRule {
	a, h := in.hidingFrom(req)
	if a == nil {
		return nil
	}
	var rejected []wire.TopicPartition
	for i := range req.Batches {
		if b := &req.Batches[i]; slices.Contains(h.topics, b.Topic) {
			rejected = append(rejected, partitionOf(b))
		}
	}
	if rejected == nil {
		return nil
	}
	h.rejectsUntil.CompareAndSwap(nil, new(time.Now().Add(maxProvocation)))
	if time.Now().After(*h.rejectsUntil.Load()) {
		return nil
	}
	return a.notLeaderOf(rejected)
}

// hideTopics removes the hidden topics from the response to a Metadata request, and ends their hiding.
func (in *Injector) hideTopics(req *wire.Request, asked *kmsg.MetadataRequest, reply wire.Reply) wire.Reply {
	a, h := in.hidingFrom(req)
	resp, isMetadata := reply.Response.(*kmsg.MetadataResponse)
	if a == nil || !isMetadata || !hasResponse(req, reply) {
		return reply
	}
	changed := *resp
	changed.Topics = nil
	firing := wire.Firing{Rule: a.text, Name: a.rule.Name, After: true}
	for _, t := range resp.Topics {
		if t.Topic == nil || !slices.Contains(h.topics, *t.Topic) {
			changed.Topics = append(changed.Topics, t)
			continue
		}
		firing.Partitions = append(firing.Partitions, wire.TopicPartition{Topic: *t.Topic, Partition: -1})
		if unknown, isListed := unknownTopic(asked, &t); isListed {
			changed.Topics = append(changed.Topics, unknown)
		}
	}
	if firing.Partitions == nil || !a.hiding.CompareAndSwap(h, nil) {
		return reply
	}
	reply.Response, reply.Fired = &changed, append(reply.Fired, firing)
	return reply
}

// unknownTopic returns the entry of a topic in the response of a broker that does not know it. A response with all topics has no such entry.
func unknownTopic(asked *kmsg.MetadataRequest, t *kmsg.MetadataResponseTopic) (entry kmsg.MetadataResponseTopic, isListed bool) {
	entry = kmsg.NewMetadataResponseTopic()
	for _, want := range asked.Topics {
		if want.TopicID != [16]byte{} && want.TopicID == t.TopicID {
			entry.TopicID, entry.ErrorCode = t.TopicID, kerr.UnknownTopicID.Code
			return entry, true
		}
	}
	entry.Topic, entry.ErrorCode = t.Topic, kerr.UnknownTopicOrPartition.Code
	return entry, len(asked.Topics) > 0
}

func (r *Rule) describeHiding() string {
	return "let the client's next Metadata response lack the topic, and provoke that request with " + codeName(outageError) + " for its later batches"
}
