package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// adminClient connects kadm to a broker.
func adminClient(t *testing.T, b *kafkatest.Broker) (context.Context, *kadm.Client) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandtest.Timeout)
	t.Cleanup(cancel)
	cl, err := kgo.NewClient(append(commandtest.FastRetries(), kgo.SeedBrokers(b.Addr()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return ctx, kadm.NewClient(cl)
}

// topicConfig returns the value of a topic's config.
func topicConfig(ctx context.Context, t *testing.T, adm *kadm.Client, topic, config string) string {
	t.Helper()
	all, err := adm.DescribeTopicConfigs(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	r, err := all.On(topic, nil)
	if err = errors.Join(err, r.Err); err != nil {
		t.Fatal(err)
	}
	for _, c := range r.Configs {
		if c.Key == config {
			return c.MaybeValue()
		}
	}
	t.Fatalf("%s has no config %s", topic, config)
	return ""
}

func TestAdminTopic(t *testing.T) {
	t.Parallel()
	b := kafkatest.RunT(t)
	ctx, adm := adminClient(t, b)
	retention := "5000"
	made, err := adm.CreateTopic(ctx, 2, 1, map[string]*string{"retention.ms": &retention}, "orders")
	if err != nil {
		t.Fatal(err)
	}
	if len(made.Configs) != 37 || made.NumPartitions != 2 {
		t.Errorf("CreateTopics returned %d configs and %d partitions, want 37 and 2", len(made.Configs), made.NumPartitions)
	}
	if grown, err := adm.UpdatePartitions(ctx, 5, "orders"); err != nil || grown.Error() != nil {
		t.Fatal(err, grown.Error())
	}
	size := "2000"
	altered, err := adm.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Op: kadm.SetConfig, Name: "max.message.bytes", Value: &size}, {Op: kadm.DeleteConfig, Name: "retention.ms"},
	}, "orders")
	if err != nil || altered[0].Err != nil {
		t.Fatal(err, altered)
	}
	for config, want := range map[string]string{"max.message.bytes": "2000", "retention.ms": "604800000"} {
		if got := topicConfig(ctx, t, adm, "orders", config); got != want {
			t.Errorf("%s is %s, want %s", config, got, want)
		}
	}

	cl, err := kgo.NewClient(append(commandtest.FastRetries(), kgo.SeedBrokers(b.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	small := &kgo.Record{Topic: "orders", Partition: 4, Value: make([]byte, 1000)}
	if err := cl.ProduceSync(ctx, small).FirstErr(); err != nil {
		t.Errorf("a record for a new partition: %v", err)
	}
	large := &kgo.Record{Topic: "orders", Partition: 4, Value: make([]byte, 3000)}
	if err := cl.ProduceSync(ctx, large).FirstErr(); !errors.Is(err, kerr.MessageTooLarge) {
		t.Errorf("a record above the new limit: %v", err)
	}
}

func TestAdminFaults(t *testing.T) {
	t.Parallel()
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1),
		kafkatest.Fault("error POLICY_VIOLATION before describe_configs"),
		kafkatest.Fault("error INVALID_CONFIG before incremental_alter_configs"),
		kafkatest.Fault("error INVALID_PARTITIONS before create_partitions topic=orders"))
	ctx, adm := adminClient(t, b)

	configs, err := adm.DescribeTopicConfigs(ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	if r, _ := configs.On("orders", nil); !errors.Is(r.Err, kerr.PolicyViolation) {
		t.Errorf("describing configs: %v", r.Err)
	}
	value := "1"
	altered, err := adm.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "flush.ms", Value: &value}}, "orders")
	if err != nil {
		t.Fatal(err)
	}
	if !errors.Is(altered[0].Err, kerr.InvalidConfig) {
		t.Errorf("altering configs: %v", altered[0].Err)
	}
	grown, err := adm.UpdatePartitions(ctx, 3, "orders", "audit")
	if err != nil {
		t.Fatal(err)
	}
	if err := grown["orders"].Err; !errors.Is(err, kerr.InvalidPartitions) {
		t.Errorf("adding partitions to the rule's topic: %v", err)
	}
	if err := grown["audit"].Err; err != nil {
		t.Errorf("adding partitions to the other topic: %v", err)
	}
	if got := topicConfig(ctx, t, adm, "orders", "flush.ms"); got == value {
		t.Error("the config was altered although the request failed")
	}
}

