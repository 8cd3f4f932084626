package config

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type values = map[string]string

var (
	thisBroker = Resource{kmsg.ConfigResourceTypeBroker, "1"}
	group      = Resource{kmsg.ConfigResourceTypeGroupConfig, "g"}
)

func set(t *testing.T, s *Store, r Resource, v values) {
	t.Helper()
	valid, err := s.Validate(r, v)
	if err == nil {
		err = s.Set(r, valid)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// describe returns one config as "value source", followed by its synonyms as "name=value source".
func describe(s *Store, r Resource, name string) string {
	for _, c := range s.Describe(r, s.Values(r)) {
		if c.Name == name {
			all := []string{"null"}
			if c.Value != nil {
				all[0] = *c.Value
			}
			all[0] += fmt.Sprint(" ", c.Source)
			for _, synonym := range c.ConfigSynonyms {
				all = append(all, fmt.Sprintf("%s=%s %s", synonym.Name, *synonym.Value, synonym.Source))
			}
			return strings.Join(all, ", ")
		}
	}
	return ""
}

func TestDescribe(t *testing.T) {
	s := NewStore(1, values{"num.partitions": "3"})
	set(t, s, Topic("t"), values{"max.message.bytes": "100", "retention.ms": "5"})
	set(t, s, thisBroker, values{"message.max.bytes": "200", "log.cleanup.policy": "compact"})
	set(t, s, Cluster, values{"message.max.bytes": "300", "min.insync.replicas": "1", "any.name": "x"})
	set(t, s, group, values{"consumer.session.timeout.ms": "50000"})
	for _, tt := range []struct {
		resource Resource
		name     string
		want     string
	}{
		{Topic("t"), "max.message.bytes", "100 DYNAMIC_TOPIC_CONFIG, max.message.bytes=100 DYNAMIC_TOPIC_CONFIG, " +
			"message.max.bytes=200 DYNAMIC_BROKER_CONFIG, message.max.bytes=300 DYNAMIC_DEFAULT_BROKER_CONFIG, message.max.bytes=1048588 DEFAULT_CONFIG"},
		{Topic("t"), "cleanup.policy", "compact DYNAMIC_BROKER_CONFIG, log.cleanup.policy=compact DYNAMIC_BROKER_CONFIG, log.cleanup.policy=delete DEFAULT_CONFIG"},
		{Topic("t"), "retention.ms", "5 DYNAMIC_TOPIC_CONFIG, retention.ms=5 DYNAMIC_TOPIC_CONFIG"},
		{Topic("t"), "flush.ms", "9223372036854775807 DEFAULT_CONFIG"},
		{Topic("t"), "remote.storage.enable", "false DEFAULT_CONFIG"},
		{Topic("other"), "max.message.bytes", "200 DYNAMIC_BROKER_CONFIG, message.max.bytes=200 DYNAMIC_BROKER_CONFIG, " +
			"message.max.bytes=300 DYNAMIC_DEFAULT_BROKER_CONFIG, message.max.bytes=1048588 DEFAULT_CONFIG"},
		{thisBroker, "num.partitions", "3 STATIC_BROKER_CONFIG, num.partitions=3 STATIC_BROKER_CONFIG, num.partitions=1 DEFAULT_CONFIG"},
		{thisBroker, "log.retention.ms", "null DEFAULT_CONFIG"},
		{thisBroker, "any.name", ""},
		{Cluster, "message.max.bytes", "300 DYNAMIC_DEFAULT_BROKER_CONFIG, message.max.bytes=300 DYNAMIC_DEFAULT_BROKER_CONFIG, message.max.bytes=1048588 DEFAULT_CONFIG"},
		{Cluster, "num.partitions", ""},
		{group, "consumer.session.timeout.ms", "50000 GROUP_CONFIG, consumer.session.timeout.ms=50000 GROUP_CONFIG, group.consumer.session.timeout.ms=45000 DEFAULT_CONFIG"},
	} {
		if got := describe(s, tt.resource, tt.name); got != tt.want {
			t.Errorf("%v %s:\ngot  %s\nwant %s", tt.resource, tt.name, got, tt.want)
		}
	}
}

func TestSetLimit(t *testing.T) {
	s := NewStore(1, nil)
	empty := s.bytes
	large := values{"leader.replication.throttled.replicas": strings.Repeat("x", MaxBytes/2)}
	set(t, s, Topic("a"), large)
	if err := s.Set(Topic("b"), large); err == nil {
		t.Error("there is no limit")
	}
	set(t, s, Topic("a"), large)
	set(t, s, Topic("a"), nil)
	if s.bytes != empty || len(s.values) != 1 {
		t.Errorf("%d bytes and %d resources are left", s.bytes, len(s.values))
	}
}

func TestEdit(t *testing.T) {
	const replicas = "leader.replication.throttled.replicas"
	s := NewStore(1, nil)
	for _, step := range []struct {
		op          kmsg.IncrementalAlterConfigOp
		name, value string
		want        string // the values, or the error
	}{
		{kmsg.IncrementalAlterConfigOpAppend, "cleanup.policy", "compact", "map[cleanup.policy:delete,compact]"},
		{kmsg.IncrementalAlterConfigOpAppend, "cleanup.policy", "compact,delete", "map[cleanup.policy:delete,compact]"},
		{kmsg.IncrementalAlterConfigOpSubtract, "cleanup.policy", "delete, x", "map[cleanup.policy:compact]"},
		{kmsg.IncrementalAlterConfigOpSubtract, "cleanup.policy", "compact", "map[cleanup.policy:]"},
		{kmsg.IncrementalAlterConfigOpDelete, "cleanup.policy", "", "map[]"},
		{kmsg.IncrementalAlterConfigOpDelete, "no.such.key", "", "map[]"},
		{kmsg.IncrementalAlterConfigOpAppend, replicas, "0:1", "map[" + replicas + ":0:1]"},
		{kmsg.IncrementalAlterConfigOpSet, replicas, "*", "map[" + replicas + ":*]"},
		{kmsg.IncrementalAlterConfigOpAppend, "flush.ms", "1", "Can't APPEND to key flush.ms because its type is not LIST."},
		{kmsg.IncrementalAlterConfigOpSubtract, "no.such.key", "1", "Can't SUBTRACT to key no.such.key because its type is not LIST."},
		{kmsg.IncrementalAlterConfigOpSet, "flush.ms", "x", "Invalid value x for configuration flush.ms: Not a number of type LONG"},
	} {
		edited, err := s.Edit(Topic("t"), s.Values(Topic("t")), []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: step.name, Op: step.op, Value: &step.value}})
		got := fmt.Sprint(edited)
		if err != nil {
			got = err.Error()
		} else if err := s.Set(Topic("t"), edited); err != nil {
			t.Fatal(err)
		}
		if got != step.want {
			t.Errorf("%s %s=%s: got %s, want %s", step.op, step.name, step.value, got, step.want)
		}
	}
}

