package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const sessionTimeout = 10 * time.Second

// A groupTest is a broker in virtual time, and a consumer group.
type groupTest struct {
	*kafkatest.Broker
	t        testing.TB
	balancer []kgo.Opt // of consumers that start
	produced int       // records
}

// testGroup runs a test with a topic "orders" of four partitions.
func testGroup(t *testing.T, balancer []kgo.Opt, faults []string, test func(g *groupTest)) {
	synctest.Test(t, func(t *testing.T) {
		options := []kafkatest.Option{kafkatest.InMemory(), kafkatest.Topic("orders", 4)}
		for _, f := range faults {
			options = append(options, kafkatest.Fault(f))
		}
		test(&groupTest{Broker: kafkatest.RunT(t, options...), t: t, balancer: balancer})
	})
}

// produce writes records with consecutive keys.
func (g *groupTest) produce(records int) {
	g.t.Helper()
	client := g.client(g.Dial)
	defer client.Close()
	for range records {
		r := &kgo.Record{Topic: "orders", Key: []byte(key(g.produced))}
		if err := client.ProduceSync(g.t.Context(), r).FirstErr(); err != nil {
			g.t.Fatal(err)
		}
		g.produced++
	}
}

func (g *groupTest) client(dial func(context.Context, string, string) (net.Conn, error), options ...kgo.Opt) *kgo.Client {
	g.t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(g.Addr()), kgo.Dialer(dial), kgo.MetadataMinAge(100 * time.Millisecond)}, options...)...)
	if err != nil {
		g.t.Fatal(err)
	}
	return client
}

// A groupConsumer reads and commits until it leaves the group.
type groupConsumer struct {
	*groupTest
	client *kgo.Client
	cancel context.CancelFunc
	ended  chan struct{}

	mu         sync.Mutex
	keys       []string
	partitions map[int32]bool
	revoked    int // partitions
	conns      []net.Conn
	killed     bool
}

func (g *groupTest) startConsumer() *groupConsumer {
	g.t.Helper()
	ctx, cancel := context.WithCancel(g.t.Context())
	c := &groupConsumer{groupTest: g, cancel: cancel, ended: make(chan struct{}), partitions: map[int32]bool{}}
	c.client = g.client(c.dial, append([]kgo.Opt{
		kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout),
		kgo.HeartbeatInterval(time.Second), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(c.setOwned(true)), kgo.OnPartitionsRevoked(c.setOwned(false)), kgo.OnPartitionsLost(c.setOwned(false)),
	}, g.balancer...)...)
	go c.read(ctx)
	return c
}

func (c *groupConsumer) setOwned(owned bool) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, n := range partitions["orders"] {
			if delete(c.partitions, n); owned {
				c.partitions[n] = true
			} else {
				c.revoked++
			}
		}
	}
}

func (c *groupConsumer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.killed {
		return nil, errors.New("the consumer was killed")
	}
	conn, err := c.Dial(ctx, network, address)
	c.conns = append(c.conns, conn)
	return conn, err
}

func (c *groupConsumer) read(ctx context.Context) {
	defer close(c.ended)
	for ctx.Err() == nil {
		fetches := c.client.PollFetches(ctx)
		records := fetches.Records()
		c.client.CommitRecords(ctx, records...) // another consumer reads the records again
		c.mu.Lock()
		for _, r := range records {
			c.keys = append(c.keys, string(r.Key))
		}
		c.mu.Unlock()
		c.client.AllowRebalance()
	}
}

func (c *groupConsumer) leave() {
	c.cancel()
	<-c.ended
	c.client.CloseAllowingRebalance()
}

// kill ends a consumer without a LeaveGroup request.
func (c *groupConsumer) kill() {
	c.mu.Lock()
	c.killed = true
	for _, conn := range c.conns {
		conn.Close()
	}
	c.mu.Unlock()
	c.leave()
}

func (c *groupConsumer) owned() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.partitions)
}

// waitUntil returns how long it took until a condition held. The test fails after a minute.
func (g *groupTest) waitUntil(condition string, holds func() bool) (took time.Duration) {
	g.t.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > time.Minute {
			g.t.Fatalf("timed out waiting until %s", condition)
		}
		<-time.After(10 * time.Millisecond)
	}
	return time.Since(began)
}

