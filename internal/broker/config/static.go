package config

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	texts "github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the broker configs that a user sets at the start, each as NAME=VALUE.

// kafkaNames has the keys of KafkaConfig.configDef() in Apache Kafka 3.9.1 and 4.4.0. They tell a config without an effect from a misspelt one.
//
//go:embed kafka_names.txt
var kafkaNames string

// otherNames are those of Kafka's authorizer, and of Kafka 2, which set-ups of containers often have.
const otherNames = "super.users allow.everyone.if.no.acl.found advertised.host.name advertised.port host.name port"

// openName matches the configs of one listener, and those of Confluent's broker.
var openName = texts.Regexp(`^(listener\.name|confluent)\.`)

// leadingName matches a setting up to what may be its value, and so a password.
var leadingName = texts.Regexp(`^[\w.-]*`)

// maxSetting is the length of the longest NAME=VALUE in bytes.
const maxSetting = 32 << 10

// undescribedDefinitions are the configs with an effect that DescribeConfigs does not list. Most belong to the server around the broker.
var undescribedDefinitions = newTable("broker", append(boundDefinitions(), []definition{
	{name: "broker.rack", kind: text},
	{name: "cluster.id", kind: text},
	{name: "group.coordinator.rebalance.protocols", kind: list, check: checkGroupProtocol},
	{name: "connections.max.idle.ms", kind: long},
	{name: "connections.max.reauth.ms", kind: long, check: atLeast(0)},
	{name: "max.connections", kind: integer, check: atLeast(1)},
	{name: "sasl.enabled.mechanisms", kind: list},
	{name: "super.users", kind: text, check: checkSuperusers},
	{name: "allow.everyone.if.no.acl.found", kind: boolean},
}...))

func checkGroupProtocol(name string) string {
	return oneOf("classic", "consumer", "share", "streams")(strings.ToLower(name))
}

// effective has the names of the other configs that change what the broker does.
var effective = strings.Fields(`
	node.id auto.create.topics.enable num.partitions transaction.max.timeout.ms authorizer.class.name
	group.min.session.timeout.ms group.max.session.timeout.ms
	default.replication.factor fetch.max.bytes socket.request.max.bytes

	log.retention.ms log.retention.minutes log.retention.hours log.retention.bytes
	log.cleanup.policy log.cleaner.delete.retention.ms log.cleaner.max.compaction.lag.ms log.cleaner.min.compaction.lag.ms
	log.message.timestamp.type log.message.timestamp.before.max.ms log.message.timestamp.after.max.ms
	compression.type compression.gzip.level compression.lz4.level compression.zstd.level
	message.max.bytes min.insync.replicas unclean.leader.election.enable

	group.consumer.heartbeat.interval.ms group.consumer.session.timeout.ms
	group.share.heartbeat.interval.ms group.share.session.timeout.ms
	group.share.delivery.count.limit group.share.partition.max.record.locks group.share.record.lock.duration.ms
	group.streams.heartbeat.interval.ms group.streams.session.timeout.ms group.streams.assignment.interval.ms group.streams.num.standby.replicas`)

// effectiveDefinition returns nil for a config without an effect.
func effectiveDefinition(name string) *definition {
	if name == "broker.id" {
		name = "node.id"
	}
	if slices.Contains(effective, name) {
		return definitions[kmsg.ConfigResourceTypeBroker].byName[name]
	}
	return undescribedDefinitions.byName[name]
}

func cutSetting(setting string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(setting, "=")
	return strings.TrimSpace(name), strings.TrimSpace(value), ok
}

// CheckSetting returns an error unless a setting has one of Kafka's names, and a valid value if it has an effect.
func CheckSetting(setting string) error {
	name, value, ok := cutSetting(setting)
	if !ok || name != leadingName().FindString(name) || len(setting) > maxSetting {
		return fmt.Errorf("invalid broker config %.200q: want NAME=VALUE in at most %d bytes, such as node.id=0", leadingName().FindString(name), maxSetting)
	}
	if d := effectiveDefinition(name); d != nil {
		if _, err := d.parse(value); err != nil {
			return fmt.Errorf("invalid broker config: %.400s", texts.Printable(err.Error()))
		}
		return nil
	}
	known := strings.Fields(kafkaNames + otherNames)
	if slices.Contains(known, name) || openName().MatchString(name) {
		return nil
	}
	if meant := suggestName(name, known); meant != "" {
		return fmt.Errorf("unknown broker config %.200q; did you mean %q?", name, meant)
	}
	return fmt.Errorf("unknown broker config %.200q: want one of Kafka's, such as group.min.session.timeout.ms", name)
}

