package journal

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file notices topics that clients ask for, and that do not exist. A client that does not ask the broker to create
// its topic, such as franz-go by default, then sends no batch, so no event shows why it fails.

// maxMissingTopics is the number of such topics that are remembered at a time.
const maxMissingTopics = 100

// missesUntilWarning is how often clients ask for a missing topic until the journal warns. One miss is routine:
// the request itself may create the topic, or an admin client looks before it creates it.
const missesUntilWarning = 2

// described counts the topics of a Metadata response that do not exist, and forgets the others.
func (j *Journal) described(resp *kmsg.MetadataResponse) {
	var warn []string
	j.withLock(func() {
		misses := j.state.missingTopics
		for i := range resp.Topics {
			t := &resp.Topics[i]
			if t.Topic == nil || t.IsInternal {
				continue
			}
			name := *t.Topic
			if t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
				delete(misses, name)
				continue
			}
			if misses[name] == 0 && len(misses) == maxMissingTopics {
				continue
			}
			misses[name]++
			if misses[name] == missesUntilWarning {
				warn = append(warn, name)
			}
		}
	})
	for _, name := range warn {
		j.options.Warn(verdict.MissingTopicNote(name))
	}
}

// missingTopics returns each topic that a client has asked for, and that still does not exist.
func (j *Journal) missingTopics(ctx context.Context, q verdict.Query) (topics []string) {
	var misses map[string]int
	var written []string
	j.withLock(func() {
		if misses = maps.Clone(j.state.missingTopics); len(misses) > 0 {
			written, q.Ignore = j.topicsLocked(), slices.Concat(q.Ignore, j.state.criteria.Ignore)
		}
	})
	for _, name := range slices.Sorted(maps.Keys(misses)) {
		if slices.Contains(written, name) {
			continue // a client has deleted it
		}
		if verdict.Judges(q, name) && j.isStillMissing(ctx, name, misses[name]) {
			topics = append(topics, name)
		}
	}
	return topics
}

func (j *Journal) isStillMissing(ctx context.Context, topic string, misses int) bool {
	_, err := j.ReadBack(topic, false).ListPartitions(ctx)
	switch {
	case err == nil:
		return false
	case errors.Is(err, readback.ErrNoTopic):
		return true
	}
	return misses >= missesUntilWarning // a gateway that is closed cannot ask its cluster
}
