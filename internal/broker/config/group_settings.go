package config

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupSettings has the timeouts of a group whose coordinator assigns.
type GroupSettings struct {
	SessionTimeout    time.Duration
	HeartbeatInterval time.Duration
}

// GroupSettings returns the values that apply to a group of the consumer protocol (KIP-848).
func (s *Store) GroupSettings(group string) GroupSettings {
	return s.groupValues(group).timeouts("consumer")
}

// groupValues are the layers of a group.
type groupValues []layer

func (s *Store) groupValues(group string) groupValues {
	r := Resource{kmsg.ConfigResourceTypeGroupConfig, group}
	return s.layers(r, s.values[r])
}

func (v groupValues) text(name string) string {
	return *definitions[kmsg.ConfigResourceTypeGroupConfig].byName[name].describe(v).Value
}

func (v groupValues) number(name string) int { return int(toFloat(v.text(name))) }

func (v groupValues) millis(name string) time.Duration {
	return time.Duration(v.number(name)) * time.Millisecond
}

func (v groupValues) timeouts(protocol string) GroupSettings {
	return GroupSettings{SessionTimeout: v.millis(protocol + ".session.timeout.ms"), HeartbeatInterval: v.millis(protocol + ".heartbeat.interval.ms")}
}
