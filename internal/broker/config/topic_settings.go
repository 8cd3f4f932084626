package config

//lint:file-ignore ST1005 The error texts are those of Apache Kafka.

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicSettings are the configs of a topic that have an effect in this broker.
//
// Difference from Apache Kafka: retention.ms is described as 604800000, Kafka's default, but
// old batches are deleted only if retention.ms of the topic or log.retention.ms of the
// broker is set. A broker for tests should not delete what a test has written.
type TopicSettings struct {
	MaxMessageBytes int
	Records         recordbatch.RecordOptions // timestamps and keys
	Compression     *recordbatch.Compression  // nil stores batches as they were sent
	RetentionBytes  int64                     // -1 for no limit
	RetentionMillis int64                     // -1 for no limit
	Delete          bool                      // cleanup.policy contains delete
	MinInSync       int                       // min.insync.replicas

	DescribedRetention int64 // retention.ms, also if it is the default
	UncleanElection    *bool // unclean.leader.election.enable; nil if it is not set

	Compact                                             bool  // cleanup.policy contains compact
	MinCompactionLag, MaxCompactionLag, DeleteRetention int64 // in milliseconds
}

// CompactionDelay returns how long after a write the topic is compacted, or 0 if that happens only on command.
func (s *TopicSettings) CompactionDelay() time.Duration {
	if !s.Compact || s.MaxCompactionLag > int64(math.MaxInt64/time.Millisecond) {
		return 0
	}
	return time.Duration(s.MaxCompactionLag) * time.Millisecond
}

// HasDefaultRetention reports whether retention.ms is set to Kafka's default.
func (s *TopicSettings) HasDefaultRetention() bool {
	return s.RetentionMillis == (7 * 24 * time.Hour).Milliseconds()
}

// DeletesRecords reports whether retention may delete records.
func (s *TopicSettings) DeletesRecords() bool {
	return s.Delete && (s.RetentionBytes >= 0 || s.RetentionMillis >= 0)
}

// TopicSettings returns the settings of a topic from the configs that Validate returned. All topics without configs
// share one TopicSettings.
func (s *Store) TopicSettings(values map[string]string) *TopicSettings {
	if len(values) > 0 {
		return parseTopicSettings(s.topicValues(values))
	}
	if s.topicDefaults == nil {
		s.topicDefaults = parseTopicSettings(s.topicValues(nil))
	}
	return s.topicDefaults
}

// topicValues returns all configs of a topic. values are the configs that were set for it; the others have defaults.
// isSet has those that the topic or the broker sets.
func (s *Store) topicValues(values map[string]string) (all map[string]string, isSet map[string]bool) {
	all, isSet = make(map[string]string, len(topicDefinitions)), map[string]bool{}
	for _, c := range s.Describe(Topic(""), values) {
		all[c.Name] = *c.Value
		if c.Source != kmsg.ConfigSourceDefaultConfig {
			isSet[c.Name] = true
		}
	}
	return all, isSet
}

// validateTopic checks values that depend on each other.
func (s *Store) validateTopic(values map[string]string) error {
	all, _ := s.topicValues(values)
	if low, high := toInt(all["min.compaction.lag.ms"]), toInt(all["max.compaction.lag.ms"]); low > high {
		return fmt.Errorf("conflict topic config setting min.compaction.lag.ms (%d) > max.compaction.lag.ms (%d)", low, high)
	}
	if all["remote.storage.enable"] == "true" {
		return fmt.Errorf("Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.")
	}
	return nil
}

func parseTopicSettings(values map[string]string, isSet map[string]bool) *TopicSettings {
	policies := splitList(values["cleanup.policy"])
	s := &TopicSettings{
		MaxMessageBytes: int(toInt(values["max.message.bytes"])),
		Records: recordbatch.RecordOptions{
			Before:      toInt(values["message.timestamp.before.max.ms"]),
			After:       toInt(values["message.timestamp.after.max.ms"]),
			AppendTime:  values["message.timestamp.type"] == "LogAppendTime",
			RequireKeys: slices.Contains(policies, "compact"),
		},
		RetentionBytes:  max(toInt(values["retention.bytes"]), -1),
		RetentionMillis: -1,
		Delete:          slices.Contains(policies, "delete"),
		MinInSync:       int(toInt(values["min.insync.replicas"])),

		DescribedRetention: max(toInt(values["retention.ms"]), -1),
		Compact:            slices.Contains(policies, "compact"),
		MinCompactionLag:   toInt(values["min.compaction.lag.ms"]),
		MaxCompactionLag:   toInt(values["max.compaction.lag.ms"]),
		DeleteRetention:    toInt(values["delete.retention.ms"]),
	}
	if isSet["retention.ms"] {
		s.RetentionMillis = s.DescribedRetention
	}
	if isSet["unclean.leader.election.enable"] {
		s.UncleanElection = new(values["unclean.leader.election.enable"] == "true")
	}
	name := values["compression.type"]
	// The order is that of the codec numbers in record batches.
	if codec := slices.Index([]string{"uncompressed", "gzip", "snappy", "lz4", "zstd"}, name); codec >= 0 {
		s.Compression = &recordbatch.Compression{Codec: int8(codec), Level: int(toInt(values["compression."+name+".level"]))}
	}
	return s
}

func toInt(value string) int64 {
	n, _ := strconv.ParseInt(value, 10, 64) // values are valid, and "" is 0
	return n
}
