package fencepost

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Workload counts what a program sends without faults: its Produces, Inits (InitProducerId), Commits (OffsetCommit)
// and TxnEnds (EndTxn), and the Records of each topic.
type Workload = sweep.Workload

// CountWorkload lets Broker.Workload count what a program sends.
func CountWorkload() Option {
	return func(c *config) error { c.traced = true; return nil }
}

// OnKill sets what the fault action kill does: kill ends the client at once. The request of the rule waits until it returns,
// and then gets no response. Without this option, a rule with that action is an error.
func OnKill(kill func()) Option {
	return func(c *config) error { c.kill = kill; return nil }
}

// Workload returns what the program has sent so far. It needs the option CountWorkload.
func (b *Broker) Workload() (w Workload) {
	requests := b.trace.State().Requests
	w.Produces, w.HandledProduces = requests[kmsg.Produce].Arrived, requests[kmsg.Produce].Handled
	w.Inits, w.HandledInits = requests[kmsg.InitProducerID].Arrived, requests[kmsg.InitProducerID].Handled
	w.Commits, w.TxnEnds = requests[kmsg.OffsetCommit].Arrived, requests[kmsg.EndTxn].Arrived
	if n := len(b.broker.Nodes()); n > 1 {
		w.Brokers = n
	}
	if b.gateway != nil { // in other runs, the cluster may not make the client try again
		w.Upstream = true
		w.Inits -= b.gateway.RetriedInits()
		w.HandledInits -= b.gateway.RetriedInits()
	}
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, c := range b.journal.Counts() {
		w.Records[topic] = c.Records - c.Aborted
		if contents, err := b.journal.Contents(context.Background(), topic); err == nil {
			w.Contents[topic] = contents
		}
	}
	return w
}

// ExpectWorkload expects the records of the workload in each topic, or as many as it has if their contents differ. The program must have
// ended. It expects nothing if there are other topics, because some programs use new names in each run.
func (b *Broker) ExpectWorkload(w Workload) {
	for _, topic := range b.journal.Topics() {
		if _, known := w.Records[topic]; !known {
			return
		}
	}
	for topic, n := range w.Records {
		b.Expect(topic, n)
		b.journal.CompareContents(context.Background(), topic, w.Contents[topic])
	}
}

// sweepAccess makes a Broker a sweep.Broker. The alias keeps the embedded field private.
type sweepAccess = sweep.Access

func (b *Broker) newSweepAccess() sweepAccess {
	b.trace.TopicName = b.broker.TopicName
	return sweep.NewAccess(sweep.Internals{
		Upstream: b.gateway != nil, Trace: b.trace, Criteria: b.journal.Criteria, ReadBack: b.journal.ReadBack, Write: b.write, WithClient: b.withClient,
		Attached:          b.tests.inSweep,
		DisableCompaction: b.disableCompaction,
		CreateTopic: func(name string, partitions int32, configs map[string]string) error {
			err := b.broker.CreateTopic(name, partitions, configs)
			if err != nil && slices.ContainsFunc(b.topics(), func(t web.Topic) bool { return t.Name == name }) {
				return nil
			}
			return err
		},
	})
}
