package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Feeder writes the input. No fault hits it.
type Feeder struct {
	status *Status
	kafka  *Kafka
	config *Config

	partitions map[string]int32          // of each input topic, by its name in this run
	ends       map[trace.Partition]int64 // the offset after the last input record; 0 for none
	locations  []trace.Location          // of each input record
	times      []float64                 // see Times
	fed        int                       // how many records are written
	end        int                       // how many will be
	fedAt      time.Time

	// If the files are fed in order, records beyond the open file wait for OpenNext.
	open   atomic.Int64 // see openRecords
	wanted int          // how many a script has asked for

	isLate func(record int) bool // see HoldBack; may be nil
	late   []outgoing
}

func newFeeder(s *Status, k *Kafka, c *Config) *Feeder {
	f := &Feeder{status: s, kafka: k, config: c, end: c.Input.Len(), partitions: map[string]int32{}, ends: map[trace.Partition]int64{}}
	f.open.Store(int64(c.Input.EndOfFile(0)))
	return f
}

// Fed returns how many records are written.
func (f *Feeder) Fed() int { return f.fed }

// FedAll reports whether all records are written.
func (f *Feeder) FedAll() bool { return f.fed >= f.end }

// EndAt lets the input end after n records.
func (f *Feeder) EndAt(n int) { f.end = min(n, f.config.Input.Len()) }

// FedAt returns when records were last written, or the zero time.
func (f *Feeder) FedAt() time.Time { return f.fedAt }

// Ends returns the offset after the last record in each partition of the input topics. The caller must not change it.
func (f *Feeder) Ends() map[trace.Partition]int64 { return f.ends }

// Locations returns the location of each record. The caller must not change them.
func (f *Feeder) Locations() []trace.Location { return f.locations }

// Times returns when the writing of each record began, in the seconds of the timeline. The caller must not change them.
func (f *Feeder) Times() []float64 { return f.times }

// IsInput reports whether a topic of this run has input.
func (f *Feeder) IsInput(topic string) bool { return f.partitions[topic] > 0 }

// HasChosenPartitions reports whether the sweep has chosen several partitions for some input topic.
func (f *Feeder) HasChosenPartitions() bool {
	return slices.ContainsFunc(f.kafka.ChosenTopics(), f.IsInput)
}

// createTopics creates the topics that do not exist, with the partitions that the input names, and gives each record its partition.
func (f *Feeder) createTopics() {
	in, needed := f.config.Input, make(map[string]int32)
	for i, r := range in.Records {
		topic := in.Index.Input(i).Topic
		needed[topic] = max(needed[topic], r.Partition+1)
	}
	for _, name := range in.Topics {
		if f.status.Err() == nil {
			f.status.Fail(f.createTopic(name, needed[name]))
		}
	}
	if f.status.Err() != nil {
		return
	}
	f.choosePartitions()
}

// choosePartitions gives each record its partition. Those without a key take the partitions of their topic in turn.
// Related ones stay together unless the user has asked for several partitions, because their producer may count on a single one.
func (f *Feeder) choosePartitions() {
	in := f.config.Input
	groupsAll := in.Order != nil && in.Order.GroupsByID
	var groups []int
	if groupsAll || f.HasChosenPartitions() {
		groups = in.Groups()
	}
	f.locations = slices.Grow(f.locations, in.Len())
	turns := make(map[string]int32) // by topic
	for i, r := range in.Records {
		p := trace.Partition{Topic: naming.InRun(in.Index.Input(i).Topic, f.config.Name), Partition: r.Partition}
		isFollower := groups != nil && groups[i] < i && (groupsAll || f.kafka.HasChosenPartitions(p.Topic))
		switch n := f.partitions[p.Topic]; {
		case isFollower:
			p = f.locations[groups[i]].Partition
		case in.IsKeyless(i):
			p.Partition = turns[p.Topic] % n
		case r.Partition == recordfile.AnyPartition:
			p.Partition = int32(f.kafka.Server.Client.PartitionOf(r.Key, int(n)))
		}
		f.locations = append(f.locations, trace.Location{Partition: p, Offset: -1})
		if !isFollower {
			turns[p.Topic]++
		}
	}
}