func TestTopicSettings(t *testing.T) {
	defaults := TopicSettings{
		MaxMessageBytes: 1048588, Records: recordbatch.RecordOptions{Before: math.MaxInt64, After: 3_600_000},
		RetentionBytes: -1, RetentionMillis: -1, Delete: true, MinInSync: 1,
		DescribedRetention: 604_800_000, MaxCompactionLag: math.MaxInt64, DeleteRetention: 86_400_000,
	}
	with := func(change func(s *TopicSettings)) TopicSettings {
		s := defaults
		change(&s)
		return s
	}
	compression := func(codec int8, level int) TopicSettings {
		return with(func(s *TopicSettings) { s.Compression = &recordbatch.Compression{Codec: codec, Level: level} })
	}
	for name, tt := range map[string]struct {
		topic, broker values
		want          TopicSettings
	}{
		"defaults": {want: defaults},
		"all set": {
			topic: values{
				"max.message.bytes": "1", "message.timestamp.type": "LogAppendTime", "message.timestamp.before.max.ms": "2",
				"message.timestamp.after.max.ms": "3", "retention.bytes": "4", "retention.ms": " 5 ", "cleanup.policy": "compact",
				"unclean.leader.election.enable": "false", "min.compaction.lag.ms": "6", "max.compaction.lag.ms": "7", "delete.retention.ms": "8",
			},
			want: TopicSettings{
				MaxMessageBytes: 1, Records: recordbatch.RecordOptions{Before: 2, After: 3, AppendTime: true, RequireKeys: true},
				RetentionBytes: 4, RetentionMillis: 5, MinInSync: 1,
				DescribedRetention: 5, UncleanElection: new(false), Compact: true, MinCompactionLag: 6, MaxCompactionLag: 7, DeleteRetention: 8,
			},
		},
		"retention.ms of the broker": {broker: values{"log.retention.ms": "9"}, want: with(func(s *TopicSettings) { s.RetentionMillis, s.DescribedRetention = 9, 9 })},
		"retention.ms of the topic":  {values{"retention.ms": "5"}, values{"log.retention.ms": "9"}, with(func(s *TopicSettings) { s.RetentionMillis, s.DescribedRetention = 5, 5 })},
		"uncompressed":               {topic: values{"compression.type": "uncompressed"}, want: compression(0, 0)},
		"gzip":                       {topic: values{"compression.type": "gzip"}, want: compression(1, -1)},
		"gzip level of the broker":   {values{"compression.type": "gzip"}, values{"compression.gzip.level": "4"}, compression(1, 4)},
		"gzip level of the topic":    {values{"compression.type": "gzip", "compression.gzip.level": " 5 "}, values{"compression.gzip.level": "4"}, compression(1, 5)},
		"snappy":                     {topic: values{"compression.type": "snappy"}, want: compression(2, 0)},
		"lz4":                        {topic: values{"compression.type": "lz4"}, want: compression(3, 9)},
		"zstd":                       {topic: values{"compression.type": "zstd", "compression.gzip.level": "7"}, want: compression(4, 3)},
	} {
		t.Run(name, func(t *testing.T) {
			s := NewStore(1, nil)
			set(t, s, thisBroker, tt.broker)
			set(t, s, Topic("t"), tt.topic)
			if diff := cmp.Diff(tt.want, *s.TopicSettings(s.Values(Topic("t")))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
