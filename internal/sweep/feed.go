package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A feeder is the part of a run that writes the input.
type feeder struct {
	partitions map[string]int32              // of each input topic, by its name in this run
	ends       map[wire.TopicPartition]int64 // the offset after the last input record; 0 for none
	written    []location                    // of each input record so far
	fedAt      time.Time
	early      map[string]int // outputs before the first input, by sink
}

// A location is where an input record is stored.
type location struct {
	wire.TopicPartition
	offset int64
}

// createInputTopics creates the topics that do not exist, with the partitions that the input names.
func (r *run) createInputTopics() error {
	r.partitions, r.ends = make(map[string]int32), make(map[wire.TopicPartition]int64)
	needed := make(map[string]int32)
	for i := range r.input.Len() {
		in := r.input.Input(i)
		needed[in.Topic] = max(needed[in.Topic], in.Partition+1)
	}
	for name, n := range needed {
		topic, partitions := InRun(name, r.name), n
		if topic == name && r.Upstream && r.repeated {
			return fmt.Errorf("a real cluster keeps the input of earlier runs: name the topic of --input %s-{run}, and use FENCEPOST_RUN in the program's topics and group", name)
		}
		if n == 0 {
			partitions = -1 // the default
		}
		// A piece of a real topic may be older than the default retention.
		if err := r.CreateTopic(topic, partitions, map[string]string{"retention.ms": "-1"}); err != nil {
			return fmt.Errorf("--input: topic %q: %w", topic, err)
		}
		if err := r.countPartitions(topic); err != nil {
			return fmt.Errorf("--input: topic %q: %w", topic, err)
		}
		if n > r.partitions[topic] {
			return fmt.Errorf("--input: a record names partition %d, but topic %q has %s", n-1, topic, text.Plural(int(r.partitions[topic]), "partition"))
		}
	}
	return nil
}

func (r *run) countPartitions(topic string) error {
	return r.WithClient(r.ctx, func(ctx context.Context, client *kgo.Client) error {
		topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
		r.partitions[topic] = int32(len(topics[topic].Partitions))
		for p := range r.partitions[topic] {
			r.ends[wire.TopicPartition{Topic: topic, Partition: p}] = 0
		}
		return errors.Join(err, topics.Error())
	})
}

// thirds returns how many records the first n thirds of the input have. The first third is never empty.
func (r *run) thirds(n int) int { return min(r.input.Len(), max(1, r.input.Len()*n/3)) }

// feedRest writes the input records that are not written yet.
func (r *run) feedRest() { r.feed(r.input.Len()) }

// writeSize is how many records are written with one call, which has a short timeout.
const writeSize = 10_000

// feed writes input records until there are n.
func (r *run) feed(n int) {
	from := len(r.written)
	if from >= n || r.err != nil {
		return
	}
	r.note(trace.Fed, "", "input: %s", r.inputText(from, n))
	for start := from; start < n && r.err == nil; start += writeSize {
		end := min(n, start+writeSize)
		r.written = append(r.written, make([]location, end-start)...)
		for _, topic := range r.inputTopics() {
			r.writeTopic(topic, start, end)
		}
	}
	r.fedAt = time.Now()
}

func (r *run) inputText(from, to int) string {
	switch {
	case len(r.aggregates) > 0: // its words are no ids
		return fmt.Sprintf("records %d to %d", from+1, to)
	case to == from+1:
		return quote(r.input.Name(from))
	}
	return fmt.Sprintf("%d records, %s to %s", to-from, quote(r.input.Name(from)), quote(r.input.Name(to-1)))
}

// writeTopic writes those of some input records that belong to a topic.
func (r *run) writeTopic(name string, from, to int) {
	topic := InRun(name, r.name)
	var records []compare.Record
	var indexes []int
	for i := from; i < to; i++ {
		if in := r.input.Input(i); in.Topic == name {
			records, indexes = append(records, r.inputRecord(i)), append(indexes, i)
		}
	}
	if len(records) == 0 || r.err != nil {
		return
	}
	records, err := r.Write(r.ctx, topic, records)
	if err != nil {
		r.fail(fmt.Errorf("--input: cannot write to %q: %w", topic, err))
	}
	for i, record := range records {
		tp := wire.TopicPartition{Topic: topic, Partition: record.Partition}
		r.written[indexes[i]], r.ends[tp] = location{tp, record.Offset}, max(r.ends[tp], record.Offset+1)
	}
}

// inputRecord returns an input record. Records without a key take the partitions in turn.
func (r *run) inputRecord(i int) compare.Record {
	in := r.input.Input(i)
	record := in.Record
	if record.Partition == recordfile.AnyPartition && record.Key == nil {
		record.Partition = int32(i) % r.partitions[InRun(in.Topic, r.name)]
	}
	record.Headers = slices.Clone(record.Headers)
	return record
}

// feedAborted writes the next input record in a transaction, and aborts that.
func (r *run) feedAborted() {
	if r.err != nil {
		return
	}
	i := len(r.written)
	in := r.inputRecord(i)
	record := &kgo.Record{Topic: InRun(r.input.Input(i).Topic, r.name), Key: in.Key, Value: in.Value, Timestamp: in.Timestamp}
	for _, h := range in.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
	}
	r.note(trace.Fed, faultAborted, "input: %s in a transaction that is aborted", r.inputText(i, i+1))
	err := r.WithClient(r.ctx, func(ctx context.Context, client *kgo.Client) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		return errors.Join(client.ProduceSync(ctx, record).FirstErr(), client.EndTransaction(ctx, kgo.TryAbort))
	}, kgo.TransactionalID("fencepost-input-"+r.name), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		r.fail(fmt.Errorf("cannot write an aborted transaction: %w", err))
	}
	r.written = append(r.written, location{wire.TopicPartition{Topic: record.Topic, Partition: record.Partition}, record.Offset})
	r.fedAt = time.Now()
}