func (f *Feeder) createTopic(name string, needed int32) error {
	topic := naming.InRun(name, f.config.Name)
	if topic == name && f.kafka.Server.Backend.IsReal() && f.config.SharesTopic {
		return fmt.Errorf("a real cluster keeps the input of earlier runs: name the topic of --input %s-{run}, and use FENCEPOST_RUN in the program's topics and group", name)
	}
	if err := f.kafka.Server.Backend.CheckChange(f.status.Context(), protect.Resource{Kind: protect.Topic, Name: topic}); err != nil {
		return err // before the program starts, and also for the input in transactions, which bypasses Kafka.Write
	}
	// A piece of a real topic may be older than the default retention. -1 is the default number of partitions.
	err := f.kafka.CreateTopic(topic, cmp.Or(needed, -1), map[string]string{"retention.ms": "-1"})
	if err == nil {
		err = f.countPartitions(topic)
	}
	if err != nil {
		return fmt.Errorf("--input: topic %q: %w", topic, err)
	}
	if needed > f.partitions[topic] {
		return fmt.Errorf("--input: a record names partition %d, but topic %q has %s", needed-1, topic, text.Plural(f.partitions[topic], "partition"))
	}
	return nil
}

func (f *Feeder) countPartitions(topic string) error {
	return f.kafka.WithClient(f.status.Context(), func(ctx context.Context, client *kgo.Client) error {
		topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
		f.partitions[topic] = int32(len(topics[topic].Partitions))
		for p := range f.partitions[topic] {
			f.ends[trace.Partition{Topic: topic, Partition: p}] = 0
		}
		if err = errors.Join(err, topics.Error()); err == nil && f.partitions[topic] == 0 {
			return errors.New("it has no partitions")
		}
		return err
	})
}

// An outgoing is a record on its way to a partition.
type outgoing struct {
	compare.Record
	topic string
	input int // its index, or compare.NoInput
}

// A remark says what is special about some input.
type remark struct {
	fault  string
	suffix string // follows the names of the records in the timeline
	brief  string // see trace.Act
}

// take returns the next records until there are n, and notes them in the timeline.
func (f *Feeder) take(n int, r remark) (all []outgoing) {
	n = min(n, f.end, f.openRecords())
	if f.fed >= n || f.status.Err() != nil {
		return nil
	}
	f.times = append(f.times, slices.Repeat([]float64{f.kafka.Trace.Seconds(time.Now())}, n-f.fed)...)
	e := trace.Event{Kind: trace.Fed, Fault: r.fault, Text: "input: " + f.config.Input.Describe(f.fed, n) + r.suffix}
	all = make([]outgoing, 0, n-f.fed)
	late := len(f.late)
	for ; f.fed < n; f.fed++ {
		p, at := outgoing{Record: f.config.Input.Records[f.fed], input: f.fed}, f.locations[f.fed].Partition
		p.topic, p.Partition, p.Headers = at.Topic, at.Partition, slices.Clone(p.Headers)
		if f.isLate != nil && f.isLate(p.input) {
			f.late = append(f.late, p)
		} else {
			all = append(all, p)
		}
	}
	if len(f.late) > late {
		e.Text += ", apart from those that lag"
	}
	if len(all) > 0 {
		f.kafka.Trace.NoteAct(time.Now(), trace.Act{Event: e, Brief: r.brief})
	}
	return all
}

func (f *Feeder) stored(p outgoing, offset int64) {
	if p.input != compare.NoInput {
		f.locations[p.input].Offset = offset
	}
	f.fedAt = time.Now()
}

// committed is stored for a record that consumers get.
func (f *Feeder) committed(p outgoing, offset int64) {
	at := trace.Partition{Topic: p.topic, Partition: p.Partition}
	f.ends[at] = max(f.ends[at], offset+1)
	f.stored(p, offset)
}

// Feed writes records until there are n. Those of a file that is not open follow when it opens.
func (f *Feeder) Feed(n int) {
	f.wanted = max(f.wanted, min(n, f.end))
	f.write(f.take(n, remark{}))
}

// FeedRest writes the records that are not written yet.
func (f *Feeder) FeedRest() { f.Feed(f.config.Input.Len()) }

// FeedBackwards writes the rest of the open input one partition after the other, and begins with the partition that would be the last to get a record.
// It calls between after each.
func (f *Feeder) FeedBackwards(between func()) {
	var order []trace.Partition
	byPartition := make(map[trace.Partition][]outgoing)
	for _, p := range f.take(f.config.Input.Len(), remark{}) {
		at := f.locations[p.input].Partition
		if byPartition[at] == nil {
			order = append(order, at)
		}
		byPartition[at] = append(byPartition[at], p)
	}
	slices.Reverse(order)
	const maxSteps = 4
	for group := range slices.Chunk(order, max(1, (len(order)+maxSteps-1)/maxSteps)) {
		for _, at := range group {
			f.write(byPartition[at])
		}
		between()
	}
}

// FeedAround writes records until there are n, with one more record before the one with an index, in the partition of that.
func (f *Feeder) FeedAround(n int, extra compare.Record, before int, fault, what string) {
	all := f.take(n, remark{fault: fault, suffix: ", and among them " + what, brief: "the input has " + what})
	if i := slices.IndexFunc(all, func(p outgoing) bool { return p.input == before }); i >= 0 {
		extra.Partition, extra.Timestamp = all[i].Partition, all[i].Timestamp
		all = slices.Insert(all, i, outgoing{extra, all[i].topic, compare.NoInput})
	}
	f.write(all)
}

