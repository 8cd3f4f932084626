package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/web"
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
			if err := output.print(cmd, web.NewVerdict(v, nil), strings.Join(text.Wrap("", v.String(), columns(out)), "\n")); err != nil {
				return err
			}
			if err := showSweep(cmd.Context(), out); err != nil && cmd.Context().Err() == nil {
				return fmt.Errorf("the demo failed: %w", err)
			}
			return verdictExitCode(v).asError()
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
func runDemo(ctx context.Context, out io.Writer, seed uint64) (v fencepost.Verdict, err error) {
	b, err := fencepost.Run(fencepost.Seed(seed), fencepost.Topic(sequencesTopic, 1), fencepost.Topic(ordersTopic, 1))
	if err != nil {
		return v, err
	}
	defer b.Close()
	fmt.Fprintf(out, "Kafka at %s, seed %d\n\n", b.Addr(), b.Seed())
	d := demo{ctx: ctx, out: out, broker: b}
	for _, part := range []func() error{d.showSequenceCheck, d.showLostAcks} {
		if err := part(); ctx.Err() != nil {
			break // interrupted: the verdict is on what was written so far
		} else if err != nil {
			return v, fmt.Errorf("the demo failed: %w", err)
		}
	}
	return b.Verdict(context.WithoutCancel(ctx), fencepost.Query{Topics: []string{ordersTopic}, Final: true})
}

type demo struct {
	ctx    context.Context
	out    io.Writer
	broker *fencepost.Broker
}

// showSequenceCheck sends batches with chosen epochs and sequence numbers.
func (d *demo) showSequenceCheck() error {
	fmt.Fprint(d.out, "An idempotent producer numbers its records.\nThe broker uses the numbers to recognize retries:\n\n")
	fmt.Fprintf(d.out, "  %-27s %-6s %-10s %s\n", "batch", "epoch", "sequences", "result")
	cl, err := kgo.NewClient(kgo.SeedBrokers(d.broker.Addr()), kgo.MaxVersions(versionsWithTopicNames()))
	if err != nil {
		return err
	}
	defer cl.Close()
	init := kmsg.NewPtrInitProducerIDRequest()
	init.ProducerID, init.ProducerEpoch = -1, -1
	id, err := init.RequestWith(d.ctx, cl)
	if err != nil {
		return err
	}
	for _, batch := range []struct {
		epoch       int16
		first, last int32
		description string
	}{
		{0, 0, 2, "three records"},
		{0, 3, 4, "two more"},
		{0, 3, 4, "the same two again: a retry"},
		{0, 7, 7, "5 and 6 are missing"},
		{1, 7, 7, "new epoch, not from 0"},
		{1, 0, 0, "new epoch, from 0"},
		{0, 5, 5, "old epoch: a zombie"},
	} {
		if err := d.send(cl, id.ProducerID, batch.epoch, batch.first, batch.last); err != nil {
			return err
		}
		events := d.broker.Events()
		last := events[len(events)-1]
		fmt.Fprintf(d.out, "  %-27s %-6d %-10s %s\n", batch.description, batch.epoch, formatRange(batch.first, batch.last), last.ResultText())
	}
	fmt.Fprintln(d.out)
	return nil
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
func (d *demo) send(cl *kgo.Client, producerID int64, epoch int16, first, last int32) error {
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, 10_000
	t := kmsg.NewProduceRequestTopic()
	t.Topic = sequencesTopic
	p := kmsg.NewProduceRequestTopicPartition()
	p.Records = encodeBatch(producerID, epoch, first, last)
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	_, err := req.RequestWith(d.ctx, cl.Broker(1))
	return err
}

// encodeBatch encodes a batch whose records have the sequence numbers first to last.
func encodeBatch(producerID int64, epoch int16, first, last int32) []byte {
	var records []byte
	for s := first; s <= last; s++ {
		r := kmsg.NewRecord()
		r.OffsetDelta, r.Value = s-first, fmt.Appendf(nil, "record %d of epoch %d", s, epoch)
		r.Length = int32(len(r.AppendTo(nil)) - 1) // without the one byte of the length itself
		records = r.AppendTo(records)
	}
	b := kmsg.NewRecordBatch()
	b.Magic, b.PartitionLeaderEpoch = 2, -1
	b.ProducerID, b.ProducerEpoch, b.FirstSequence = producerID, epoch, first
	b.NumRecords, b.LastOffsetDelta = last-first+1, last-first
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
