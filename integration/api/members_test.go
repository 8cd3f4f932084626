package api

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A site is a broker, and a name for the topic, group and transactional id of one test.
type site struct {
	*kafkatest.Broker
	t    *testing.T
	ctx  context.Context // ends before a session or a transaction times out
	name string
}

// atEachSite runs a test with brokers in memory and through a gateway: to Apache Kafka under integration/kafka/start-kafka.
func atEachSite(t *testing.T, test func(s site)) {
	for _, kind := range []string{"in memory", "upstream"} {
		t.Run(kind, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Brokers(3))
			if kind == "upstream" {
				upstream := fencepost.Upstream(b.Bootstrap())
				if dir := os.Getenv("FENCEPOST_GATEWAY"); filepath.IsAbs(dir) {
					upstream = fencepost.Upstream("", filepath.Join(dir, "plaintext.properties"))
				}
				b = kafkatest.RunT(t, upstream)
			}
			test(newSite(t, b))
		})
	}
}

func newSite(t *testing.T, b *kafkatest.Broker) site {
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
	t.Cleanup(cancel)
	s := site{b, t, ctx, fmt.Sprint("billing-", time.Now().UnixNano())}
	s.must(b.CreateTopic(s.name, 2))
	return s
}

func (s site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s site) client(options ...kgo.Opt) *kgo.Client {
	return newClient(s.t, s.Broker, append(options, kgo.DefaultProduceTopic(s.name), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
}

func (s site) write(cl *kgo.Client, partitions ...int32) {
	s.t.Helper()
	for _, p := range partitions {
		s.must(cl.ProduceSync(s.ctx, &kgo.Record{Partition: p, Value: []byte("order")}).FirstErr())
	}
}

func (s site) group() kafkatest.Group {
	s.t.Helper()
	all, err := s.Groups(s.ctx)
	s.must(err)
	for _, g := range all {
		if g.Name == s.name {
			return g
		}
	}
	return kafkatest.Group{}
}

// until polls for a state that no method waits for.
func (s site) until(holds func(kafkatest.Group) bool) {
	s.t.Helper()
	for !holds(s.group()) {
		select {
		case <-s.ctx.Done():
			s.t.Fatal("the group has not reached the state")
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// wantMissing checks a condition once, and wants an error with this text.
func (s site) wantMissing(text string, wait func(context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, 0)
	defer cancel()
	if err := wait(ctx); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), text) {
		s.t.Errorf("got %v, want a timeout with %q", err, text)
	}
}

// joinClassic sends JoinGroup with timeouts that are longer than the test.
func (s site) joinClassic(cl *kgo.Client, memberID string, instanceID *string) (*kmsg.JoinGroupResponse, error) {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.MemberID, req.InstanceID, req.ProtocolType = s.name, memberID, instanceID, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 300_000, 300_000
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{s.name}}
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	for {
		resp, err := req.RequestWith(s.ctx, cl)
		if err != nil || !kerr.IsRetriable(kerr.ErrorForCode(resp.ErrorCode)) { // a new Kafka has no coordinator yet
			return resp, err
		}
	}
}

// deadMember adds a member that sends nothing after it has joined. A classic one dies before SyncGroup.
func (s site) deadMember(protocol string, instanceID *string) {
	s.t.Helper()
	defer s.awaitMember("dead")
	cl := s.client(kgo.ClientID("dead"))
	if protocol == "classic" {
		resp, err := s.joinClassic(cl, "", instanceID)
		if s.must(err); resp.ErrorCode == kerr.MemberIDRequired.Code {
			resp, err = s.joinClassic(cl, resp.MemberID, instanceID)
			s.must(err)
		}
		s.must(kerr.ErrorForCode(resp.ErrorCode))
		return
	}
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.InstanceID, req.RebalanceTimeoutMillis = s.name, "dead-member", instanceID, 300_000
	req.SubscribedTopicNames, req.Topics = []string{s.name}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	resp, err := req.RequestWith(s.ctx, cl)
	s.must(err)
	s.must(kerr.ErrorForCode(resp.ErrorCode))
}

// awaitMember waits until the group lists a client. Apache Kafka lists a new group only after its first record is replicated.
func (s site) awaitMember(clientID string) {
	s.t.Helper()
	s.until(func(g kafkatest.Group) bool {
		return s.t.Failed() || slices.ContainsFunc(g.Members, func(m kafkatest.Member) bool { return m.ClientID == clientID })
	})
}

func (s site) consumer(protocol string, options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.ClientID("alive"), kgo.ConsumerGroup(s.name), kgo.ConsumeTopics(s.name), kgo.DisableAutoCommit(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.FetchMaxWait(50*time.Millisecond), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	return s.client(options...)
}

func TestRemoveMembers(t *testing.T) {
	for _, protocol := range []string{"classic", "consumer"} {
		t.Run(protocol, func(t *testing.T) {
			atEachSite(t, func(s site) {
				s.deadMember(protocol, new("host-1"))
				s.must(s.RemoveMembers(s.ctx, s.name))
				if m := s.group().Members; len(m) != 1 || m[0].InstanceID != "host-1" || m[0].ClientID != "dead" {
					s.t.Fatalf("got %+v, want the static member", m)
				}
				if err := s.RemoveMembers(s.ctx, s.name, "host-1", "host-2"); err == nil || len(s.group().Members) != 1 {
					s.t.Errorf("an unknown member: got %v and %+v", err, s.group())
				}
				s.must(s.RemoveMembers(s.ctx, s.name, "host-1"))
				s.deadMember(protocol, nil)
				s.must(s.RemoveMembers(s.ctx, s.name))
				s.wantMissing("has 0 of 1 members", func(ctx context.Context) error { return s.WaitAssigned(ctx, s.name, 1) })

				s.consumer(protocol)
				s.must(s.WaitAssigned(s.ctx, s.name, 1))
				if m := s.group().Members; len(m) != 1 || m[0].ClientID != "alive" || len(m[0].Partitions[s.name]) != 2 {
					s.t.Errorf("got %+v, want one member with both partitions", m)
				}
			})
		})
	}
}

func TestRemoveMembersDuringRebalance(t *testing.T) {
	t.Run("that waits for a dead member", func(t *testing.T) {
		atEachSite(t, func(s site) {
			s.deadMember("classic", nil)
			dead := s.group().Members[0].ID
			s.consumer("classic")
			s.until(func(g kafkatest.Group) bool { return len(g.Members) == 2 })
			s.wantMissing("is in state PreparingRebalance", func(ctx context.Context) error { return s.WaitAssigned(ctx, s.name, 1) })
			s.must(s.RemoveMembers(s.ctx, s.name, dead))
			s.must(s.WaitAssigned(s.ctx, s.name, 1))
		})
	})
	t.Run("in which clients died while they joined", func(t *testing.T) {
		s := newSite(t, kafkatest.RunT(t))
		s.deadMember("classic", nil)
		waiting := s.client()
		first, err := s.joinClassic(waiting, "", nil)
		s.must(err)
		_, err = s.joinClassic(s.client(), "", nil) // it never uses its member id
		s.must(err)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			s.joinClassic(waiting, first.MemberID, nil)
		}()
		s.until(func(g kafkatest.Group) bool { return len(g.Members) == 2 })
		s.must(s.RemoveMembers(s.ctx, s.name))
		<-ended
		s.deadMember("classic", nil)
		s.must(s.RemoveMembers(s.ctx, s.name, s.group().Members[0].ID))
		if g := s.group(); g.State != "Empty" {
			t.Errorf("the group still waits: %+v", g)
		}
	})
}

func TestLagAndPositions(t *testing.T) {
	atEachSite(t, func(s site) {
		s.write(s.client(), 0, 0, 1, 1, 1)
		cl := s.consumer("classic")
		for n := 0; n < 5 && s.ctx.Err() == nil; {
			n += cl.PollFetches(s.ctx).NumRecords()
		}
		s.until(func(g kafkatest.Group) bool {
			return len(g.Partitions) == 2 && g.Partitions[0].Position == 2 && g.Partitions[1].Position == 3
		})
		s.must(cl.CommitRecords(s.ctx, &kgo.Record{Topic: s.name, Offset: 0, LeaderEpoch: -1}))
		if p := s.group().Partitions; p[0].Committed != 1 || p[0].Lag != 1 || p[1].Committed != -1 || p[1].Lag != 3 {
			s.t.Errorf("got %+v", p)
		}
		s.wantMissing(s.name+"-0 (lag 1), "+s.name+"-1 (lag 3, no commit)", func(ctx context.Context) error { return s.WaitConsumed(ctx, s.name, s.name) })
		if all := s.Positions(); len(all) != 2 || all[1].ClientID != "alive" || all[1].Offset != 3 {
			s.t.Errorf("got %+v, want only the positions of the consumer", all)
		}

		s.client(kgo.ClientID("alive"), kgo.ConsumerGroup(s.name+"-2"), kgo.ConsumeTopics(s.name))
		s.must(s.WaitAssigned(s.ctx, s.name+"-2", 1))
		if p := s.group().Partitions; p[0].Position != -1 {
			s.t.Errorf("got %+v, although two groups have the client id", p)
		}
	})
}

func TestAbortTransaction(t *testing.T) {
	atEachSite(t, func(s site) {
		open := func() (mine []kafkatest.Transaction) {
			all, err := s.Transactions(s.ctx)
			s.must(err)
			for _, x := range all {
				if x.ID == s.name {
					mine = append(mine, x)
				}
			}
			return mine
		}
		cl := s.client(kgo.TransactionalID(s.name), kgo.TransactionTimeout(time.Minute))
		s.must(cl.BeginTransaction())
		s.write(cl, 1)
		s.write(s.client(), 1)
		if x := open(); len(x) != 1 || fmt.Sprint(x[0].Partitions[s.name]) != "[1]" || x[0].Deadline.Sub(x[0].Started) != time.Minute {
			s.t.Fatalf("got %+v", x)
		}
		s.wantMissing("has 0 of 1 records", func(ctx context.Context) error { return s.WaitRecords(ctx, s.name, 1) })
		s.must(s.AbortTransaction(s.ctx, s.name))
		s.must(s.WaitRecords(s.ctx, s.name, 1))
		if err := cl.EndTransaction(s.ctx, kgo.TryCommit); err == nil || len(open()) > 0 {
			s.t.Errorf("the commit returns %v, and %+v is open", err, open())
		}
		s.wantMissing("has 1 of 2 records", func(ctx context.Context) error { return s.WaitRecords(ctx, s.name, 2) })
		if err := s.AbortTransaction(s.ctx, s.name); err == nil {
			s.t.Error("a transaction is aborted twice")
		}
	})
}

func TestWaitConsumed(t *testing.T) {
	t.Run("up to a marker", func(t *testing.T) {
		atEachSite(t, func(s site) {
			s.wantMissing("there is no group", func(ctx context.Context) error { return s.WaitConsumed(ctx, s.name, s.name) })
			cl := s.client(kgo.TransactionalID(s.name))
			s.must(cl.BeginTransaction())
			s.write(cl, 0, 0)
			s.must(cl.EndTransaction(s.ctx, kgo.TryCommit))
			s.must(s.WaitRecords(s.ctx, s.name, 2))
			consumed := make(chan error)
			go func() { consumed <- s.WaitConsumed(s.ctx, s.name, s.name) }()
			s.commit(0, 2)
			s.must(<-consumed)
			s.wantMissing(`there is no topic "none"`, func(ctx context.Context) error { return s.WaitConsumed(ctx, s.name, "none") })
		})
	})
	t.Run("with a partition that has no leader", func(t *testing.T) {
		s := newSite(t, kafkatest.RunT(t, kafkatest.Brokers(3)))
		cl := s.client()
		_, err := kadm.NewClient(cl).CreateTopic(s.ctx, 3, 1, nil, "single")
		s.must(err)
		s.commit(0, 0)
		s.must(s.WaitConsumed(s.ctx, s.name, "single"))
		s.must(s.StopBroker(2))
		s.wantMissing("single-", func(ctx context.Context) error { return s.WaitConsumed(ctx, s.name, "single") })
	})
}

func (s site) commit(partition int32, offset int64) {
	s.t.Helper()
	offsets := kadm.Offsets{}
	offsets.AddOffset(s.name, partition, offset, -1)
	s.must(kadm.NewClient(s.client()).CommitAllOffsets(s.ctx, s.name, offsets))
}
