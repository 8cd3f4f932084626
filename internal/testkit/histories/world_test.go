package histories

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topic = simtest.Topic

	// recoveryTime is how long producers have after the last fault. A producer that needs
	// longer never finishes.
	recoveryTime = time.Minute
	// drainTimeout is longer than any delay of a fault rule.
	drainTimeout = 3 * time.Hour
)

// A world is a broker with all its handlers, and the clients of one history.
type world struct {
	*simtest.World
	problems
	plan     plan
	target   wire.Handler // the broker, or the seeded bug in front of it
	recorder *recorder
	history  *history

	finalLogs map[int32]partitionLog // by partition

	running       sync.WaitGroup // all clients
	producing     sync.WaitGroup // producers
	producersDone chan struct{}  // closed when all producers have ended
	shuttingDown  chan struct{}  // closed when the shutdown starts
}

// A seededBug wraps the broker with a handler that has a bug.
type seededBug func(wire.Handler) wire.Handler

// noBug returns the broker itself.
func noBug(next wire.Handler) wire.Handler { return next }

// newWorld starts a broker with the same handlers as package fencepost. The recorder
// comes first, and a seeded bug is between the faults and the broker.
func newWorld(p plan, bug seededBug) *world {
	p.brokers = max(p.brokers, 1)
	w := &world{plan: p, history: newHistory(), producersDone: make(chan struct{}), shuttingDown: make(chan struct{})}
	w.World = simtest.NewWorld(simtest.Options{
		Seed: p.seed, Brokers: p.brokers,
		BeforeBroker: func(broker wire.Handler) wire.Handler {
			w.target = bug(broker)
			return slowdown(w.target)
		},
		BeforeJournal: func(journal wire.Handler) wire.Handler {
			w.recorder = newRecorder(journal)
			return w.recorder
		},
	})
	w.createTopic()
	for _, sentence := range p.rules {
		rule, err := fault.Parse(sentence)
		if err == nil {
			_, err = w.Faults.Add(rule)
		}
		if err != nil {
			w.addProblem("rule %q: %v", sentence, err)
		}
	}
	return w
}

// runHistory runs all clients in virtual time, and then checks the log.
func runHistory(t *testing.T, p plan, bug seededBug) (w *world) {
	synctest.Test(t, func(*testing.T) {
		w = newWorld(p, bug)
		w.start()
		w.producing.Wait()
		close(w.producersDone)
		w.running.Wait()
		if err := w.Drain(drainTimeout); err != nil {
			w.addProblem("connections still open after %s: %v", drainTimeout, err)
		}
		w.check()
		w.Close()
	})
	return w
}

// start starts all clients.
func (w *world) start() {
	w.running.Go(w.endFaults)
	w.running.Go(w.failBrokers)
	for i := range w.plan.producers {
		p := newProducerClient(w, w.plan.producers[i])
		w.history.producers = append(w.history.producers, p)
		w.producing.Go(p.run)
	}
	for i := range w.plan.consumers {
		w.running.Go(newConsumerClient(w, i).run)
	}
	if w.plan.deletions > 0 {
		w.running.Go(newRecordDeleter(w).run)
	}
	if w.plan.linearizability {
		w.running.Go(newLogObserver(w).run)
	}
}

// endFaults removes the fault rules after the plan's faultTime.
func (w *world) endFaults() {
	timer := time.NewTimer(w.plan.faultTime)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-w.shuttingDown:
	}
	w.Faults.Clear()
}

// faultsOver reports whether faultTime has passed.
func (w *world) faultsOver() bool { return time.Since(w.Began) >= w.plan.faultTime }

// timedOut reports whether recoveryTime has passed, too.
func (w *world) timedOut() bool { return time.Since(w.Began) >= w.plan.faultTime+recoveryTime }

// allProduced reports whether all producers have ended.
func (w *world) allProduced() bool {
	select {
	case <-w.producersDone:
		return true
	default:
		return false
	}
}

func (w *world) isShuttingDown() bool {
	select {
	case <-w.shuttingDown:
		return true
	default:
		return false
	}
}

// sendDirectly sends a request to the broker without faults. The recorder and the journal
// do not see it.
func (w *world) sendDirectly(req kmsg.Request) kmsg.Response { return simtest.Ask(w.target, req) }

// A partitionLog has all batches of a partition.
type partitionLog struct {
	start, end int64
	batches    []storedBatch
}

// readLog reads a partition directly from the broker.
func (w *world) readLog(partition int32) (v partitionLog) {
	v.start = offsetOf(simtest.Ask(w.Broker, listOffsetsRequest(partition, simtest.Earliest)))
	v.end = offsetOf(simtest.Ask(w.Broker, listOffsetsRequest(partition, simtest.Latest)))
	for offset := v.start; offset < v.end; {
		resp := simtest.Ask(w.Broker, fetchRequest(partition, offset))
		p := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
		got := batchesIn(partition, p.RecordBatches)
		if len(got) == 0 {
			w.addProblem("partition %d ends at %d, but a Fetch at %d returns no batch (code %d)", partition, v.end, offset, p.ErrorCode)
			return v
		}
		v.batches = append(v.batches, got...)
		offset = got[len(got)-1].end()
	}
	return v
}
