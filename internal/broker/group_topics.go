package broker

import "github.com/fencepostmq/fencepost/internal/broker/group"

// A topicsCache has the snapshot of the topics for the group coordinator.
type topicsCache struct {
	topics     *group.Topics // nil after a topic was created or deleted
	version    uint64
	partitions int // of all topics together, to notice added partitions
	aclChanges uint64
}

// groupTopics returns the present topics.
func (b *Broker) groupTopics() *group.Topics {
	b.mu.Lock()
	defer b.mu.Unlock()
	cache := &b.topicsCache
	aclChanges := b.acls.Changes() // they change which topics a regular expression finds
	if cache.topics == nil || cache.partitions != b.partitions || cache.aclChanges != aclChanges {
		byName := make(map[string]group.Topic, len(b.topics))
		for name, t := range b.topics {
			byName[name] = group.Topic{ID: t.id, Partitions: int32(len(t.allPartitions()))}
		}
		cache.version++
		cache.aclChanges = aclChanges
		cache.topics, cache.partitions = group.NewTopics(cache.version, byName), b.partitions
	}
	return cache.topics
}
