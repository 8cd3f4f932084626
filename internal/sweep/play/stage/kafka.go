package stage

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka is the broker of a run, as a Dependency.
type Kafka struct {
	Broker Broker
	Server *server.Server // the parts of Broker that are not public API
	Trace  *trace.Trace

	status  *Status
	run     string
	numbers map[int32]int // of the instances, by port
	removed int           // firings of rules that are gone
	chosen  *sync.Map     // see HasChosenPartitions
}

func newKafka(s *Status, b Broker, run string) *Kafka {
	parts := server.Of(b)
	return &Kafka{Broker: b, Server: parts, Trace: parts.Tracer.(*trace.Trace), status: s, run: run, numbers: map[int32]int{}}
}

// DeclaredTopics returns the topics of the broker's options.
func (k *Kafka) DeclaredTopics() (names []string) {
	for _, t := range k.Server.Config.Topics {
		names = append(names, t.Name)
	}
	return names
}

// HasChosenPartitions reports whether a topic of this run has the number of Launch.Partitions, because the user has given it none.
func (k *Kafka) HasChosenPartitions(topic string) bool {
	_, is := k.chosen.Load(topic)
	return is
}

// ChosenTopics returns those topics, sorted.
func (k *Kafka) ChosenTopics() (topics []string) {
	for topic := range k.chosen.Range {
		topics = append(topics, topic.(string))
	}
	slices.Sort(topics)
	return topics
}

// Registry returns the schemas, or nil, and reports whether the user wants them served.
func (k *Kafka) Registry() (_ *schema.Registry, isServed bool) {
	schemas, _ := k.Server.Schemas.(*schema.Registry)
	return schemas, k.Server.RegistryURL != ""
}

// CreateTopic succeeds if the topic exists.
func (k *Kafka) CreateTopic(name string, partitions int32, configs map[string]string) error {
	err := k.Server.Backend.CreateTopic(name, partitions, configs)
	if err != nil && slices.Contains(k.Server.Topics(), name) {
		return nil
	}
	return err
}

// Write bypasses the fault rules and the verdict.
func (k *Kafka) Write(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error) {
	return k.Server.Client.Write(client.Patient(ctx), topic, records)
}

// WithClient lends a client that bypasses the fault rules and the verdict.
func (k *Kafka) WithClient(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	return k.Server.Client.With(client.Patient(ctx), use, options...)
}

// tellApart lets the trace know the instance of a connection by its port.
func (k *Kafka) tellApart(instances []*Instance) {
	var names []string
	for _, in := range instances {
		names = append(names, in.Name)
	}
	for i, listener := range k.Server.Listeners() {
		for _, address := range listener {
			if i < len(instances) {
				k.numbers[portNumber(address)] = i + 1
			}
		}
	}
	k.Trace.SetInstances(k.numberOf, names...)
}

func (k *Kafka) numberOf(c *wire.Conn) int { return max(trace.ReaderInstance, k.numbers[c.Port]) }

// Name implements Dependency.
func (k *Kafka) Name() string { return "" }

func (k *Kafka) bootstrap(instance int) string {
	if instance > trace.ReaderInstance {
		return strings.Join(k.Server.Listeners()[instance-1], ",")
	}
	return k.Broker.Bootstrap()
}

// Env implements Dependency.
func (k *Kafka) Env(instance int) []string { return brokerEnv(k.Broker, k.bootstrap(instance), k.run) }

// Placeholders implements Dependency.
func (k *Kafka) Placeholders(instance int) map[string]string {
	first, _, _ := strings.Cut(k.bootstrap(instance), ",")
	return map[string]string{"brokers": k.bootstrap(instance), "brokers.port": first[strings.LastIndexByte(first, ':')+1:]}
}

// Arm adds a fault rule, unless the broker has started with it.
func (k *Kafka) Arm(at trial.Point, a trial.Action) (Trap, error) {
	t := &ruleTrap{kafka: k, rule: at.Rule(a), triggered: make(chan struct{})}
	if _, err := k.Broker.Fired(t.rule); err != nil {
		if err := k.Broker.Fault(t.rule); err != nil {
			return nil, err
		}
	}
	var ctx context.Context
	ctx, t.stop = context.WithCancel(k.status.Context())
	go func() {
		if k.Broker.WaitFired(ctx, t.rule, 1) == nil {
			close(t.triggered)
		}
	}()
	return t, nil
}

// Fired counts the user's rules, too.
func (k *Kafka) Fired() int {
	n, _ := k.Broker.Fired("") // only a name can be unknown
	return k.removed + n
}

// Close implements Dependency.
func (k *Kafka) Close() error { return k.Broker.Close() }

// A ruleTrap is a fault rule.
type ruleTrap struct {
	kafka     *Kafka
	rule      string
	triggered chan struct{}
	stop      context.CancelFunc // nil once the rule is removed
	fired     int
}

func (t *ruleTrap) Triggered() <-chan struct{} { return t.triggered }

