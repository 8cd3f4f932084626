package histories

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An outage is a crash of the broker that leads all partitions, or another leader without a crash.
type outage struct {
	after  time.Duration // since the last one
	move   bool
	detect time.Duration // until another broker leads
	down   time.Duration // until the broker is back
}

func (o outage) String() string {
	if o.move {
		return fmt.Sprintf("after %s the leader moves", o.after)
	}
	return fmt.Sprintf("after %s the leader crashes for %s, noticed after %s", o.after, o.down, o.detect)
}

func generateOutages(r *rand.Rand) (brokers int, all []outage) {
	millis := func(most int) time.Duration { return time.Duration(r.IntN(most)) * time.Millisecond }
	brokers = oneOf(r, 1, 1, 3)
	for range r.IntN(4) {
		all = append(all, outage{after: millis(oneOf(r, 30, 300, 3000)), move: brokers > 1 && r.IntN(2) == 0, detect: millis(50), down: millis(500)})
	}
	return brokers, all
}

// createTopic creates the topic with the same replicas for each partition, so that one broker leads
// all of them.
func (w *world) createTopic() {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, -1, -1
	for n := range w.plan.partitions {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{
			Partition: n, Replicas: cluster.FirstBrokers(w.plan.brokers).IDs(),
		})
	}
	if err := w.CreateTopic(t); err != nil {
		w.addProblem("creating the topic: %v", err)
	}
}

// leader returns the broker that leads, or the first one while there is none.
func (w *world) leader() int32 { return max(w.Broker.Partitions()[0].Leader, cluster.FirstNode) }

// failBrokers carries out the outages of the plan.
func (w *world) failBrokers() {
	for _, o := range w.plan.outages {
		simtest.Pause(o.after)
		leader := w.leader()
		if o.move {
			for n := range w.plan.partitions {
				if err := w.Broker.MoveLeader(topic, n, 0); err != nil {
					w.addProblem("moving a leader: %v", err)
				}
			}
			continue
		}
		w.Server.CrashBroker(leader, wire.Firing{Rule: o.String()})
		w.checkNothingAppended(o.detect)
		w.Broker.SetAlive(leader, false)
		if w.plan.brokers == 1 {
			w.checkNothingAppended(o.down)
		} else {
			simtest.Pause(o.down)
		}
		w.Server.StartBroker(leader)
		w.Broker.SetAlive(leader, true)
	}
}

// checkNothingAppended waits while no broker leads the partitions. The batches that the crashed
// broker was handling must not be appended.
func (w *world) checkNothingAppended(wait time.Duration) {
	before := w.logEnds()
	simtest.Pause(wait)
	for n, end := range w.logEnds() {
		if end != before[n] {
			w.addProblem("partition %d ended at %d when its broker crashed, and at %d while it was down", n, before[n], end)
		}
	}
}

func (w *world) logEnds() (ends []int64) {
	for n := range w.plan.partitions {
		ends = append(ends, offsetOf(w.sendDirectly(listOffsetsRequest(n, simtest.Latest))))
	}
	return ends
}

// slowdown makes some Produce requests take so long that their broker may crash meanwhile.
func slowdown(next wire.Handler) wire.Handler {
	return everyNth(4, func(next wire.Handler, req *wire.Request) wire.Reply {
		simtest.Pause(20 * time.Millisecond)
		return next.Handle(context.Background(), req)
	})(next)
}
