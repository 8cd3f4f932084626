package config

import (
	"slices"
	"strings"

	texts "github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kafka39Definitions are the topic configs that Kafka 4 has removed or restricted.
var kafka39Definitions = newTable("topic", []definition{
	{name: "message.downconversion.enable", kind: boolean, doc: "Has no effect."},
	{name: "message.format.version", kind: text, check: checkFormatVersion, doc: "Has no effect."},
	{name: "message.timestamp.difference.max.ms", kind: long, check: atLeast(0), doc: "Has no effect."},
	{name: "segment.bytes", kind: integer, check: atLeast(14)},
})

var formatVersion = texts.Regexp(`^[0-4](\.\d+)+(-IV\d)?$`)

func checkFormatVersion(value string) string {
	if !formatVersion().MatchString(value) {
		return "Version " + value + " is not a valid version"
	}
	return ""
}

// definitionOf returns the definition by which a config is validated, or nil.
func (s *Store) definitionOf(r Resource, name string) *definition {
	if old := kafka39Definitions.byName[name]; old != nil && s.AcceptsKafka39 && r.Type == kmsg.ConfigResourceTypeTopic {
		return old
	}
	return definitions[r.Type].byName[name]
}

// describedDefinitions returns those of Kafka 4, and the removed ones that a resource has set, sorted by name.
func describedDefinitions(r Resource, values map[string]string) []*definition {
	all := definitions[r.Type].sorted
	for name, old := range kafka39Definitions.byName {
		if values[name] != "" && definitions[r.Type].byName[name] == nil {
			all = append(slices.Clone(all), old)
			slices.SortFunc(all, func(a, b *definition) int { return strings.Compare(a.name, b.name) })
		}
	}
	return all
}
