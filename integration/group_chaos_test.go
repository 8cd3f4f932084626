package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	chaosTopic, chaosGroupID = "orders", "readers"
	chaosPartitions          = 8
	chaosMembers             = 4
	// chaosLongDuration is for the full tier.
	chaosDuration, chaosLongDuration = 10 * time.Second, time.Minute
	// These are upper limits; the times are random.
	chaosKillInterval, chaosRestartDelay = 2500 * time.Millisecond, 500 * time.Millisecond
	chaosBatch, chaosProduceInterval     = 20, 10 * time.Millisecond
)

// chaosFaults are for both protocols.
var chaosFaults = []string{
	"disconnect after produce times=all chance=5%",
	"disconnect after offset_commit times=all chance=5%",
	"drop after offset_commit nth=10",
	"disconnect before fetch times=all chance=2%",
	"disconnect after fetch times=all chance=2%",
	"drop after fetch nth=20 times=3",
}

var chaosClassicFaults = []string{
	"disconnect after join_group nth=2",
	"disconnect after join_group nth=5 times=all chance=20%",
	"drop after heartbeat nth=3",
	"disconnect after heartbeat nth=4 times=all chance=20%",
}

var chaosConsumerFaults = []string{
	"drop after consumer_group_heartbeat nth=7",
	"disconnect after consumer_group_heartbeat nth=8 times=all chance=20%",
}

// A chaosGroupTest is a broker and a consumer group whose members are killed and restarted.
type chaosGroupTest struct {
	*kafkatest.Broker
	t                *testing.T
	random           *rand.Rand
	adminClient      *kgo.Client
	admin            *kadm.Client // uses adminClient
	consumerProtocol bool         // KIP-848, not the classic protocol

	events      bytes.Buffer
	eventWriter *os.File      // standard output of all members
	eventsDone  chan struct{} // closed when all members have ended
	members     [chaosMembers]*chaosProcess
	starts      int
}

type chaosProcess struct {
	chaosMember
	cmd   *exec.Cmd
	ended chan struct{}
}

func newChaosGroupTest(t *testing.T, seed uint64, consumerProtocol bool, faults ...string) *chaosGroupTest {
	t.Helper()
	options := []kafkatest.Option{kafkatest.Seed(seed), kafkatest.Topic(chaosTopic, chaosPartitions)}
	for _, f := range faults {
		options = append(options, kafkatest.Fault(f))
	}
	broker, err := kafkatest.Run(options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	c := &chaosGroupTest{Broker: broker, t: t, random: rand.New(rand.NewPCG(seed, 0)), consumerProtocol: consumerProtocol, eventsDone: make(chan struct{})}
	c.adminClient = c.client(kgo.RequestTimeoutOverhead(chaosRequestTimeout))
	c.admin = kadm.NewClient(c.adminClient)
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	c.eventWriter = write
	go func() {
		defer close(c.eventsDone)
		defer read.Close()
		io.Copy(&c.events, read) // the check finds missing events
	}()
	t.Cleanup(c.close)
	return c
}

func (c *chaosGroupTest) client(options ...kgo.Opt) *kgo.Client {
	c.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Addr()))...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	return client
}

// close kills all members.
func (c *chaosGroupTest) close() {
	for _, p := range c.members {
		if p != nil {
			p.cmd.Process.Kill() // it may have ended
			<-p.ended
		}
	}
	c.eventWriter.Close()
	<-c.eventsDone
}

// start starts a member. In the classic protocol every second one is a static member. (In the
// consumer protocol a killed static member could not be replaced until its session ends.)
func (c *chaosGroupTest) start(member int, skips bool) {
	c.t.Helper()
	c.starts++
	m := chaosMember{Addr: c.Addr(), Name: fmt.Sprintf("member-%d-start-%d", member, c.starts), Consumer: c.consumerProtocol, Skips: skips}
	if member%2 == 0 && !m.Consumer {
		m.Instance = fmt.Sprintf("member-%d", member)
	}
	spec, err := json.Marshal(m)
	if err != nil {
		c.t.Fatal(err)
	}
	p := &chaosProcess{chaosMember: m, cmd: exec.Command(os.Args[0]), ended: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), chaosEnv+"="+string(spec))
	p.cmd.Stdout, p.cmd.Stderr = c.eventWriter, os.Stderr
	if err := p.cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.members[member] = p
	go func() {
		defer close(p.ended)
		p.cmd.Wait() // stop checks the exit code
	}()
}

