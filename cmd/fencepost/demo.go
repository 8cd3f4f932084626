package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func newDemo() *cobra.Command {
	var seed uint64
	var output outputFlag
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show a lost acknowledgement and a sweep",
		Long: `Show how the broker recognizes retries, with a real producer that loses acknowledgements.
Then sweep a small billing service, which loses an order when it is killed.

With --output json, the verdict is printed as JSON, and the rest to standard error.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := output.check(); err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if output == outputJSON {
				out = cmd.ErrOrStderr()
			}
			v, err := runDemo(cmd.Context(), out, seed)
			if err != nil {
				return err
			}
			if err := output.print(cmd, web.NewVerdict(v, suite.Conclude(v, nil)), strings.Join(text.Wrap("", v.String(), columns(out)), "\n")); err != nil {
				return err
			}
			if err := showSweep(cmd.Context(), out); err != nil && cmd.Context().Err() == nil {
				return fmt.Errorf("the demo failed: %w", err)
			}
			return exitCodeOf(v.State.Result()).asError()
		},
	}
	cmd.Flags().Uint64Var(&seed, "seed", 42, "seed of all random choices")
	output.register(cmd)
	cmd.AddCommand(newDemoService())
	return cmd
}

// The topics of the demo. The verdict is about ordersTopic only.
const (
	sequencesTopic = "payments"
	ordersTopic    = "orders"
)

// runDemo prints everything to out except the verdict, which it returns.
func runDemo(ctx context.Context, out io.Writer, seed uint64) (v kafkatest.Verdict, err error) {
	acceptAnyStart := kafkatest.UnknownProducer("accept") // or else showWrap would first have to send 2 billion records
	b, err := kafkatest.Run(kafkatest.Seed(seed), kafkatest.Topic(sequencesTopic, 1), kafkatest.Topic(ordersTopic, 1), acceptAnyStart)
	if err != nil {
		return v, err
	}
	defer b.Close()
	fmt.Fprintf(out, "Kafka at %s, seed %d\n\n", b.Addr(), b.Seed())
	d := demo{ctx: ctx, out: out, broker: b}
	for _, part := range []func() error{d.showSequenceCheck, d.showWrap, d.showLostAcks} {
		if err := part(); ctx.Err() != nil {
			break // interrupted: the verdict is on what was written so far
		} else if err != nil {
			return v, fmt.Errorf("the demo failed: %w", err)
		}
	}
	return b.Verdict(context.WithoutCancel(ctx), kafkatest.Query{Topics: []string{ordersTopic}, Final: true})
}

type demo struct {
	ctx    context.Context
	out    io.Writer
	broker *kafkatest.Broker
}

// A demoBatch is a batch with a chosen epoch and chosen sequence numbers.
type demoBatch struct {
	epoch          int16
	first, records int32
	description    string
}

// showSequenceCheck shows each result of the check.
func (d *demo) showSequenceCheck() error {
	fmt.Fprint(d.out, "An idempotent producer numbers its records.\nThe broker uses the numbers to recognize retries:\n\n")
	return d.showBatches([]demoBatch{
		{0, 0, 3, "three records"},
		{0, 3, 2, "two more"},
		{0, 3, 2, "the same two again: a retry"},
		{0, 7, 1, "5 and 6 are missing"},
		{1, 7, 1, "new epoch, not from 0"},
		{1, 0, 1, "new epoch, from 0"},
		{0, 5, 1, "old epoch: a zombie"},
	})
}

// showWrap shows a batch in which the sequence numbers wrap around.
func (d *demo) showWrap() error {
	fmt.Fprintf(d.out, "After %d comes 0. Another producer begins just before that:\n\n", math.MaxInt32)
	return d.showBatches([]demoBatch{
		{0, math.MaxInt32 - 2, 1, "one record"},
		{0, math.MaxInt32 - 1, 4, "four across the wrap"},
		{0, math.MaxInt32 - 1, 4, "the same four: a retry"},
		{0, 2, 1, "one more"},
	})
}

// showBatches sends the batches as a new producer, and prints a table of their results.
func (d *demo) showBatches(batches []demoBatch) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(d.broker.Addr()), kgo.MaxVersions(versionsWithTopicNames()))
	if err != nil {
		return err
	}
	defer cl.Close()
	id, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(d.ctx, cl)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(d.out, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "  batch\tepoch\tsequences\tresult\n")
	for _, batch := range batches {
		if err := d.send(cl, encodeBatch(id.ProducerID, batch)); err != nil {
			return err
		}
		events := d.broker.Events()
		e := events[len(events)-1]
		fmt.Fprintf(table, "  %s\t%d\t%s\t%s\n", batch.description, e.Epoch, formatRange(e.FirstSequence, e.LastSequence), e.ResultText())
	}
	fmt.Fprintln(table)
	return table.Flush()
}

func formatRange(first, last int32) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d to %d", first, last)
}

// versionsWithTopicNames limits Produce to the versions that have topic names instead
// of topic ids, because send uses the name.
func versionsWithTopicNames() *kversion.Versions {
	v := kversion.Stable()
	v.SetMaxKeyVersion(int16(kmsg.Produce), 12)
	return v
}

// send produces one batch to sequencesTopic.
func (d *demo) send(cl *kgo.Client, batch []byte) error {
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, 10_000
	t := kmsg.NewProduceRequestTopic()
	t.Topic = sequencesTopic
	p := kmsg.NewProduceRequestTopicPartition()
	p.Records = batch
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	_, err := req.RequestWith(d.ctx, cl.Broker(1))
	return err
}

func encodeBatch(producerID int64, batch demoBatch) []byte {
	var records []byte
	for i := range batch.records {
		r := kmsg.NewRecord()
		r.OffsetDelta, r.Value = i, fmt.Appendf(nil, "record %d after %d in epoch %d", i, batch.first, batch.epoch)
		r.Length = int32(len(r.AppendTo(nil)) - 1) // without the one byte of the length itself
		records = r.AppendTo(records)
	}
	b := kmsg.NewRecordBatch()
	b.Magic, b.PartitionLeaderEpoch = 2, -1
	b.ProducerID, b.ProducerEpoch, b.FirstSequence = producerID, batch.epoch, batch.first
	b.NumRecords, b.LastOffsetDelta = batch.records, batch.records-1
	b.FirstTimestamp = time.Now().UnixMilli()
	b.MaxTimestamp = b.FirstTimestamp
	b.Records = records
	return recordbatch.Encode(b).Raw
}

const (
	demoRecords   = 1000
	demoBatchSize = 10 // in records
	demoPrinted   = 2  // batches whose events are printed
	demoFault     = "disconnect after produce attempt=1 times=all"
)

// showLostAcks runs a stock producer that loses the first acknowledgement of each batch.
func (d *demo) showLostAcks() error {
	fmt.Fprintf(d.out, "A stock franz-go producer writes %d records,\nand loses the first acknowledgement of every batch:\n  %s\n\n", demoRecords, demoFault)
	if err := d.broker.Fault(demoFault); err != nil {
		return err
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(d.broker.Addr()), kgo.DefaultProduceTopic(ordersTopic), kgo.ClientID("orders-app"), kgo.ManualFlushing(),
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return err
	}
	defer cl.Close()
	for n := range demoRecords / demoBatchSize {
		if err := d.produceBatch(cl, n*demoBatchSize); err != nil {
			return err
		}
		if n < demoPrinted {
			d.printDeliveries()
		}
	}
	fmt.Fprintf(d.out, "  ... and so on, until all %d records are acknowledged\n\n", demoRecords)
	return nil
}

// produceBatch produces orders first to first+demoBatchSize-1 as one batch. It flushes
// by hand, which splits a batch only if franz-go's sender is still running from the flush before.
func (d *demo) produceBatch(cl *kgo.Client, first int) error {
	var failed kgo.FirstErrPromise
	for i := first; i < first+demoBatchSize; i++ {
		cl.Produce(d.ctx, kgo.KeyStringRecord(fmt.Sprintf("o-%d", i), fmt.Sprintf("order %d", i)), failed.Promise())
	}
	if err := cl.Flush(d.ctx); err != nil {
		return err
	}
	return failed.Err()
}

// printDeliveries prints the last two events: a batch and its retry.
func (d *demo) printDeliveries() {
	events := d.broker.Events()
	for _, e := range events[len(events)-2:] {
		fmt.Fprintf(d.out, "  sequences %-8s  attempt %d: %-28s %s\n", formatRange(e.FirstSequence, e.LastSequence), e.Attempt, e.ResultText(), e.ResponseText())
	}
}