// waitForPartitions waits until each consumer has this many partitions.
func (g *groupTest) waitForPartitions(each int, consumers ...*groupConsumer) time.Duration {
	g.t.Helper()
	return g.waitUntil(fmt.Sprintf("%d consumers have %d partitions each", len(consumers), each), func() bool {
		return !slices.ContainsFunc(consumers, func(c *groupConsumer) bool { return c.owned() != each })
	})
}

// checkRead waits until the consumers together have read each record from a number on once.
func (g *groupTest) checkRead(from int, consumers ...*groupConsumer) {
	g.t.Helper()
	var wanted, got []string
	for n := from; n < g.produced; n++ {
		wanted = append(wanted, key(n))
	}
	g.waitUntil(fmt.Sprintf("%d records are read", len(wanted)), func() bool {
		got = nil
		for _, c := range consumers {
			c.mu.Lock()
			got = append(got, c.keys...)
			c.mu.Unlock()
		}
		return len(got) >= len(wanted)
	})
	slices.Sort(got)
	if !slices.Equal(got, wanted) {
		g.t.Errorf("%d records read, want each of the %d from %s on once:\n%v", len(got), len(wanted), key(from), got)
	}
}

// checkCommitted fails the test unless the group has committed all records.
func (g *groupTest) checkCommitted() {
	g.t.Helper()
	client := g.client(g.Dial)
	defer client.Close()
	offsets, err := kadm.NewClient(client).FetchOffsets(g.t.Context(), "readers")
	if err != nil {
		g.t.Fatal(err)
	}
	var committed int64
	offsets.Each(func(o kadm.OffsetResponse) { committed += o.At })
	if committed != int64(g.produced) {
		g.t.Errorf("%d records committed, %d produced", committed, g.produced)
	}
}

var balancers = map[string][]kgo.Opt{
	"range":              {kgo.Balancers(kgo.RangeBalancer())},
	"cooperative-sticky": {kgo.Balancers(kgo.CooperativeStickyBalancer())},
	"consumer, uniform":  {kgo.Balancers(kgo.StickyBalancer()), kgo.ServerSideBalancer()},
	"consumer, range":    {kgo.Balancers(kgo.RangeBalancer()), kgo.ServerSideBalancer()},
}

func TestGroupRebalance(t *testing.T) {
	for name, balancer := range balancers {
		t.Run(name, func(t *testing.T) {
			testGroup(t, balancer, nil, func(g *groupTest) {
				a := g.startConsumer()
				g.produce(40)
				g.checkRead(0, a)

				b := g.startConsumer()
				g.waitForPartitions(2, a, b)
				g.produce(40)
				g.checkRead(0, a, b)

				b.leave()
				if took := g.waitForPartitions(4, a); took >= sessionTimeout {
					t.Errorf("the group took over the partitions of a consumer that left after %v", took)
				}
				c := g.startConsumer()
				g.waitForPartitions(2, a, c)
				c.kill()
				if took := g.waitForPartitions(4, a); took < sessionTimeout-2*time.Second {
					t.Errorf("the group took over the partitions of a killed consumer after %v, before its session ended", took)
				}
				g.produce(40)
				g.checkRead(0, a, b, c)

				a.leave()
				g.checkCommitted()
				g.produce(40)
				d := g.startConsumer()
				g.checkRead(120, d)
				d.leave()
				g.checkCommitted()
			})
		})
	}
}