// kill kills a member. With this probability it also removes the member from the group.
func (c *chaosGroupTest) kill(member int, removal float64) {
	c.t.Helper()
	p := c.members[member]
	if err := p.cmd.Process.Kill(); err != nil {
		c.t.Fatalf("%s ended before it was killed: %v", p.Name, err)
	}
	<-p.ended
	if c.random.Float64() < removal && p.Instance == "" {
		c.remove(p.chaosMember)
	}
}

// stop ends all members with SIGTERM, and waits for their last events.
func (c *chaosGroupTest) stop() {
	c.t.Helper()
	for _, p := range c.members {
		if p != nil {
			p.cmd.Process.Signal(syscall.SIGTERM) // the exit code is checked below
		}
	}
	for _, p := range c.members {
		if p == nil {
			continue
		}
		select {
		case <-p.ended:
		case <-commandtest.Context(c.t).Done():
			c.t.Fatalf("%s is still running", p.Name)
		}
		if code := p.cmd.ProcessState.ExitCode(); code != 0 {
			c.t.Errorf("%s: exit code %d", p.Name, code)
		}
	}
	c.eventWriter.Close()
	<-c.eventsDone
}

// remove removes a killed member from the group, so that the others need not wait until its
// session ends.
func (c *chaosGroupTest) remove(m chaosMember) {
	ctx := commandtest.Context(c.t)
	if !c.consumerProtocol {
		c.removeClassic(ctx, m.Name)
		return
	}
	groups, err := c.admin.DescribeConsumerGroups(ctx, chaosGroupID)
	if err != nil {
		return // then the session times out
	}
	for _, member := range groups[chaosGroupID].Members {
		if member.ClientID != m.Name {
			continue
		}
		leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		leave.Group, leave.MemberID, leave.MemberEpoch = chaosGroupID, member.MemberID, -1
		leave.RequestWith(ctx, c.adminClient) // then the session times out
	}
}

func (c *chaosGroupTest) removeClassic(ctx context.Context, name string) {
	groups, err := c.admin.DescribeGroups(ctx, chaosGroupID)
	if err != nil {
		return // then the session times out
	}
	for _, member := range groups[chaosGroupID].Members {
		if member.ClientID != name {
			continue
		}
		leave := kmsg.NewPtrLeaveGroupRequest()
		leave.Group = chaosGroupID
		leave.Members = []kmsg.LeaveGroupRequestMember{{MemberID: member.MemberID}}
		leave.RequestWith(ctx, c.adminClient) // then the session times out
	}
}

// killRandomMembers kills and restarts members for a while.
func (c *chaosGroupTest) killRandomMembers(duration time.Duration, removal float64) (kills int) {
	c.t.Helper()
	for over := time.Now().Add(duration); time.Now().Before(over); kills++ {
		<-time.After(time.Duration(c.random.Int64N(int64(chaosKillInterval))))
		member := c.random.IntN(chaosMembers)
		c.kill(member, removal)
		<-time.After(time.Duration(c.random.Int64N(int64(chaosRestartDelay))))
		c.start(member, false)
	}
	return kills
}

// produce writes numbered records to the partitions in turn. stop ends that, and returns how
// many there are.
func (c *chaosGroupTest) produce() (stop func() (records int64)) {
	client := c.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(time.Millisecond))
	ctx, cancel := context.WithCancel(commandtest.Context(c.t))
	ended := make(chan int64)
	go func() {
		var number int64
		for ctx.Err() == nil {
			for range chaosBatch * chaosPartitions {
				client.Produce(context.Background(), &kgo.Record{Topic: chaosTopic, Partition: int32(number % chaosPartitions),
					Value: strconv.AppendInt(nil, number, 10)}, nil)
				number++
			}
			select {
			case <-time.After(chaosProduceInterval * chaosPartitions):
			case <-ctx.Done():
			}
		}
		ended <- number
	}()
	return func() int64 {
		c.t.Helper()
		cancel()
		number := <-ended
		if err := client.Flush(commandtest.Context(c.t)); err != nil {
			c.t.Fatal(err)
		}
		return number
	}
}

