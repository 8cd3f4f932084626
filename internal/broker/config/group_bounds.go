package config

import (
	"fmt"
	"strings"
)

// boundedGroupConfigs are the group configs that Kafka keeps between two broker configs. In Fencepost such a bound applies only
// if the user sets it, so that tests can use short timeouts.
var boundedGroupConfigs = strings.Fields(`
	consumer.assignment.interval.ms consumer.heartbeat.interval.ms consumer.session.timeout.ms
	share.assignment.interval.ms share.heartbeat.interval.ms share.session.timeout.ms share.record.lock.duration.ms
	streams.assignment.interval.ms streams.heartbeat.interval.ms streams.session.timeout.ms`)

// boundNames returns the broker configs with the bounds of a group config, such as group.consumer.min.session.timeout.ms.
func boundNames(groupConfig string) (low, high string) {
	protocol, rest, _ := strings.Cut(groupConfig, ".")
	return "group." + protocol + ".min." + rest, "group." + protocol + ".max." + rest
}

func boundDefinitions() (all []definition) {
	for _, name := range boundedGroupConfigs {
		low, high := boundNames(name)
		all = append(all, definition{name: low, kind: integer, check: atLeast(0)}, definition{name: high, kind: integer, check: atLeast(0)})
	}
	return all
}

// checkGroupBounds returns an error if a config of a group is outside a bound that the broker was started with.
func (s *Store) checkGroupBounds(values map[string]string) error {
	for _, name := range boundedGroupConfigs {
		value, isSet := values[name]
		if !isSet {
			continue
		}
		low, high := boundNames(name)
		if bound, ok := s.static[low]; ok && toInt(value) < toInt(bound) {
			return fmt.Errorf("%s must be at least %s (%s)", name, bound, low)
		}
		if bound, ok := s.static[high]; ok && toInt(value) > toInt(bound) {
			return fmt.Errorf("%s must be at most %s (%s)", name, bound, high)
		}
	}
	return nil
}