// FeedExtra writes a record that is no part of the input, to the partition of the input record with an index.
func (f *Feeder) FeedExtra(extra compare.Record, like int, fault, what string) trace.Location {
	at := f.locations[like].Partition
	extra.Partition, extra.Timestamp = at.Partition, f.config.Input.Records[like].Timestamp
	f.kafka.Trace.Note(trace.Event{Kind: trace.Fed, Fault: fault, Text: "input: " + what})
	f.write([]outgoing{{extra, at.Topic, compare.NoInput}})
	return trace.Location{Partition: at, Offset: f.ends[at] - 1}
}

// Inject writes a record to a topic of the program's own.
func (f *Feeder) Inject(at trace.Partition, r compare.Record, fault, what string) trace.Location {
	f.kafka.Trace.Note(trace.Event{Kind: trace.Fed, Fault: fault, Text: at.String() + " gets " + what})
	r.Partition, r.Timestamp = at.Partition, time.Now()
	stored, err := f.kafka.Write(f.status.Context(), at.Topic, []compare.Record{r})
	if err != nil {
		f.status.Fail(err)
		return trace.Location{Partition: at, Offset: -1}
	}
	f.fedAt = time.Now()
	return trace.Location{Partition: at, Offset: stored[0].Offset}
}

// writeSize is how many records are written with one call, which has a short timeout.
const writeSize = 10_000

func (f *Feeder) write(all []outgoing) {
	for chunk := range slices.Chunk(all, writeSize) {
		for _, name := range f.config.Input.Topics {
			topic := naming.InRun(name, f.config.Name)
			f.writeTopic(topic, slices.DeleteFunc(slices.Clone(chunk), func(p outgoing) bool { return p.topic != topic }))
		}
	}
}

func (f *Feeder) writeTopic(topic string, all []outgoing) {
	if len(all) == 0 || f.status.Err() != nil {
		return
	}
	records := make([]compare.Record, len(all))
	for i, p := range all {
		records[i] = p.Record
	}
	records, err := f.kafka.Write(f.status.Context(), topic, records)
	if err != nil {
		f.status.Fail(fmt.Errorf("--input: cannot write to %q: %w", topic, err))
	}
	for i, r := range records {
		f.committed(all[i], r.Offset)
	}
}

// maxTransactions is the number of transactions that FeedCommitted writes.
const maxTransactions = 24

// FeedCommitted writes the rest of the open input in small transactions, whose markers leave gaps in the offsets.
func (f *Feeder) FeedCommitted(fault string) {
	all := f.take(f.config.Input.Len(), remark{fault: fault, suffix: ", in committed transactions", brief: "in committed transactions"})
	f.transact(all, min(writeSize, max(1, len(all)/maxTransactions)), kgo.TryCommit, f.committed)
}

// FeedAborted writes the next record in a transaction, and aborts that.
func (f *Feeder) FeedAborted(fault string) {
	f.transact(f.take(f.fed+1, remark{fault: fault, suffix: " in a transaction that is aborted"}), 1, kgo.TryAbort, f.stored)
}

func (f *Feeder) transact(all []outgoing, size int, end kgo.TransactionEndTry, done func(outgoing, int64)) {
	for perClient := range slices.Chunk(all, writeSize) {
		err := f.kafka.WithClient(f.status.Context(), func(ctx context.Context, client *kgo.Client) (err error) {
			for chunk := range slices.Chunk(perClient, size) {
				if err = transact(ctx, client, chunk, end, done); err != nil {
					break
				}
			}
			return err
		}, kgo.TransactionalID("fencepost-input-"+f.config.Name), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		if err != nil {
			f.status.Fail(fmt.Errorf("cannot write the input in a transaction: %w", err))
			return
		}
	}
}

func transact(ctx context.Context, client *kgo.Client, all []outgoing, end kgo.TransactionEndTry, done func(outgoing, int64)) error {
	records := make([]*kgo.Record, len(all))
	for i, p := range all {
		records[i] = &kgo.Record{Topic: p.topic, Partition: p.Partition, Key: p.Key, Value: p.Value, Timestamp: p.Timestamp}
		for _, h := range p.Headers {
			records[i].Headers = append(records[i].Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
	}
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := errors.Join(client.ProduceSync(ctx, records...).FirstErr(), client.EndTransaction(ctx, end)); err != nil {
		return err
	}
	for i, r := range records {
		done(all[i], r.Offset)
	}
	return nil
}
