package simulation

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// drawCrashPlan draws a plan with one to three brokers that crash and come back, by rule and by hand.
func drawCrashPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 4))
	draw, apis := drawPlan, []string{"produce"}
	if chance(r, 50) {
		draw, apis = drawTransactionPlan, append(apis, transactionAPIs...)
	}
	p := draw(seed)
	p.brokers, p.slow = oneOf(r, 1, 2, 3, 3), oneOf(r, 0, 20*time.Millisecond)
	p.rules = p.rules[:min(len(p.rules), r.IntN(3))]
	for range r.IntN(3) {
		action := oneOf(r, "crash", "crash 5ms", "crash 50ms", "crash 500ms", "crash 1s detect=200ms", "crash 60ms detect=50ms")
		if p.brokers > 1 && chance(r, 40) {
			action = "move"
		}
		rule := drawConditions(r, p.partitions, action, oneOf(r, "before", "after", "after"), oneOf(r, apis...))
		p.rules = append(p.rules, strings.Replace(rule, "times=all", "times=3", 1))
	}
	within := int64(oneOf(r, 20*time.Millisecond, time.Second, 10*time.Second))
	for range r.IntN(3) {
		e := event{
			what: crashBroker, at: time.Duration(r.Int64N(within)), node: cluster.FirstNode + r.Int32N(int32(p.brokers)), partition: r.Int32N(p.partitions),
			crash: cluster.Crash{Detect: oneOf[time.Duration](r, 0, 50*time.Millisecond, 50*time.Millisecond), Down: oneOf(r, 5*time.Millisecond, 50*time.Millisecond, time.Second)},
		}
		if p.brokers > 1 && chance(r, 50) {
			e.what = oneOf(r, moveLeader, moveCoordinator, electLeaders)
		}
		p.events = append(p.events, e)
	}
	sortEvents(p.events)
	p.replicas, p.minInSync = oneOf[int16](r, 0, 0, 1), oneOf(r, 0, 0, 2)
	p.rules = append([]string{drawCountedRule(r, p.brokers)}, p.rules...)
	if chance(r, 20) {
		p.rules = append(p.rules, oneOf(r, "hold before produce name=", "hold after produce name=")+heldRule)
	}
	return p
}

// slowDown makes every second Produce and EndTxn request so slow that its broker may crash before it is done.
func (w *world) slowDown(next wire.Handler) wire.Handler {
	if w.plan.slow == 0 {
		return next
	}
	var n atomic.Int64
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if api := kmsg.Key(req.Body.Key()); (api == kmsg.Produce || api == kmsg.EndTxn) && n.Add(1)%2 == 0 {
			<-time.After(w.plan.slow)
		}
		return next.Handle(ctx, req)
	})
}

// Brokers returns the number of brokers.
func (w *world) Brokers() int { return w.Broker.Brokers() }

// CheckMove allows rules with the action move. With the next methods a world is a fault.Cluster.
func (w *world) CheckMove() error { return nil }

func (w *world) HasOneBroker() bool { return w.Brokers() == 1 }

func (w *world) Reelect(tp wire.TopicPartition) { w.Broker.Reelect(tp.Topic, tp.Partition) }

func (w *world) NameLeaders(req *wire.Request, resp *kmsg.ProduceResponse) {
	w.Broker.NameLeaders(req, resp)
}

// CrashNode crashes a broker and starts it again.
func (w *world) CrashNode(node int32, c cluster.Crash, cause wire.Firing) {
	w.truth.mu.Lock()
	defer w.truth.mu.Unlock()
	if w.truth.down.Has(node) {
		return
	}
	w.result.counts["crashes"]++
	w.truth.crashed(node, cause.Rule)
	w.Journal.BrokerCrashed(cause.Rule)
	crash := (*wire.Server).CrashBroker
	if w.bug != nil && w.bug.crash != nil {
		crash = w.bug.crash
	}
	crash(w.Server, node, cause)
	detect := min(c.Detect, c.Down)
	w.outages.Go(func() {
		<-time.After(detect)
		w.changeLeaders(func() {
			w.truth.alive = w.truth.alive.Without(node)
			w.Journal.LeadersMoved(w.Broker.SetAlive(node, false))
		})
		<-time.After(c.Down - detect)
		w.changeLeaders(func() {
			w.truth.down, w.truth.alive = w.truth.down.Without(node), w.truth.alive.With(node)
			w.Server.StartBroker(node)
			w.Broker.SetAlive(node, true)
		})
	})
}

// MoveLeaderOf lets the next broker lead a partition.
func (w *world) MoveLeaderOf(tp wire.TopicPartition) bool {
	return w.move("leaders moved", func() error { return w.Broker.MoveLeader(tp.Topic, tp.Partition, 0) })
}

// MoveCoordinatorOf lets the next broker coordinate a group or a transactional id.
func (w *world) MoveCoordinatorOf(group, txn string) bool {
	return w.move("coordinators moved", func() error { return w.Broker.MoveCoordinator(group, txn) })
}

func (w *world) move(what string, move func() error) (moved bool) {
	w.changeLeaders(func() {
		if moved = move() == nil; moved {
			w.result.counts[what]++
			w.Journal.LeadersMoved(1, nil)
		}
	})
	return moved
}

// electLeaders lets the preferred leaders lead again, as far as they are alive.
func (w *world) electLeaders() {
	w.changeLeaders(func() {
		simtest.Ask(w.handler, &kmsg.ElectLeadersRequest{Version: 2})
		for _, p := range w.leaders() {
			if w.truth.alive.Has(p.Replicas[0]) && p.Leader != p.Replicas[0] {
				w.problem("wrong election", "%+v", p)
			}
		}
	})
}

// changeLeaders calls change, after which other brokers may lead.
func (w *world) changeLeaders(change func()) {
	w.truth.locked(func() {
		before := w.truth.leaders
		change()
		w.truth.leaders = w.leaders()
		for i, p := range w.truth.leaders {
			isr, moved := w.truth.alive.Filter(p.Replicas), p.Leader != before[i].Leader
			led := slices.Contains(isr, p.Leader) || len(isr) == 0 && p.Leader == cluster.NoLeader
			if !led || !slices.Equal(p.ISR, isr) || moved != (p.LeaderEpoch > before[i].LeaderEpoch) {
				w.problem("wrong leader", "%+v after %+v, and the brokers %v are alive", p, before[i], w.truth.alive.IDs())
			}
		}
	})
}

// leaders returns the leader and the replicas of each partition.
func (w *world) leaders() []kmsg.MetadataResponseTopicPartition {
	resp := simtest.Ask(w.handler, simtest.LeaderOf(0).Request())
	return resp.(*kmsg.MetadataResponse).Topics[0].Partitions
}

// crashed records that a broker crashed, which ends its connections.
func (t *truth) crashed(node int32, rule string) {
	t.down, t.crashes = t.down.With(node), append(t.crashes, time.Now())
	t.fired[rule] = true
	for _, l := range t.links {
		l.crashed = l.crashed || l.Node == node
	}
}