// startWithContent starts a broker with two topics, 30 records in one partition and 12 in
// another, a group that has committed 20 records, and a group with one member.
func startWithContent(t *testing.T) (context.Context, *kadm.Client, *kafkatest.Broker) {
	t.Helper()
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 3, "retention.ms=3600000"), kafkatest.Topic("audit", 1))
	ctx, adm := adminClient(t, b)
	writer := newClient(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for partition, records := range []int{30, 12} {
		for range records {
			r := &kgo.Record{Topic: "orders", Partition: int32(partition)}
			if err := writer.ProduceSync(ctx, r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 20, -1)
	if err := adm.CommitAllOffsets(ctx, "readers", offsets); err != nil {
		t.Fatal(err)
	}
	assigned := make(chan struct{})
	newClient(t, b, kgo.ClientID("reader"), kgo.InstanceID("r-1"), kgo.ConsumerGroup("live"), kgo.ConsumeTopics("orders"),
		kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { close(assigned) }))
	select {
	case <-assigned:
	case <-ctx.Done():
		t.Fatal("the member got no partitions")
	}
	return ctx, adm, b
}

func newClient(t *testing.T, b *kafkatest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

const kcatTopics = `Metadata for all topics (from broker 1: ADDRESS/1):
 1 brokers:
  broker 1 at ADDRESS (controller)
 2 topics:
  topic "audit" with 1 partitions:
    partition 0, leader 1, replicas: 1, isrs: 1
  topic "orders" with 3 partitions:
    partition 0, leader 1, replicas: 1, isrs: 1
    partition 1, leader 1, replicas: 1, isrs: 1
    partition 2, leader 1, replicas: 1, isrs: 1
`

const kcatUnknownTopic = `Metadata for none (from broker 1: ADDRESS/1):
 1 brokers:
  broker 1 at ADDRESS (controller)
 1 topics:
  topic "none" with 0 partitions: Broker: Unknown topic or partition
`

func TestKcatMetadata(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"all topics", nil, kcatTopics},
		{"unknown topic", []string{"-t", "none", "-X", "allow.auto.create.topics=false"}, kcatUnknownTopic},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			kcat := commandtest.Kcat(t)
			b := kafkatest.RunT(t, kafkatest.Topic("orders", 3), kafkatest.Topic("audit", 1), kafkatest.AutoCreate(false))
			p := commandtest.Start(t, nil, "", kcat, append([]string{"-L", "-b", b.Addr()}, c.args...)...)
			if code := p.Wait(t); code != 0 {
				t.Errorf("kcat -L: exit code %d", code)
			}
			if diff := cmp.Diff(c.want, strings.ReplaceAll(p.Stdout.String(), b.Addr(), "ADDRESS")); diff != "" {
				t.Errorf("output of kcat -L (-want +got):\n%s", diff)
			}
		})
	}
}

const kadmDescription = `broker 1, controller 1
topic audit
  partition 0 leader 1 epoch 0 replicas [1] in sync [1] ends at 0
topic orders
  partition 0 leader 1 epoch 0 replicas [1] in sync [1] ends at 30
  partition 1 leader 1 epoch 0 replicas [1] in sync [1] ends at 12
  partition 2 leader 1 epoch 0 replicas [1] in sync [1] ends at 0
group live classic Stable consumer range
  member reader r-1 /127.0.0.1 map[orders:[0 1 2]]
  orders 0 committed -1 lag 30
  orders 1 committed -1 lag 12
  orders 2 committed -1 lag 0
group readers classic Empty  
  orders 0 committed 20 lag 10
  orders 1 committed -1 lag 12
  orders 2 committed -1 lag 0
`

func TestAdminDescribe(t *testing.T) {
	t.Parallel()
	ctx, adm, _ := startWithContent(t)
	var out strings.Builder
	if err := describeTopics(ctx, adm, &out); err != nil {
		t.Fatal(err)
	}
	if err := describeGroups(ctx, adm, &out); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(kadmDescription, out.String()); diff != "" {
		t.Errorf("kadm (-want +got):\n%s", diff)
	}
}

func describeTopics(ctx context.Context, adm *kadm.Client, out *strings.Builder) error {
	metadata, err := adm.Metadata(ctx)
	if err != nil {
		return err
	}
	ends, err := adm.ListEndOffsets(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "broker %d, controller %d\n", metadata.Brokers[0].NodeID, metadata.Controller)
	for _, topic := range metadata.Topics.Sorted() {
		if topic.IsInternal {
			continue
		}
		fmt.Fprintf(out, "topic %s\n", topic.Topic)
		for _, p := range topic.Partitions.Sorted() {
			end, _ := ends.Lookup(topic.Topic, p.Partition)
			fmt.Fprintf(out, "  partition %d leader %d epoch %d replicas %v in sync %v ends at %d\n",
				p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, end.Offset)
		}
	}
	return nil
}

func describeGroups(ctx context.Context, adm *kadm.Client, out *strings.Builder) error {
	listed, err := adm.ListGroups(ctx)
	if err != nil {
		return err
	}
	lags, err := adm.Lag(ctx, listed.Groups()...)
	if err != nil {
		return err
	}
	for _, group := range lags.Sorted() {
		fmt.Fprintf(out, "group %s %s %s %s %s\n", group.Group, listed[group.Group].GroupType, group.State, group.ProtocolType, group.Protocol)
		for _, m := range group.Members {
			assigned := map[string][]int32{}
			if c, ok := m.Assigned.AsConsumer(); ok {
				for _, topic := range c.Topics {
					assigned[topic.Topic] = slices.Sorted(slices.Values(topic.Partitions))
				}
			}
			fmt.Fprintf(out, "  member %s %s %s %v\n", m.ClientID, *m.InstanceID, m.ClientHost, assigned)
		}
		for _, l := range group.Lag.Sorted() {
			fmt.Fprintf(out, "  %s %d committed %d lag %d\n", l.Topic, l.Partition, l.Commit.At, l.Lag)
		}
	}
	return nil
}