// suggestName also knows the name of a topic's config, and a variable of a container such as KAFKA_NODE_ID.
func suggestName(name string, known []string) string {
	if d := definitions[kmsg.ConfigResourceTypeTopic].byName[name]; d != nil {
		return d.brokerName
	}
	dotted := strings.ReplaceAll(strings.ToLower(name), "_", ".")
	return texts.Suggest(strings.TrimPrefix(strings.TrimPrefix(dotted, "kafka."), "cfg."), known)
}

// Warnings names all settings that have no effect. hasACLs says that something else has turned the authorizer on.
func Warnings(settings []string, hasACLs bool) []string {
	all := []string{Warning(settings)}
	if !hasACLs {
		all = append(all, NewStatic(settings).AuthorizerWarning())
	}
	return slices.DeleteFunc(all, func(warning string) bool { return warning == "" })
}

// Warning names the valid settings without an effect, or returns "". It has no values, because one may be a password.
func Warning(settings []string) string {
	var names []string
	for _, setting := range settings {
		if name, _, _ := cutSetting(setting); effectiveDefinition(name) == nil && CheckSetting(setting) == nil {
			names = texts.AppendNew(names, name)
		}
	}
	if names == nil {
		return ""
	}
	warning := "broker configs without an effect in Fencepost: " + strings.Join(names, ", ")
	if slices.Contains(names, "listeners") || slices.Contains(names, "advertised.listeners") {
		warning += "; for listeners, use --listen ADDR=ADVERTISED"
	}
	return warning
}

// DescribeSetting leaves out a value without an effect, because it may be a password.
func DescribeSetting(setting string) string {
	if name, _, _ := cutSetting(setting); effectiveDefinition(name) == nil {
		return name + ", which has no effect"
	}
	return setting
}

// Static has the values of the settings with an effect, by name.
type Static map[string]string

// NewStatic reads settings that CheckSetting accepts. The last one for a name counts.
func NewStatic(settings []string) Static {
	s := Static{}
	for _, setting := range settings {
		name, value, _ := cutSetting(setting)
		if d := effectiveDefinition(name); d != nil {
			s[d.name], _ = d.normalize(value)
		}
	}
	s.deriveRetention("log.retention.minutes", time.Minute)
	s.deriveRetention("log.retention.hours", time.Hour)
	return s
}

// deriveRetention sets log.retention.ms from a config in a larger unit, unless it has a value.
func (s Static) deriveRetention(name string, unit time.Duration) {
	if s[name] != "" && s["log.retention.ms"] == "" {
		s["log.retention.ms"] = strconv.FormatInt(max(-1, s.Number(name)*unit.Milliseconds()), 10)
	}
}

// Check returns an error for values that contradict each other.
func (s Static) Check() error {
	const low, high = "group.min.session.timeout.ms", "group.max.session.timeout.ms"
	if s.Number(low) > s.Number(high) {
		return fmt.Errorf("invalid broker config: %s is %d, which is more than %s, %d", low, s.Number(low), high, s.Number(high))
	}
	return nil
}

// Number returns the value of a config with an effect, or else its default.
func (s Static) Number(name string) int64 {
	if value, ok := s[name]; ok {
		return toInt(value)
	}
	return toInt(effectiveDefinition(name).value)
}

// Rack returns the rack of all brokers, or nil.
func (s Static) Rack() *string {
	if rack := s["broker.rack"]; rack != "" {
		return &rack
	}
	return nil
}

// HasGroupProtocol reports whether groups may use the protocol "consumer" or "streams".
func (s Static) HasGroupProtocol(name string) bool {
	enabled, isSet := s["group.coordinator.rebalance.protocols"]
	return !isSet || slices.Contains(splitList(strings.ToLower(enabled)), name)
}

// Millis is Number for a time. A negative one is 0.
func (s Static) Millis(name string) time.Duration {
	const century = 100 * 365 * 24 * time.Hour // a Duration has hardly more
	return time.Duration(min(max(s.Number(name), 0), century.Milliseconds())) * time.Millisecond
}
