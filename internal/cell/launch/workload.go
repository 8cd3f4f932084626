package launch

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CountWorkload is the option of a broker that lets Workload count what a program sends.
func CountWorkload(c *server.Config) error {
	c.Counts = true
	return nil
}

// Workload returns what the program has sent so far. It needs the option CountWorkload.
func Workload(b server.Broker) ended.Workload {
	s := server.Of(b)
	n, _ := s.Counter.Counts()
	w := ended.Workload{
		Produces: n[kmsg.Produce].Arrived, HandledProduces: n[kmsg.Produce].Handled,
		Inits: n[kmsg.InitProducerID].Arrived, HandledInits: n[kmsg.InitProducerID].Handled,
		Commits: n[kmsg.OffsetCommit].Arrived, TxnEnds: n[kmsg.EndTxn].Arrived,
	}
	if n := len(s.Backend.Nodes()); n > 1 {
		w.Brokers = n
	}
	retried := s.Backend.RetriedInits() // in other runs, a real cluster may not make the client try again
	w.Upstream, w.Inits, w.HandledInits = s.Backend.IsReal(), w.Inits-retried, w.HandledInits-retried
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, c := range s.Journal.Counts() {
		w.Records[topic] = c.Records - c.Aborted
		if contents, err := s.Journal.Contents(context.Background(), topic); err == nil {
			w.Contents[topic] = contents
		}
	}
	return w
}

// ExpectWorkload expects the records of the workload in each topic, or as many as it has if their contents differ. The program must have
// ended. It expects nothing if there are other topics, because some programs use new names in each run.
func ExpectWorkload(b server.Broker, w ended.Workload) {
	s := server.Of(b)
	for _, topic := range s.Journal.Topics() {
		if _, known := w.Records[topic]; !known {
			return
		}
	}
	for topic, n := range w.Records {
		s.Journal.Expect(topic, n)
		s.Journal.CompareContents(context.Background(), topic, w.Contents[topic])
	}
}