func (t *ruleTrap) Fired() int {
	if t.stop != nil {
		n, _ := t.kafka.Broker.Fired(t.rule) // 0 if the program has removed the rule
		t.fired = max(t.fired, n)
	}
	return t.fired
}

func (t *ruleTrap) Release() {
	if t.stop == nil {
		return
	}
	t.kafka.removed += t.Fired()
	t.stop()
	t.stop = nil
	t.kafka.Broker.RemoveFault(t.rule) // the program may have removed it
}

func (t *ruleTrap) Drop() { t.Release() }

// Rebalance lets all groups of the program rebalance, and returns their names.
func (k *Kafka) Rebalance() (groups []string) {
	for group := range k.Trace.State().Groups {
		if k.Broker.Rebalance(group) == nil {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)
	return groups
}

// MoveLeader gives a partition a new leader. A single broker takes over from itself, in a new epoch.
func (k *Kafka) MoveLeader(p trace.Partition) {
	k.Server.Faults.Cluster.MoveLeaderOf(wire.TopicPartition(p))
}

// GroupState returns the state of a group as Kafka names it, such as Stable, or "" if there is none.
func (k *Kafka) GroupState(name string) string {
	groups, err := k.Broker.Groups(k.status.Context())
	k.status.Fail(err)
	for _, g := range groups {
		if g.Name == name {
			return g.State
		}
	}
	return ""
}

// RemoveMembers frees partitions at once, which Kafka would do after the session timeout.
func (k *Kafka) RemoveMembers(members []trace.Member) {
	for _, m := range members {
		k.Broker.RemoveMembers(k.status.Context(), m.Group, m.ID) // it may have left
	}
}

// EndShareSessions releases the records that members of share groups have acquired, which Kafka would do when their locks expire.
// Leaving the group does not release them.
func (k *Kafka) EndShareSessions(members []trace.Member) {
	k.status.Fail(k.WithClient(k.status.Context(), func(ctx context.Context, client *kgo.Client) error {
		cluster, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, b := range cluster.Brokers {
			for _, m := range members {
				end := &kmsg.ShareAcknowledgeRequest{GroupID: &m.Group, MemberID: &m.ID, ShareSessionEpoch: -1}
				if _, err := end.RequestWith(ctx, client.Broker(int(b.NodeID))); err != nil { // a broker without the session responds with an error code
					return err
				}
			}
		}
		return nil
	}))
}

// EmptyGroups removes all members that are not static from the groups of the program, also those that have not finished joining.
func (k *Kafka) EmptyGroups() {
	for group := range k.Trace.State().Groups {
		k.Broker.RemoveMembers(k.status.Context(), group) // otherwise their sessions end
	}
}

// DeleteGroup deletes a group with its offsets, unless it has members.
func (k *Kafka) DeleteGroup(group string) {
	k.changeGroup(group, func(ctx context.Context, client *kgo.Client) error {
		_, err := kadm.NewClient(client).DeleteGroups(ctx, group)
		return err
	})
}

func (k *Kafka) changeGroup(group string, change func(context.Context, *kgo.Client) error) {
	err := k.Server.Backend.CheckChange(k.status.Context(), protect.Resource{Kind: protect.Group, Name: group})
	if err == nil {
		err = k.WithClient(k.status.Context(), change)
	}
	k.status.Fail(err)
}

// Rewind sets each group that has committed some records back to the first of them. The groups must have no members.
func (k *Kafka) Rewind(records []trace.Location) {
	state, byGroup := k.Trace.State(), map[string]kadm.Offsets{}
	for _, at := range slices.Backward(records) {
		for group := range state.Inputs[at.Partition].Groups {
			offsets, p := byGroup[group], at.Partition
			offsets.Delete(p.Topic, p.Partition)
			offsets.AddOffset(p.Topic, p.Partition, at.Offset, -1)
			byGroup[group] = offsets
		}
	}
	for group, offsets := range byGroup {
		k.changeGroup(group, func(ctx context.Context, client *kgo.Client) error {
			return kadm.NewClient(client).CommitAllOffsets(ctx, group, offsets)
		})
	}
}

// AbortAbandoned aborts the transactions that dead processes have left open, and returns their ids.
func (k *Kafka) AbortAbandoned() (aborted []string) {
	state := k.Trace.State()
	for _, id := range state.Abandoned() {
		if k.Broker.AbortTransaction(k.status.Context(), id) == nil { // otherwise it has timed out
			aborted = append(aborted, id)
		}
		k.Trace.EndTransaction(id)
	}
	return aborted
}

// ExpireHeldTransaction lets the transaction time out whose commit a fault rule holds, and returns its id. ok is false if it is not open.
func (k *Kafka) ExpireHeldTransaction() (id string, ok bool) {
	id = k.Trace.OldestTxnCommit()
	if !k.Server.Backend.ExpireTransaction(id) {
		return "", false
	}
	k.Trace.EndTransaction(id)
	return id, true
}
