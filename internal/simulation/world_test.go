package simulation

import (
	"bufio"
	"context"
	"errors"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/fetchsession"
	"github.com/fencepostmq/fencepost/internal/journal"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

const (
	topicName  = "orders"
	inputTopic = "input"   // transactions commit offsets for it
	drainTime  = time.Hour // longer than all delays of a history
)

// A world has the brokers and their clients.
type world struct {
	plan      plan
	bug       *bug
	broker    *broker.Broker
	handler   wire.Handler // the broker, with the bug if it has one
	faults    *fault.Injector
	counted   ruleCount
	throttles map[string]time.Duration // by rule
	journal   *journal.Journal
	server    *wire.Server
	truth     *truth
	result    result
	began     time.Time
	clients   sync.WaitGroup
	outages   sync.WaitGroup
	ended     chan struct{} // closed when all clients have ended
}

// play plays the history of a plan and judges the verdict. The bug is nil but for
// TestPlantedBugs.
func play(t *testing.T, p plan, b *bug) (r *result) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, p, b)
		for _, c := range p.clients {
			client := newClient(w, c)
			if c.transactional {
				w.clients.Go((&transactor{client: client, unconfirmed: map[int64][]*batch{}}).run)
			} else {
				w.clients.Go(client.run)
			}
		}
		var observers sync.WaitGroup
		observers.Go(w.askNow)
		observers.Go(w.runEvents)
		if p.brokers > 0 {
			observers.Go(w.runMember)
		}
		fired, stop := context.WithCancel(context.Background())
		w.outages.Go(func() { w.releaseHeld(fired) })
		w.clients.Wait()
		close(w.ended)
		observers.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), drainTime)
		defer cancel()
		if err := w.server.Drain(ctx); err != nil {
			w.truth.locked(func() { w.problem("connections are still open", nil, &verdict.Topic{}, "after %v", drainTime) })
		}
		stop()
		w.truth.locked(w.checkLog)
		w.truth.locked(w.checkRules)
		if *seed != 0 {
			for _, i := range w.truth.intents {
				t.Log(i.describe())
			}
		}
		w.verdict(verdict.Query{Final: true}, w.checkTopics)
		w.server.Shutdown(ctx)
		w.journal.Close()
		w.outages.Wait()
		<-time.After(time.Second) // for what is still on its way
		r = &w.result
	})
	return r
}

func newWorld(t *testing.T, p plan, b *bug) *world {
	w := &world{plan: p, bug: b, broker: broker.New(broker.Options{Seed: p.seed, Brokers: p.brokers}), truth: newTruth(), result: result{counts: map[string]int{}}, began: time.Now(), ended: make(chan struct{})}
	w.handler = b.inBroker(w, w.broker)
	w.faults = fault.New(p.seed, w.slowDown(w.truth.watchBroker(w.watchCluster(w.handler))))
	w.faults.Cluster = w
	next := b.below(wire.DropAfterCrash(fetchsession.New(w.watchRules(w.faults), w.broker.TopicName)))
	w.journal = journal.New(next, journal.Options{Seed: p.seed})
	w.server = wire.NewServer(w.truth.watchResponses(b.above(w.journal, next)), w.broker.TopicName, zap.NewNop())
	if err := errors.Join(w.createTopic(topicName), w.createTopic(inputTopic)); err != nil {
		t.Fatal(err)
	}
	w.truth.leaders, w.truth.alive, w.truth.minInSync = w.leaders(), cluster.FirstBrokers(w.Brokers()), p.minInSync
	if err := w.addRules(); err != nil {
		t.Fatal(err)
	}
	return w
}

// dial connects a client to a broker. It returns nil if that is down.
func (w *world) dial(client string, node int32, latency, delay time.Duration) *link {
	near, far := dialPipe(latency, delay)
	l := &link{Conn: near, latency: latency, node: node, client: client, responses: bufio.NewReader(near)}
	var err error
	w.truth.locked(func() {
		l.number = int32(len(w.truth.links))
		w.truth.links = append(w.truth.links, l)
		if err = w.server.ServeConn(far, wire.AdvertisedAddr{Node: node, Host: "simulation", Port: l.number}); (err != nil) != w.truth.down.Has(node) {
			w.problem("wrong connection", nil, &verdict.Topic{}, "to broker %d: %v, and the brokers %v are down", node, err, w.truth.down.IDs())
		}
	})
	if err != nil {
		near.Close()
		far.Close()
		return nil
	}
	return l
}

// verdict asks for a verdict and lets judge compare it with the truth. A panic is a
// problem like any other, so that the other seeds are played.
func (w *world) verdict(q verdict.Query, judge func(verdict.Report)) {
	r, err := verdict.Report{}, error(nil)
	defer func() {
		if p := recover(); p != nil || err != nil {
			w.truth.locked(func() { w.problem("no verdict", nil, &verdict.Topic{}, "%v, panic %v\n%s", err, p, debug.Stack()) })
		}
	}()
	if r, err = w.journal.Verdict(context.Background(), q); err != nil {
		return
	}
	if w.bug != nil && w.bug.report != nil {
		w.bug.report(&r)
	}
	judge(r)
}

// askNow asks for verdicts while the clients run.
func (w *world) askNow() {
	random := rand.New(rand.NewPCG(w.plan.seed, 1<<32))
	for range w.plan.verdicts {
		select {
		case <-w.ended:
			return
		case <-time.After(time.Duration(random.Int64N(int64(oneOf(random, 100*time.Millisecond, 2*time.Second, 10*time.Second))))):
		}
		asked := time.Now()
		w.verdict(verdict.Query{}, func(r verdict.Report) { w.checkNow(r, asked) })
	}
}
