package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	texts "github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxPreset is the length of the longest preset in bytes. Kafka's protocol allows no longer group id.
const maxPreset = 32 << 10

// A Preset is a group config that the user has given. It applies unless a client sets the config for the group.
type Preset struct {
	Group       string // "" for all groups
	name, value string
}

// ParsePreset reads [GROUP:]NAME=VALUE. The group may contain colons.
func ParsePreset(s string) (Preset, error) {
	left, value, ok := strings.Cut(s, "=")
	colon := strings.LastIndex(left, ":")
	if !ok || colon == 0 || len(s) > maxPreset {
		return Preset{}, fmt.Errorf("invalid group config %.200q: want [GROUP:]NAME=VALUE in at most %d bytes, such as share.auto.offset.reset=earliest", s, maxPreset)
	}
	p, known := Preset{Group: left[:max(colon, 0)], name: left[colon+1:]}, definitions[kmsg.ConfigResourceTypeGroupConfig].byName
	if known[p.name] == nil {
		if meant := texts.Suggest(p.name, slices.Sorted(maps.Keys(known))); meant != "" {
			return Preset{}, fmt.Errorf("unknown group config %.200q; did you mean %q?", p.name, meant)
		}
		return Preset{}, fmt.Errorf("unknown group config %.200q: want one of Kafka's, such as share.auto.offset.reset", p.name)
	}
	var err error
	if p.value, err = known[p.name].parse(value); err != nil {
		return Preset{}, fmt.Errorf("invalid group config: %.400s", texts.Printable(err.Error()))
	}
	return p, nil
}

// SetPresets replaces all presets. One for a group takes precedence over one for all groups. Otherwise the last one counts.
func (s *Store) SetPresets(all []Preset) {
	s.presets = map[string]map[string]string{}
	for _, p := range all {
		if s.presets[p.Group] == nil {
			s.presets[p.Group] = map[string]string{}
		}
		s.presets[p.Group][definitions[kmsg.ConfigResourceTypeGroupConfig].byName[p.name].brokerName] = p.value
	}
}
