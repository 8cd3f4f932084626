package config

import "time"

// StreamsSettings has the configs of a Streams group (KIP-1071) that have an effect.
type StreamsSettings struct {
	GroupSettings
	AssignmentInterval time.Duration
	Standbys           int
}

// StreamsSettings returns the values that apply to a Streams group.
func (s *Store) StreamsSettings(group string) StreamsSettings {
	v := s.groupValues(group)
	return StreamsSettings{v.timeouts("streams"), v.millis("streams.assignment.interval.ms"), v.number("streams.num.standby.replicas")}
}
