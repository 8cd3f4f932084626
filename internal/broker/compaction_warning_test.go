package broker

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestCompactionWarning(t *testing.T) {
	const both = "cleanup.policy=compact,segment.ms=1,min.cleanable.dirty.ratio=0"
	start := func(t *testing.T) (*testBroker, *observer.ObservedLogs) {
		core, logs := observer.New(zap.WarnLevel)
		return startBroker(t, Options{Log: zap.New(core)}), logs
	}
	create := func(b *testBroker, name, configs string) {
		topic, err := ParseTopic(name + ":1:" + configs)
		if err != nil {
			b.t.Fatal(err)
		}
		b.mustCreateTopic(name, 1, topic.Configs)
	}
	wantWarning := func(t *testing.T, logs *observer.ObservedLogs, names string) {
		t.Helper()
		var lines []string
		for _, entry := range logs.All() {
			lines = append(lines, entry.Message)
		}
		wanted := ""
		if names != "" {
			wanted = "topic configs without an effect in Fencepost: " + names + "; to compact a, set max.compaction.lag.ms or use fencepost compact a"
		}
		want(t, "log", strings.Join(lines, "\n"), wanted)
	}
	for name, c := range map[string]struct{ configs, names string }{
		"both configs":                        {both, "segment.ms, min.cleanable.dirty.ratio"},
		"one config":                          {"cleanup.policy=compact,delete,segment.ms=100", "segment.ms"},
		"neither config":                      {"cleanup.policy=compact", ""},
		"a topic without compaction":          {"segment.ms=1,min.cleanable.dirty.ratio=0", ""},
		"a topic that is compacted by itself": {both + ",max.compaction.lag.ms=100", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b, logs := start(t)
			create(b, "a", c.configs)
			create(b, "b", c.configs)
			wantWarning(t, logs, c.names)
		})
	}
	t.Run("a config that is set later", func(t *testing.T) {
		b, logs := start(t)
		create(b, "a", "cleanup.policy=compact")
		b.connect().do(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a", Configs: []configOperation{{Name: "segment.ms", Value: new("1")}},
		}}})
		wantWarning(t, logs, "segment.ms")
	})
	t.Run("compaction is disabled", func(t *testing.T) {
		b, logs := start(t)
		b.DisableCompaction(errors.New("a sweep"))
		create(b, "a", both)
		wantWarning(t, logs, "")
	})
}
