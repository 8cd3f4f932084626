package fencepost

import (
	"slices"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
)

// GroupConfig sets a Kafka group config for all groups, such as "share.auto.offset.reset=earliest". After "GROUP:" it applies only
// to that group, and takes precedence. A config that a client sets for its group overrides both. GroupConfig may be given more than once.
func GroupConfig(setting string) Option {
	return func(c *config) error {
		p, err := configs.ParsePreset(setting)
		c.groupConfigs = append(slices.Clip(c.groupConfigs), p)
		return err
	}
}

// presetGroups gives the brokers the options GroupConfig.
func (b *Broker) presetGroups(c *config) error {
	if len(c.groupConfigs) == 0 && b.backend.IsReal() {
		return nil
	}
	memory, err := b.backend.Memory("a group config")
	if err == nil {
		memory.SetGroupConfigs(c.groupConfigs)
	}
	return err
}
