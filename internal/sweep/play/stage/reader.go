package stage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A Reader reads what the program has written. It reads topics when it looks. It polls the effects outside Kafka, because no request shows
// when they change.
type Reader struct {
	status *Status
	kafka  *Kafka
	input  *Feeder
	config *Config

	sources []*source
	polled  time.Time // when the last poll began
	changed time.Time // when a poll last showed a change
}

func newReader(s *Status, k *Kafka, commands *Commands, input *Feeder, c *Config) *Reader {
	r := &Reader{status: s, kafka: k, input: input, config: c}
	if c.Effects != "" {
		r.sources = append(r.sources, &source{read: commands.readEffects})
	}
	return r
}

// HasTables reports whether the last poll has read any table.
func (r *Reader) HasTables() bool {
	return slices.ContainsFunc(r.sources, func(s *source) bool { return len(s.last.Tables) > 0 })
}

// PlainName returns the name of a topic with {run} in place of the name of the run.
func (r *Reader) PlainName(topic string) string {
	return naming.PlainName(topic, r.config.Name)
}

func (r *Reader) ignores(name string) bool {
	patterns := slices.Concat(r.kafka.Server.Journal.Criteria().Ignore, r.config.Ignore)
	return verdict.Ignores(patterns, name) || verdict.Ignores(patterns, r.PlainName(name))
}

// IsOutput reports whether the records that the program writes to a topic are compared.
func (r *Reader) IsOutput(topic string) bool {
	isAggregate := slices.Contains(r.config.Aggregates, r.PlainName(topic))
	return !r.input.IsInput(topic) && !r.ignores(topic) && (isAggregate || !naming.IsFrameworkTopic(topic))
}

// HasBackground reports whether the program writes to a topic without input.
func (r *Reader) HasBackground(topic string) bool { return r.config.Background.Has(r.PlainName(topic)) }

// Look returns the committed records of the output topics, and the effects of the last poll, without Config.Background.
func (r *Reader) Look() compare.Run {
	run := compare.Run{}
	for name, topic := range r.kafka.Trace.State().Topics {
		if topic.Starts != nil && r.IsOutput(name) && r.status.Err() == nil {
			run[r.PlainName(name)] = r.read(name, topic.Starts)
		}
	}
	r.config.Background.RemoveFrom(run)
	for _, s := range r.sources {
		for sink, records := range s.last.Outputs {
			if earlier := run[sink]; earlier != nil { // a pattern of --calls may match at several servers
				records = slices.Concat(earlier, records)
			}
			run[sink] = records
		}
	}
	return run
}

// A topic is read this often before the run fails, with a pause between, because a broker may be down.
const (
	readTries = 3
	readPause = time.Second
)

// read returns the committed records that the program has written to a topic. A real cluster may have others, too.
func (r *Reader) read(name string, starts map[int32]int64) (all []compare.Record) {
	topic := r.kafka.Server.Journal.ReadBack(name, true)
	topic.Partitions, topic.Starts = slices.Sorted(maps.Keys(starts)), starts
	var err error
	for range readTries {
		all = all[:0]
		err = topic.Records(r.status.Context(), func(record *compare.Record) error {
			all = append(all, r.keep(name, *record))
			return nil
		})
		if err == nil || isDeleted(err) {
			return all
		}
		r.status.Sleep(readPause)
	}
	r.status.Fail(fmt.Errorf("topic %q: %w", name, err))
	return nil
}

// keep returns a record as people read it, and that does not share the memory of the log.
func (r *Reader) keep(topic string, record compare.Record) compare.Record {
	record.Key, record.Value = bytes.Clone(record.Key), bytes.Clone(record.Value)
	for i := range record.Headers {
		record.Headers[i].Value = bytes.Clone(record.Headers[i].Value)
	}
	registry, _ := r.kafka.Registry()
	return registry.DecodeRecord(topic, record)
}

// isDeleted reports whether a topic cannot be read because the program has deleted it.
func isDeleted(err error) bool {
	e, ok := errors.AsType[*readback.Error](err)
	return ok && e.Code == kerr.UnknownTopicOrPartition.Code
}

// HasOpenTransaction reports whether a transaction hides records that the program has written.
func (r *Reader) HasOpenTransaction(state *trace.State) bool {
	if len(state.Transactions) == 0 {
		return false
	}
	ctx := r.status.Context()
	for name, topic := range state.Topics {
		for partition := range topic.Starts {
			_, stable, err := r.kafka.Server.Journal.ReadBack(name, true).Bounds(ctx, partition)
			if _, end, endErr := r.kafka.Server.Journal.ReadBack(name, false).Bounds(ctx, partition); err == nil && endErr == nil && stable < end && !r.ignores(name) {
				return true
			}
		}
	}
	return false
}
