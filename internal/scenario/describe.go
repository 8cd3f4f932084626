package scenario

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
)

// Describe says in plain English what the scenario does, in several lines.
func (s *Scenario) Describe() string {
	var b strings.Builder
	section := func(label string, lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "%-11s%s\n", label, text.Printable(line))
			label = ""
		}
	}
	if s.Seed == nil {
		section("seed", "a random one, which is printed")
	} else {
		section("seed", fmt.Sprintf("%d, so that random choices are the same in every run", *s.Seed))
	}
	if s.Brokers > 1 {
		section("brokers", fmt.Sprintf("%d, with ids from %d on", s.Brokers, config.NewStatic(s.BrokerConfig).Number("node.id")))
	}
	for _, setting := range s.BrokerConfig {
		section("config", config.DescribeSetting(setting))
	}
	var topics, faults []string
	for i := range s.Topics {
		topics = append(topics, s.Topics[i].describe())
	}
	for _, rule := range s.Faults {
		faults = append(faults, rule.String(), "  "+rule.Describe())
	}
	section("topics", orNone(topics)...)
	section("faults", orNone(faults)...)
	switch s.Expect {
	case ExpectExactlyOnce:
		section("expect", "every record is stored exactly once and was acknowledged")
	case ExpectAtLeastOnce:
		section("expect", "no record is lost; duplicates are reported and do not fail")
	case ExpectNothing:
		section("expect", "nothing: the run never fails because of the verdict")
	}
	section("groups", s.GroupConfig...)
	section("ignore", s.Ignore...)
	section("identity", s.Identity.describe()...)
	section("sweep", s.Sweep.describe()...)
	if s.Registry {
		section("registry", "a schema registry is served")
	}
	if s.Strict {
		section("strict", "a doubt fails the verdict")
	}
	if s.KafkaVersion != "" {
		section("requests", "in the versions of Apache Kafka "+s.KafkaVersion)
	}
	if s.Partitioner != "" {
		section("keys", "of input choose their partition with "+s.Partitioner)
	}
	switch s.UnknownProducer {
	case RejectUnknown:
		section("producers", "the first batch of a producer in a partition must begin at sequence 0")
	case AcceptUnknown:
		section("producers", "the first batch of a producer in a partition may begin at any sequence")
	}
	return b.String()
}

func (all Identities) describe() (lines []string) {
	for _, text := range all {
		topic, id := identity.Split(text)
		if topic != "" {
			topic = " of " + topic
		}
		if id == "none" {
			lines = append(lines, "records"+topic+" have none")
		} else {
			lines = append(lines, "records"+topic+" with the same "+identity.Identity(id).Name()+" are equal")
		}
	}
	return lines
}

func orNone(lines []string) []string {
	if len(lines) == 0 {
		return []string{"none"}
	}
	return lines
}

// describe returns one line, such as: audit, 3 partitions, retention.ms=1000.
func (t *Topic) describe() string {
	parts := []string{t.Name}
	switch t.Partitions {
	case 0:
		parts = append(parts, "the default number of partitions")
	case 1:
		parts = append(parts, "1 partition")
	default:
		parts = append(parts, fmt.Sprintf("%d partitions", t.Partitions))
	}
	for _, config := range slices.Sorted(maps.Keys(t.Configs)) {
		parts = append(parts, config+"="+t.Configs[config])
	}
	if t.Records != nil {
		parts = append(parts, fmt.Sprintf("%d records expected", *t.Records))
	}
	return strings.Join(parts, ", ")
}
