package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// chaosEnv is an environment variable with the JSON of a chaosMember. A test binary that finds
// it runs that member instead of tests.
const chaosEnv = "FENCEPOST_CHAOS_MEMBER"

const (
	// chaosSession is the shortest session timeout that Apache Kafka allows for classic groups.
	chaosSession = 6 * time.Second
	// chaosRequestTimeout is kgo's RequestTimeoutOverhead.
	chaosRequestTimeout = time.Second
	chaosPollTime       = 200 * time.Millisecond
	chaosPollRecords    = 100 // at most
	// chaosPollsPerCommit is more than one, so that most killed members have read records that
	// they have not committed.
	chaosPollsPerCommit = 3
)

// A chaosMember is a consumer in a process of its own, which can be killed. It prints
// its events to standard output.
type chaosMember struct {
	Addr     string
	Name     string // also its client id
	Consumer bool   // uses the consumer protocol (KIP-848), not the classic one
	Instance string // static membership id, or ""
	Skips    bool   // commits some records without reporting that it read them
}

// chaosMain runs the member described by spec, and returns the exit code.
func chaosMain(spec string) int {
	var m chaosMember
	if err := json.Unmarshal([]byte(spec), &m); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", chaosEnv, err)
		return 2
	}
	if err := m.run(); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", m.Name, err)
		return 1
	}
	return 0
}

func (m chaosMember) run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	client, err := kgo.NewClient(m.options()...)
	if err != nil {
		return err
	}
	defer client.CloseAllowingRebalance()
	for turn := 1; ctx.Err() == nil; turn++ {
		if err := m.read(ctx, client); err != nil {
			return err
		}
		if turn%chaosPollsPerCommit == 0 {
			m.commit(ctx, client)
		}
		client.AllowRebalance()
	}
	return nil
}

func (m chaosMember) options() []kgo.Opt {
	options := []kgo.Opt{
		kgo.SeedBrokers(m.Addr), kgo.ClientID(m.Name), kgo.ConsumerGroup(chaosGroupID), kgo.ConsumeTopics(chaosTopic),
		kgo.SessionTimeout(chaosSession), kgo.RebalanceTimeout(chaosSession), kgo.HeartbeatInterval(chaosSession / 12),
		kgo.RequestTimeoutOverhead(chaosRequestTimeout), kgo.FetchMaxWait(chaosPollTime), kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			for _, p := range partitions[chaosTopic] {
				m.report(chaosEvent{Action: eventAssigned, Partition: p})
			}
		}),
	}
	if m.Instance != "" {
		options = append(options, kgo.InstanceID(m.Instance))
	}
	if m.Consumer {
		return append(options, kgo.Balancers(kgo.StickyBalancer()), kgo.ServerSideBalancer())
	}
	return append(options, kgo.Balancers(kgo.CooperativeStickyBalancer()))
}

// report writes an event.
func (m chaosMember) report(e chaosEvent) {
	e.Member = m.Name
	json.NewEncoder(os.Stdout).Encode(e) // the check finds missing events
}

// read polls once.
func (m chaosMember) read(ctx context.Context, client *kgo.Client) error {
	polling, cancel := context.WithTimeout(ctx, chaosPollTime)
	defer cancel()
	records := client.PollRecords(polling, chaosPollRecords).Records()
	for i, r := range records {
		if m.Skips && i == len(records)/2 {
			continue
		}
		number, err := strconv.ParseInt(string(r.Value), 10, 64)
		if err != nil {
			return fmt.Errorf("offset %d of partition %d has %q, want a number", r.Offset, r.Partition, r.Value)
		}
		m.report(chaosEvent{Action: eventRead, Partition: r.Partition, Offset: r.Offset, Number: number})
	}
	return nil
}

// commit commits all records that were read. After an error the next commit tries again.
func (m chaosMember) commit(ctx context.Context, client *kgo.Client) {
	for p, at := range client.UncommittedOffsets()[chaosTopic] {
		m.report(chaosEvent{Action: eventCommitted, Partition: p, Offset: at.Offset})
	}
	committing, cancel := context.WithTimeout(ctx, chaosSession)
	defer cancel()
	client.CommitUncommittedOffsets(committing) // the next commit tries again
}
