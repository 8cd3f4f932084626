package journal

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// This file compares the log with the records that the program itself has reported as written.

// ExpectStored makes it a finding if a topic lacks a record, until the next Reset. A nil key or value stands for any.
func (j *Journal) ExpectStored(topic string, key, value []byte) {
	r := verdict.Reported{Key: bytes.Clone(key), Value: bytes.Clone(value)}
	j.withLock(func() { j.state.reported[topic] = append(j.state.reported[topic], r) })
}

// findUnstored adds to the facts of a run which of those records the log lacks.
func (j *Journal) findUnstored(ctx context.Context, run *verdict.Run) {
	var reported map[string][]verdict.Reported
	j.withLock(func() { reported = maps.Clone(j.state.reported) })
	for topic, records := range reported {
		i := slices.IndexFunc(run.Topics, func(o verdict.Observed) bool { return o.Name == topic && !o.Deleted })
		if i < 0 {
			i, run.Topics = len(run.Topics), append(run.Topics, verdict.Observed{Topic: facts.Topic{Name: topic}})
		}
		run.Topics[i].Unstored, run.Topics[i].UnstoredError = j.unstored(ctx, topic, records)
	}
}

// A sought identifies the records that match a verdict.Reported. The hash of a part that may be anything is 0.
type sought struct{ key, value uint64 }

func soughtFor(key, value []byte) (s sought) {
	if key != nil {
		s.key = facts.HashBytes(key)
	}
	if value != nil {
		s.value = facts.HashBytes(value)
	}
	return s
}

// unstored returns the reported records that a topic lacks. A record that was reported twice needs two copies.
func (j *Journal) unstored(ctx context.Context, topic string, reported []verdict.Reported) (lacking []verdict.Reported, _ error) {
	if j.hasRemovedRecords(topic) {
		return nil, errThinned
	}
	copies := map[sought]int{}
	for _, r := range reported {
		copies[soughtFor(r.Key, r.Value)] = 0
	}
	err := j.readCounted(topic, true).Records(ctx, func(r *readback.Record) error {
		key, value := facts.HashBytes(r.Key), facts.HashBytes(r.Value)
		for _, s := range []sought{{key, value}, {key, 0}, {0, value}, {}} {
			if _, isSought := copies[s]; isSought {
				copies[s]++
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, readback.ErrNoTopic) {
		return nil, err
	}
	for _, r := range reported {
		s := soughtFor(r.Key, r.Value)
		if copies[s] == 0 {
			lacking = append(lacking, r)
		} else {
			copies[s]--
		}
	}
	return lacking, nil
}

// hasRemovedRecords reports whether retention, compaction or a client has removed records of a topic.
func (j *Journal) hasRemovedRecords(topic string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.state.topics[topic]
	return t != nil && (t.thinned || t.trimmed.Records > 0)
}
