package broker

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAlterConfigs(t *testing.T) {
	n, c := startWithTopics(t)
	n.mustCreateTopic("t", 1, map[string]string{"retention.ms": "5"})
	topic := config.Topic("t")
	values := func() map[string]string { return n.configs.Values(topic) }
	want(t, "alter", c.alterConfigs(topic, "segment.ms=60000"), "NONE null")
	want(t, "configs", values(), map[string]string{"segment.ms": "60000"})
	want(t, "alter incrementally", c.incrementalAlterConfigs(topic, "set", "flush.ms=7"), "NONE null")
	want(t, "configs", values(), map[string]string{"segment.ms": "60000", "flush.ms": "7"})
	want(t, "one of two is invalid", c.incrementalAlterConfigs(topic, "set", "segment.ms=1", "flush.ms=x"),
		"INVALID_CONFIG Invalid value x for configuration flush.ms: Not a number of type LONG")
	for _, r := range []struct {
		config.Resource
		change string
	}{{topic, "flush.ms=1"}, {thisBroker, "message.max.bytes=1"}, {groupResource("g"), "consumer.session.timeout.ms=50000"}} {
		validate := alterConfigsRequest(2, r.Resource, r.change)
		validate.ValidateOnly = true
		want(t, "validate only", alterResults(c.do(validate)), []string{r.Name + " NONE null"})
	}
	want(t, "configs", values(), map[string]string{"segment.ms": "60000", "flush.ms": "7"})
	want(t, "configs of the broker", len(n.configs.Values(thisBroker)), 0)
	want(t, "reset", c.alterConfigs(topic), "NONE null")
	want(t, "configs", len(values()), 0)
}

func TestAlterConfigsErrors(t *testing.T) {
	n, c := startWithTopics(t, "there")
	there := config.Topic("there")
	for _, tt := range []struct {
		resource config.Resource
		configs  []string
		want     string
	}{
		{config.Topic("no"), nil, "UNKNOWN_TOPIC_OR_PARTITION The topic 'no' does not exist."},
		{config.Topic(""), []string{"flush.ms=1"}, "INVALID_REQUEST Default topic resources are not allowed."},
		{config.Topic(".."), []string{"flush.ms=1"}, "INVALID_TOPIC_EXCEPTION Topic name is invalid: '..' is not allowed"},
		{there, []string{"no.such.key=1"}, "INVALID_CONFIG Unknown topic config name: no.such.key"},
		{there, []string{"retention.ms", "flush.ms"}, "INVALID_REQUEST Null value not supported for : retention.ms, flush.ms"},
		{there, []string{"retention.ms", "retention.ms=1"}, "INVALID_REQUEST Error due to duplicate config keys"},
		{config.Resource{Type: 99, Name: "x"}, []string{"a=b"}, "INVALID_REQUEST Unknown resource type 99"},
		{config.Resource{Type: kmsg.ConfigResourceTypeBroker, Name: "7"}, nil, "INVALID_REQUEST Unexpected broker id, expected 1, but received 7"},
		{config.Resource{Type: kmsg.ConfigResourceTypeBroker, Name: "abc"}, nil, "INVALID_REQUEST Node id must be an integer, but it is: abc"},
		{thisBroker, []string{"num.partitions=3"}, "INVALID_REQUEST Cannot update these configs dynamically: [num.partitions]"},
		{groupResource(""), []string{"x=1"}, "INVALID_REQUEST Default group resources are not allowed."},
		{groupResource("g"), []string{"x=1"}, "INVALID_CONFIG Unknown group config name: x"},
	} {
		want(t, "AlterConfigs", c.alterConfigs(tt.resource, tt.configs...), tt.want)
		want(t, "IncrementalAlterConfigs", c.incrementalAlterConfigs(tt.resource, "set", tt.configs...), tt.want)
	}
	want(t, "unknown operation", c.incrementalAlterConfigs(there, "unknown", "flush.ms=1"), "UNKNOWN_SERVER_ERROR Unknown operations type 9")

	n.isEdited = true
	if err := n.configs.Set(config.Topic("large"), map[string]string{"x": strings.Repeat("x", config.MaxBytes-1)}); err != nil {
		t.Fatal(err)
	}
	want(t, "full", c.alterConfigs(there, "flush.ms=1"), fmt.Sprintf("POLICY_VIOLATION this broker holds at most %d bytes of configs", config.MaxBytes))
	want(t, "full", c.createTopics(newTopic("new", 1, "flush.ms=1")), []string{"new POLICY_VIOLATION"})
}

// A change takes effect at once. Topics that do not set a config get the value of the broker,
// or of the cluster.
func TestAlterConfigsEffect(t *testing.T) {
	n, c := startWithTopics(t, "t")
	n.mustCreateTopic("other", 1, map[string]string{"max.message.bytes": "1048588"})
	batch := nonidempotentBatch(1, withValueSize(500))
	size := len(batch)
	for _, step := range []struct {
		resource          config.Resource
		operation, config string
		want              string // of a Produce to t
	}{
		{config.Cluster, "set", fmt.Sprint("message.max.bytes=", size-1), "MESSAGE_TOO_LARGE"},
		{thisBroker, "set", fmt.Sprint("message.max.bytes=", size), "NONE"},
		{config.Topic("t"), "set", fmt.Sprint("max.message.bytes=", size-1), "MESSAGE_TOO_LARGE"},
		{config.Topic("t"), "delete", "max.message.bytes", "NONE"},
		{thisBroker, "delete", "message.max.bytes", "MESSAGE_TOO_LARGE"},
		{config.Cluster, "delete", "message.max.bytes", "NONE"},
	} {
		want(t, "alter", c.incrementalAlterConfigs(step.resource, step.operation, step.config), "NONE null")
		wantCode(t, c.produce("t", 0, batch).ErrorCode, step.want)
		wantCode(t, c.produce("other", 0, batch).ErrorCode, "NONE")
	}
}

func TestAlterConfigsConcurrently(t *testing.T) {
	n, c := startWithTopics(t, "t")
	var wg sync.WaitGroup
	for i := range 8 {
		other := n.connect()
		wg.Go(func() {
			for range 20 {
				for _, req := range []kmsg.Request{
					incrementalAlterConfigsRequest(1, config.Topic("t"), "set", fmt.Sprint("flush.ms=", i)),
					incrementalAlterConfigsRequest(1, thisBroker, "set", fmt.Sprint("message.max.bytes=", 2_000+i)),
					describeConfigsRequest(4, config.Topic("t")), describeConfigsRequest(4, thisBroker), alterConfigsRequest(2, config.Topic("t")),
				} {
					if _, err := other.roundTrip(req); err != nil {
						t.Error(err)
						return
					}
				}
			}
		})
	}
	wg.Wait()
	want(t, "alter", c.alterConfigs(config.Topic("t")), "NONE null")
}
