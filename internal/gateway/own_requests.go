package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// requestTimeout is how long a request of this process may take, while leaders change, for example.
	requestTimeout = 10 * time.Second
	// leaderAge is how old the known leader of a partition may be.
	leaderAge = time.Minute
	// leaderRetry is how long to wait if the leader of a partition has changed.
	leaderRetry = 100 * time.Millisecond
)

// ask sends a request of this process. The response is nil if there is none.
func (g *Gateway) ask(ctx context.Context, body kmsg.Request) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer context.AfterFunc(g.ctx, cancel)()
	if fetch, ok := body.(*kmsg.FetchRequest); ok {
		return g.fetch(ctx, fetch)
	}
	resp, err := g.client.Request(ctx, body)
	if list, ok := body.(*kmsg.ListOffsetsRequest); ok && errors.Is(err, kerr.UnknownTopicOrPartition) {
		// The client remembers for seconds that a topic did not exist.
		if _, err = g.leader(ctx, list.Topics[0].Topic, list.Topics[0].Partitions[0].Partition, time.Nanosecond); err == nil {
			resp, err = g.client.Request(ctx, body)
		}
	}
	if err != nil {
		return nil
	}
	return resp
}

// fetch reads one partition from its leader.
func (g *Gateway) fetch(ctx context.Context, req *kmsg.FetchRequest) kmsg.Response {
	topic, partition := &req.Topics[0], req.Topics[0].Partitions[0].Partition
	for age := leaderAge; ; age = time.Nanosecond {
		if leader, err := g.leader(ctx, topic.Topic, partition, age); err == nil {
			topic.TopicID = leader.topicID
			if resp := g.fetchFrom(ctx, leader.node, req); resp != nil && !movedLeader(resp) {
				return resp
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(leaderRetry):
		}
	}
}

// fetchFrom makes one attempt of a Fetch. It returns nil if there is no response.
func (g *Gateway) fetchFrom(ctx context.Context, node int32, req *kmsg.FetchRequest) (resp *kmsg.FetchResponse) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if r, err := g.client.Broker(int(node)).RetriableRequest(ctx, g.fetchSize.limit(req)); err == nil {
		resp = r.(*kmsg.FetchResponse)
	}
	g.fetchSize.adapt(resp, time.Since(began))
	return resp
}

// A leader is the broker that leads a partition.
type leader struct {
	node, epoch int32
	topicID     [16]byte
}

// leader returns the leader of a partition. It uses metadata that is not older than age.
func (g *Gateway) leader(ctx context.Context, topic string, partition int32, age time.Duration) (*leader, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	resp, err := g.client.RequestCachedMetadata(ctx, req, age)
	if err != nil {
		return nil, err
	}
	g.learnTopics(resp)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			if p := &t.Partitions[j]; p.Partition == partition && p.Leader >= 0 {
				return &leader{p.Leader, p.LeaderEpoch, t.TopicID}, nil
			}
		}
	}
	return nil, fmt.Errorf("%s-%d has no leader", topic, partition)
}

// movedLeader reports whether a response shows that another broker leads the partition now.
func movedLeader(resp *kmsg.FetchResponse) bool {
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			switch p.ErrorCode {
			case kerr.NotLeaderForPartition.Code, kerr.FencedLeaderEpoch.Code, kerr.UnknownLeaderEpoch.Code, kerr.KafkaStorageError.Code,
				kerr.UnknownTopicID.Code, kerr.InconsistentTopicID.Code:
				return true
			}
		}
	}
	return false
}
