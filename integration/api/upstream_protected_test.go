package api

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// twoGateways returns two ways to one cluster, with the same names: a second Fencepost, or Apache Kafka under integration/kafka/start-kafka.
// The first one stands for the cluster's other clients. start opens the second one.
func twoGateways(t *testing.T) (others site, start func(...kafkatest.Option) site) {
	upstream := fencepost.Upstream(kafkatest.RunT(t, kafkatest.Brokers(3)).Bootstrap())
	if dir := os.Getenv("FENCEPOST_GATEWAY"); filepath.IsAbs(dir) {
		upstream = fencepost.Upstream("", filepath.Join(dir, "plaintext.properties"))
	}
	others = newSite(t, runUnchecked(t, upstream))
	return others, func(options ...kafkatest.Option) site {
		return site{runUnchecked(t, append(options, upstream)...), t, others.ctx, others.name}
	}
}

func (s site) beginTransaction() *kgo.Client {
	s.t.Helper()
	cl := s.client(kgo.TransactionalID(s.name), kgo.TransactionTimeout(time.Minute))
	s.must(cl.BeginTransaction())
	s.write(cl, 0)
	return cl
}

func TestUpstreamProtected(t *testing.T) {
	others, start := twoGateways(t)
	others.deadMember("classic", nil)
	open := others.beginTransaction()
	cluster := protect.New(nil)
	s := start(func(c *server.Config) error { c.Protected = cluster; return nil })
	want := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", what, err, want)
		}
	}

	reader := s.client(kgo.ConsumeTopics(s.name))
	if fetches := reader.PollFetches(s.ctx); fetches.NumRecords() != 1 || cluster.Err() != nil {
		t.Fatalf("reading: %d records, %v, %v", fetches.NumRecords(), fetches.Err(), cluster.Err())
	}
	want("a write", s.client().ProduceSync(s.ctx, &kgo.Record{}).FirstErr(), kerr.TopicAuthorizationFailed)
	s.write(s.client(kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite()), 0)
	_, _, err := s.client(kgo.TransactionalID(s.name)).ProducerID(s.ctx)
	want("InitProducerId", err, kerr.TransactionalIDAuthorizationFailed)
	want("a join", s.client(kgo.ConsumerGroup(s.name), kgo.ConsumeTopics(s.name)).PollFetches(s.ctx).Err(), kerr.GroupAuthorizationFailed)

	described, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &s.name}}}).RequestWith(s.ctx, reader)
	s.must(err)
	deleted, err := (&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: described.Topics[0].TopicID}}}).RequestWith(s.ctx, reader)
	s.must(err)
	want("a deletion by id", kerr.ErrorForCode(deleted.Topics[0].ErrorCode), kerr.TopicAuthorizationFailed)
	_, err = server.Of(s.Broker).Write(s.ctx, s.name, []kafkatest.Record{{}})
	if _, ok := errors.AsType[*protect.Rejection](err); !ok {
		t.Errorf("Fencepost's own write: got %v, want a rejection", err)
	}

	s.must(open.EndTransaction(s.ctx, kgo.TryCommit)) // it has not been fenced
	last := &kgo.Record{}
	s.must(others.client().ProduceSync(s.ctx, last).FirstErr())
	if members := others.group().Members; last.Offset > 2 || len(members) != 1 { // after the transaction's record, and perhaps its marker
		t.Errorf("the next offset is %d, and the members are %v", last.Offset, members)
	}
}

func TestUpstreamRemovesOnlyOwnMembers(t *testing.T) {
	others, start := twoGateways(t)
	others.deadMember("consumer", nil)
	s := start(fencepost.HTTP("127.0.0.1:0"))
	s.client(kgo.ClientID("own"), kgo.ConsumerGroup(s.name), kgo.ConsumeTopics(s.name), kgo.Balancers(kgo.RangeBalancer()))
	s.awaitMember("own")
	before := s.group().Members

	req, err := http.NewRequestWithContext(s.ctx, http.MethodDelete, fmt.Sprintf("http://%s/groups/%s/members?member=dead-member", s.HTTPAddr(), s.name), nil)
	s.must(err)
	resp, err := http.DefaultClient.Do(req)
	s.must(err)
	resp.Body.Close()
	if resp.StatusCode != http.StatusNotFound {
		t.Errorf("removing another client: %s", resp.Status)
	}
	s.must(s.RemoveMembers(s.ctx, s.name))
	remain := map[string]bool{}
	for _, m := range s.group().Members {
		remain[m.ID] = true
	}
	for _, m := range before {
		if remain[m.ID] != (m.ClientID == "dead") {
			t.Errorf("the member of the client %q remains: %t", m.ClientID, remain[m.ID])
		}
	}
}

func TestUpstreamAbortsOnlyOwnTransactions(t *testing.T) {
	others, start := twoGateways(t)
	s := start()
	s.must(s.beginTransaction().EndTransaction(s.ctx, kgo.TryCommit))
	successor := others.beginTransaction()
	if err := s.AbortTransaction(s.ctx, s.name); err == nil || !strings.Contains(err.Error(), "no client of this gateway") {
		t.Errorf("got %v, want an error", err)
	}
	s.must(successor.EndTransaction(s.ctx, kgo.TryCommit))
}
