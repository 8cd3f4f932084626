package kafkatest

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Workload counts what a program sends without faults.
//
//	Produces, Inits int                // Produce requests that are no retries, and InitProducerId requests
//	HandledProduces, HandledInits int  // those that no fault rule has kept from the broker
//	Commits, TxnEnds int               // OffsetCommit and EndTxn requests
//	Records map[string]uint64          // by topic
//	Contents map[string]struct         // a checksum of those records
//	    Records, Sum uint64
//	Brokers int                        // 0 for a single one
//	Upstream bool                      // the brokers are those of a real cluster
type Workload = ended.Workload

// CountWorkload lets Broker.Workload count what a program sends.
func CountWorkload() Option {
	return func(c *server.Config) error { c.Counts = true; return nil }
}

// Workload returns what the program has sent so far. It needs the option CountWorkload.
func (b *Broker) Workload() Workload {
	n, _ := b.server.Counter.Counts()
	w := Workload{
		Produces: n[kmsg.Produce].Arrived, HandledProduces: n[kmsg.Produce].Handled,
		Inits: n[kmsg.InitProducerID].Arrived, HandledInits: n[kmsg.InitProducerID].Handled,
		Commits: n[kmsg.OffsetCommit].Arrived, TxnEnds: n[kmsg.EndTxn].Arrived,
	}
	if n := len(b.server.Backend.Nodes()); n > 1 {
		w.Brokers = n
	}
	retried := b.server.Backend.RetriedInits() // in other runs, a real cluster may not make the client try again
	w.Upstream, w.Inits, w.HandledInits = b.server.Backend.IsReal(), w.Inits-retried, w.HandledInits-retried
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, c := range b.server.Journal.Counts() {
		w.Records[topic] = c.Records - c.Aborted
		if contents, err := b.server.Journal.Contents(context.Background(), topic); err == nil {
			w.Contents[topic] = contents
		}
	}
	return w
}

// ExpectWorkload expects the records of the workload in each topic, or as many as it has if their contents differ. The program must have
// ended. It expects nothing if there are other topics, because some programs use new names in each run.
func (b *Broker) ExpectWorkload(w Workload) {
	for _, topic := range b.server.Journal.Topics() {
		if _, known := w.Records[topic]; !known {
			return
		}
	}
	for topic, n := range w.Records {
		b.Expect(topic, n)
		b.server.Journal.CompareContents(context.Background(), topic, w.Contents[topic])
	}
}