// waitUntilCommitted waits until the group has committed all records.
func (c *chaosGroupTest) waitUntilCommitted(ends []int64) {
	c.t.Helper()
	ctx := commandtest.Context(c.t)
	var last error
	for {
		if last = c.checkCommitted(ctx, ends); last == nil {
			return
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			c.t.Fatalf("timed out: %v", last)
		}
	}
}

// checkCommitted returns an error unless the group has committed all records.
func (c *chaosGroupTest) checkCommitted(ctx context.Context, ends []int64) error {
	committed, err := c.admin.FetchOffsets(ctx, chaosGroupID)
	if err != nil {
		return err
	}
	for p, end := range ends {
		if at, _ := committed.Lookup(chaosTopic, int32(p)); at.At != end {
			return fmt.Errorf("offset %d of partition %d is committed, want %d", at.At, p, end)
		}
	}
	return nil
}

// expectedEndOffsets returns the end offset of each partition after this many records. Record n
// is written to partition n % chaosPartitions.
func expectedEndOffsets(records int64) (all []int64) {
	for p := range int64(chaosPartitions) {
		all = append(all, (records-p+chaosPartitions-1)/chaosPartitions)
	}
	return all
}

// problems checks the events of all members.
func (c *chaosGroupTest) problems(ends []int64) []string {
	c.t.Helper()
	var events []chaosEvent
	for d := json.NewDecoder(&c.events); d.More(); {
		var e chaosEvent
		if err := d.Decode(&e); err != nil {
			c.t.Fatal(err)
		}
		events = append(events, e)
	}
	c.t.Logf("%d events of %d members", len(events), c.starts)
	return checkChaosEvents(events, ends)
}

// checkFired fails the test if a rule without chance= never fired.
func (c *chaosGroupTest) checkFired() {
	c.t.Helper()
	for _, rule := range c.Faults() {
		c.t.Logf("%s: fired %d times", rule.Rule, rule.Fired)
	}
	for _, rule := range c.Unfired() {
		if !strings.Contains(rule.Rule.String(), "chance=") {
			c.t.Error(rule.Report())
		}
	}
}

// TestGroupChaos kills and restarts the four members of a group while responses are lost. The
// group must read and commit every record.
//
// Killed members are removed from the group, because waiting for the end of their sessions
// would take most of the time. In a long run one in ten is not.
func TestGroupChaos(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	duration, removal := chaosDuration, 1.0
	if tier.Runs(tier.Full) {
		duration, removal = chaosLongDuration, 0.9
	}
	for _, c := range []struct {
		name             string
		consumerProtocol bool
		faults           []string
	}{
		{"classic protocol", false, chaosClassicFaults},
		{"consumer protocol", true, chaosConsumerFaults},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			seed := tier.Seed(t)
			group := newChaosGroupTest(t, seed, c.consumerProtocol, slices.Concat(chaosFaults, c.faults)...)
			for m := range chaosMembers {
				group.start(m, false)
			}
			stop := group.produce()
			kills := group.killRandomMembers(duration, removal)
			records := stop()
			t.Logf("%d records, %d kills", records, kills)

			group.waitUntilCommitted(expectedEndOffsets(records))
			group.stop()
			for _, problem := range group.problems(expectedEndOffsets(records)) {
				t.Error(problem)
			}
			if err := group.checkCommitted(commandtest.Context(t), expectedEndOffsets(records)); err != nil {
				t.Errorf("after all members left: %v", err)
			}
			// A member that is killed leaves records to be read again, so only the findings count.
			v, err := group.Verdict(t.Context(), kafkatest.Query{Topics: []string{chaosTopic}, Wait: kafkatest.DefaultVerdictWait, Final: true, Expect: "at-least-once"})
			if err != nil || v.State != kafkatest.ExactlyOnce || !v.Stored() {
				t.Errorf("error %v, verdict:\n%s", err, v)
			}
			group.checkFired()
		})
	}
}

// TestGroupChaosFindsSkippedRecords tests the test with a member that skips records.
func TestGroupChaosFindsSkippedRecords(t *testing.T) {
	t.Parallel()
	group := newChaosGroupTest(t, 1, false)
	stop := group.produce()
	group.start(0, true)
	<-time.After(time.Second)
	records := stop()
	group.waitUntilCommitted(expectedEndOffsets(records))
	group.stop()
	if len(group.problems(expectedEndOffsets(records))) == 0 {
		t.Error("the skipped records were not found")
	}
}
