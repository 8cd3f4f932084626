package broker

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/producer"
)

// Layout returns all topics that are not internal, with their partitions and configs. Reset only empties them.
func (b *Broker) Layout() []Topic {
	var all []Topic
	for _, t := range b.sortedTopics() {
		if !isInternal(t.name) {
			b.mu.RLock()
			all = append(all, Topic{t.name, int32(len(t.allPartitions())), maps.Clone(b.configs.Values(config.Topic(t.name)))})
			b.mu.RUnlock()
		}
	}
	return all
}

// UnknownProducer returns the policy of the start or of the last Reset. With another one Reset deletes all topics.
func (b *Broker) UnknownProducer() producer.Policy {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.options.UnknownProducer
}

// SharedTopics are the topics that were created or changed while no test ran. They belong to an application that outlives the
// tests and does not create them again. The zero value has none, and no test runs.
type SharedTopics struct {
	shared  map[string]Topic
	left    []Topic // by the last test
	testing bool
}

// BeforeTest returns the topics that a test begins with: its own and the shared ones. now is the broker's Layout.
func (s *SharedTopics) BeforeTest(own, now []Topic) []Topic {
	s.adopt(now)
	s.testing = true
	var topics []Topic // in a fixed order, because the ids of topics depend on it
	others := maps.Clone(s.shared)
	for _, t := range own {
		if app, ok := s.shared[t.Name]; ok {
			if t.Partitions == -1 {
				t.Partitions = app.Partitions
			}
			if len(t.Configs) == 0 {
				t.Configs = app.Configs
			}
		}
		topics = append(topics, t)
		delete(others, t.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(others)) {
		topics = append(topics, others[name])
	}
	return topics
}

// AfterTest returns the topics that stay after a test: all of them, because the next test may have the same ones, and
// clients may stay connected.
func (s *SharedTopics) AfterTest(now []Topic) []Topic {
	s.adopt(now)
	s.testing, s.left = false, now
	return now
}

// AfterSuite returns the topics that stay after the last test of a suite: the shared ones. The others have to go before
// the next application starts, because it would not create a topic that exists.
func (s *SharedTopics) AfterSuite(now []Topic) []Topic {
	s.left = slices.DeleteFunc(slices.Clone(s.AfterTest(now)), func(t Topic) bool {
		_, shared := s.shared[t.Name]
		return !shared
	})
	return s.left
}

// adopt notes what has changed since the last test, unless a test runs.
func (s *SharedTopics) adopt(now []Topic) {
	if s.testing {
		return
	}
	before := make(map[string]Topic)
	for _, t := range s.left {
		before[t.Name] = t
	}
	shared := make(map[string]Topic)
	for _, t := range now {
		if old := before[t.Name]; old.Partitions != t.Partitions || !maps.Equal(old.Configs, t.Configs) {
			shared[t.Name] = t
		} else if app, ok := s.shared[t.Name]; ok {
			shared[t.Name] = app
		}
	}
	s.shared = shared
}