func TestRebalanceOnCommand(t *testing.T) {
	for name, balancer := range balancers {
		t.Run(name, func(t *testing.T) {
			testGroup(t, balancer, nil, func(g *groupTest) {
				if err := g.Rebalance("readers"); err == nil {
					t.Error("Rebalance gave no error for an unknown group")
				}
				a, b := g.startConsumer(), g.startConsumer()
				g.waitForPartitions(2, a, b)
				revoked := func(c *groupConsumer) int {
					c.mu.Lock()
					defer c.mu.Unlock()
					return c.revoked
				}
				beforeA, beforeB := revoked(a), revoked(b)
				keepsPartitions := name == "cooperative-sticky"
				if keepsPartitions {
					if err := g.Fault("delay 1ms after join_group times=2 name=joined"); err != nil {
						t.Fatal(err)
					}
				}
				if err := g.Rebalance("readers"); err != nil {
					t.Fatal(err)
				}
				if keepsPartitions {
					if err := g.WaitFired(g.t.Context(), "joined", 2); err != nil {
						t.Fatal(err)
					}
				} else {
					g.waitUntil("both consumers have revoked their partitions", func() bool { return revoked(a) == beforeA+2 && revoked(b) == beforeB+2 })
				}
				g.waitForPartitions(2, a, b)
				g.produce(40)
				g.checkRead(0, a, b)
				a.leave()
				b.leave()
				g.checkCommitted()
			})
		})
	}
}

func TestGroupFaults(t *testing.T) {
	for _, tt := range []struct{ balancer, fault string }{
		{"cooperative-sticky", "disconnect after offset_commit"},
		{"cooperative-sticky", "disconnect after offset_commit times=3"},
		{"cooperative-sticky", "error REBALANCE_IN_PROGRESS before heartbeat"},
		{"cooperative-sticky", "error UNKNOWN_MEMBER_ID before heartbeat"},
		{"cooperative-sticky", "error NOT_COORDINATOR before offset_fetch topic=orders"},
		{"cooperative-sticky", "drop after join_group"},
		{"cooperative-sticky", "drop before sync_group"},
		{"cooperative-sticky", "delay 20s after join_group"},
		{"cooperative-sticky", "error COORDINATOR_NOT_AVAILABLE after sync_group"},
		{"consumer, uniform", "disconnect after consumer_group_heartbeat times=2"},
		{"consumer, uniform", "error FENCED_MEMBER_EPOCH before consumer_group_heartbeat nth=4"},
		{"consumer, uniform", "error UNKNOWN_MEMBER_ID before consumer_group_heartbeat nth=4"},
		{"consumer, uniform", "drop after consumer_group_heartbeat nth=2"},
		{"consumer, uniform", "error STALE_MEMBER_EPOCH before offset_commit topic=orders"},
	} {
		t.Run(tt.fault, func(t *testing.T) {
			testGroup(t, balancers[tt.balancer], []string{tt.fault}, func(g *groupTest) {
				c := g.readAcrossFault()
				g.waitForPartitions(4, c)
				c.leave()
				g.checkCommitted()
			})
		})
	}
}

// readAcrossFault has one consumer read before the fault fires and after.
func (g *groupTest) readAcrossFault() *groupConsumer {
	g.t.Helper()
	c := g.startConsumer()
	g.waitForPartitions(4, c)
	g.produce(20)
	g.checkRead(0, c)
	g.waitUntil("the fault fires", func() bool { return len(g.Unfired()) == 0 })
	g.produce(20)
	g.checkRead(0, c)
	return c
}

// TestGroupMixedProtocols has consumers of both protocols in one group, where either kind may
// leave.
func TestGroupMixedProtocols(t *testing.T) {
	testGroup(t, balancers["range"], nil, func(g *groupTest) {
		old := g.startConsumer()
		g.waitForPartitions(4, old)
		g.balancer = balancers["consumer, uniform"]
		young := g.startConsumer()
		g.waitForPartitions(2, old, young)
		g.produce(40)
		g.checkRead(0, old, young)

		young.leave()
		g.waitForPartitions(4, old)
		g.produce(40)
		g.checkRead(0, old, young)

		young = g.startConsumer()
		g.waitForPartitions(2, old, young)
		old.leave()
		g.waitForPartitions(4, young)
		g.produce(40)
		g.checkCommittedWhileReading(young)
		young.leave()
	})
}

// checkCommittedWhileReading waits until a consumer has read 40 records, and then checks that
// all records are committed.
func (g *groupTest) checkCommittedWhileReading(c *groupConsumer) {
	g.t.Helper()
	g.waitUntil("the last 40 records are read", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.keys) == 40
	})
	g.checkCommitted()
}
