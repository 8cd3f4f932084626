package broker

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/lists"
)

// compactionTriggers are the topic configs with which tests make Kafka compact soon. They have no effect here.
var compactionTriggers = []string{"segment.ms", "min.cleanable.dirty.ratio"}

// warnOfCompactionTriggersLocked logs the first topic that waits in vain for a compaction. A test would otherwise read a topic
// without gaps, and pass.
func (b *Broker) warnOfCompactionTriggersLocked(t *topic) {
	if b.compactionWarning != "" {
		return
	}
	if s := t.settings.Load(); !s.Compact || s.CompactionDelay() > 0 {
		return // Kafka would not compact the topic either, or this broker does
	}
	if b.cleaners.disabled.Load() != nil {
		return // the advice would not work, as in the sweep of a service
	}
	values := b.configs.Values(config.Topic(t.name))
	names := lists.Filter(compactionTriggers, func(name string) bool { return values[name] != "" })
	if len(names) == 0 {
		return
	}
	b.compactionWarning = fmt.Sprintf("topic configs without an effect in Fencepost: %s; to compact %s, set max.compaction.lag.ms or use fencepost compact %[2]s",
		strings.Join(names, ", "), t.name)
	b.options.Log.Warn(b.compactionWarning)
}

// CompactionWarning returns the warning about configs that make only Kafka compact, or "" if no topic has had them.
func (b *Broker) CompactionWarning() string {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.compactionWarning
}
