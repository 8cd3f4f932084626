package broker

import "github.com/fencepostmq/fencepost/internal/broker/config"

// SetGroupConfigs replaces the group configs that the user has given. Those that clients have set stay.
func (b *Broker) SetGroupConfigs(all []config.Preset) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.configs.SetPresets(all)
}
