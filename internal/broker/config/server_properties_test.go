package config

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/google/go-cmp/cmp"
)

func TestParseServerProperties(t *testing.T) {
	type list = []string
	for name, c := range map[string]struct {
		settings list
		want     ServerProperties
	}{
		"the last one counts": {list{"num.partitions=2", "num.partitions = 3"}, ServerProperties{Effective: list{"num.partitions=3"}}},
		"only a real cluster needs them": {list{
			"transaction.state.log.replication.factor=1", "share.coordinator.state.topic.min.isr=1", "offsets.topic.num.partitions=1", "log.dir=target/kafka",
			"group.initial.rebalance.delay.ms=0", "num.io.threads=1", "delete.topic.enable=true", "controlled.shutdown.enable=true", "replica.fetch.max.bytes=9",
		}, ServerProperties{}},
		"clients notice them": {
			list{"socket.request.max.bytes=1000", "broker.rack=r1", "default.replication.factor=1"},
			ServerProperties{Effective: list{"broker.rack=r1", "default.replication.factor=1", "socket.request.max.bytes=1000"}},
		},
		"values without a difference": {list{
			"group.streams.initial.rebalance.delay.ms=0", "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
			"kafka.metrics.reporters=", "group.coordinator.new.enable=TRUE",
		}, ServerProperties{}},
		"a longer delay":    {list{"group.initial.rebalance.delay.ms=3000"}, ServerProperties{InitialDelay: 3 * time.Second}},
		"a client's config": {list{"auto.offset.reset=earliest"}, ServerProperties{Unknown: list{"auto.offset.reset"}}},
		"a port":            {list{"port=9092"}, ServerProperties{Listen: list{"127.0.0.1:9092"}}},
		"several ports":     {list{"port=9092,0,0"}, ServerProperties{Ports: []int{9092, 0, 0}}},
		"a listener wins":   {list{"listeners=PLAINTEXT://localhost:9092", "port=9093"}, ServerProperties{Listen: list{"localhost:9092"}}},
		"named listeners": {list{
			"listeners=host://localhost:9092, DOCKER://:29092,RAFT://localhost:9093", "controller.listener.names=RAFT",
			"listener.security.protocol.map=HOST:PLAINTEXT,DOCKER:PLAINTEXT,RAFT:SSL", "advertised.listeners=DOCKER://broker:29092,HOST://localhost:0",
		}, ServerProperties{Listen: list{"localhost:9092", ":29092=broker:29092"}}},
		"those of the embedded cluster": {list{"listeners=EXTERNAL://localhost:0,CONTROLLER://localhost:0"}, ServerProperties{Listen: list{"localhost:0"}}},
	} {
		t.Run(name, func(t *testing.T) {
			c.want.InitialDelay = max(c.want.InitialDelay, minInitialDelay)
			got, err := ParseServerProperties(c.settings)
			if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
				t.Errorf("error %v, and (-want +got):\n%s", err, diff)
			}
		})
	}
}

// TestIgnoredProperties saves the names that are ignored with any value. A name belongs there only if no client can miss its effect.
func TestIgnoredProperties(t *testing.T) {
	var ignored []string
	for name := range strings.FieldsSeq(kafkaNames) {
		if effectiveDefinition(name) == nil && ofRealCluster().MatchString(name+"=other") {
			ignored = append(ignored, name)
		}
	}
	savedtext.Check(t, "", strings.Join(ignored, "\n"))
}

func TestUnservedProperties(t *testing.T) {
	for setting, want := range map[string]string{
		"delete.topic.enable=false":                  "cannot serve delete.topic.enable:",
		"offsets.retention.minutes=1":                "cannot serve offsets.retention.minutes:",
		"replica.selector.class=a.Selector":          "cannot serve replica.selector.class:",
		"kafka.metrics.reporters=a.Reporter":         "cannot serve kafka.metrics.reporters:",
		"group.coordinator.new.enable=false":         "cannot serve group.coordinator.new.enable:",
		"group.streams.initial.rebalance.delay.ms=1": "cannot serve group.streams.initial.rebalance.delay.ms:",
		"group.max.size=1":                           "cannot serve group.max.size:",
		"log.cleaner.min.cleanable.ratio=0.01":       "cannot serve log.cleaner.min.cleanable.ratio:",
		"ssl.keystore.password=hunter2":              "cannot serve ssl.keystore.password:",
		"listeners=SASL_SSL://localhost:9092":        `cannot serve listeners with the protocol "SASL_SSL"`,
		"listeners=localhost:9092":                   `invalid listeners "localhost:9092"`,
		"advertised.listeners=PLAINTEXT://a.b:9092":  "cannot serve advertised.listeners without",
		"port=90920":     `invalid port "90920"`,
		"num.partitions": "want NAME=VALUE",
	} {
		_, err := ParseServerProperties([]string{setting})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}
