package config

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupSettings has the configs of a group that have an effect. They apply to the consumer protocol (KIP-848).
type GroupSettings struct {
	SessionTimeout    time.Duration
	HeartbeatInterval time.Duration
}

// GroupSettings returns the values that apply to a group.
func (s *Store) GroupSettings(group string) GroupSettings {
	r := Resource{kmsg.ConfigResourceTypeGroupConfig, group}
	layers := s.layers(r, s.values[r])
	millis := func(name string) time.Duration {
		return time.Duration(toFloat(*definitions[r.Type].byName[name].describe(layers).Value)) * time.Millisecond
	}
	return GroupSettings{SessionTimeout: millis("consumer.session.timeout.ms"), HeartbeatInterval: millis("consumer.heartbeat.interval.ms")}
}
