package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
)

const (
	inputTopic = "input"   // consumers read it, and transactions commit offsets for it
	drainTime  = time.Hour // longer than all delays of a history
)

// A world has the brokers and their clients.
type world struct {
	*simtest.World
	plan      plan
	bug       *bug
	handler   wire.Handler // the broker, with the bug if it has one
	counted   ruleCount
	throttles map[string]time.Duration // by rule
	truth     *truth
	result    *result
	clients   sync.WaitGroup
	outages   sync.WaitGroup
	ended     chan struct{} // closed when all clients have ended
}

// A result is what the checks found out about one history.
type result struct {
	plan     plan
	counts   map[string]int
	problems map[string]string // the first detail of each, by its name
	flaws    flaw              // of all intents
	early    []earlyVerdict
	final    verdict.Topic // on all topics that exist
	story    string        // only if there are problems, or if the plan asks for it
}

// problem records that something differs from the truth. The caller holds the lock of the truth.
func (w *world) problem(name, format string, args ...any) {
	if w.result.problems[name] == "" {
		w.result.problems[name] = fmt.Sprintf(format, args...)
	}
}

// play plays the history of a plan and judges the verdict. The bug is nil but for
// TestPlantedBugs.
func play(t *testing.T, p plan, b *bug) (r *result) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, p, b)
		w.start(t)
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
		if err := w.Drain(drainTime); err != nil {
			w.truth.locked(func() { w.problem("connections are still open", "after %v", drainTime) })
		}
		stop()
		w.truth.locked(w.checkLog)
		w.truth.locked(w.checkRules)
		w.askFinal()
		w.Close()
		w.outages.Wait()
		simtest.Pause(time.Minute) // for the timers of planted bugs
		r = w.result
	})
	return r
}

func newWorld(t *testing.T, p plan, b *bug) *world {
	w := &world{plan: p, bug: b, truth: newTruth(), result: &result{plan: p, counts: map[string]int{}, problems: map[string]string{}}, ended: make(chan struct{})}
	var sessions wire.Handler
	var criteria verdict.Criteria
	if p.identity != "" {
		var err error
		if criteria.Identity, err = criteria.Identity.With(simtest.Topic + ":" + p.identity); err != nil {
			t.Fatal(err)
		}
	}
	w.World = simtest.NewWorld(simtest.Options{
		Seed: p.seed, Brokers: p.brokers, Criteria: criteria, Accept: w.accept,
		BeforeBroker: func(broker wire.Handler) wire.Handler {
			w.handler = b.inBroker(w, broker)
			return w.slowDown(w.truth.watchBroker(w.watchCluster(w.handler)))
		},
		BeforeFaults: w.watchRules,
		BeforeSessions: func(next wire.Handler) wire.Handler {
			sessions = b.below(next)
			return sessions
		},
		BeforeJournal: func(journal wire.Handler) wire.Handler { return w.truth.watchResponses(b.above(journal, sessions)) },
	})
	w.Faults.Cluster = w
	if b != nil && b.setUp != nil {
		b.setUp(w)
	}
	if err := errors.Join(w.createTopic(simtest.Topic), w.createTopic(inputTopic)); err != nil {
		t.Fatal(err)
	}
	w.truth.leaders, w.truth.alive, w.truth.minInSync = w.leaders(), cluster.FirstBrokers(w.Brokers()), p.minInSync
	return w
}

// start writes the input, adds the fault rules, and starts the programs.
func (w *world) start(t *testing.T) {
	var programs []func()
	for _, p := range w.plan.clients {
		switch c := newClient(w, p); {
		case p.consumes:
			programs = append(programs, newConsumer(newTransactor(c)).run)
		case p.transactional:
			programs = append(programs, newTransactor(c).run)
		default:
			programs = append(programs, c.run)
		}
	}
	w.truth.locked(func() { w.truth.steps = nil })
	if err := w.addRules(); err != nil {
		t.Fatal(err)
	}
	for _, run := range programs {
		w.clients.Go(run)
	}
}

// accept checks that a client can connect to a broker unless that is down.
func (w *world) accept(conn *simtest.Conn, serve func() error) (err error) {
	w.truth.locked(func() {
		w.truth.links[conn.Number] = &link{Conn: conn}
		if err = serve(); (err != nil) != w.truth.down.Has(conn.Node) {
			w.problem("wrong connection", "to broker %d: %v, and the brokers %v are down", conn.Node, err, w.truth.down.IDs())
		}
	})
	return err
}

// verdict asks for a verdict and lets judge compare it with the truth. A panic is a
// problem like any other, so that the other seeds are played.
func (w *world) verdict(q verdict.Query, judge func(verdict.Report)) {
	r, err := verdict.Report{}, error(nil)
	defer func() {
		if p := recover(); p != nil || err != nil {
			w.truth.locked(func() { w.problem("no verdict", "%v, panic %v\n%s", err, p, debug.Stack()) })
		}
	}()
	if r, err = w.Journal.Verdict(context.Background(), q); err != nil {
		return
	}
	if w.bug != nil && w.bug.report != nil {
		w.bug.report(&r)
	}
	w.truth.locked(func() { judge(r) })
}

// askFinal asks for the verdict after all programs have ended.
func (w *world) askFinal() {
	q, report := verdict.Query{Final: true, Ordered: w.plan.ordered}, verdict.Report{}
	if want, _ := w.truth.wanted(); w.plan.counted {
		q.Records = map[string]uint64{simtest.Topic: uint64(want)}
	}
	w.verdict(q, func(r verdict.Report) {
		report, w.result.final = r, joined(r, false)
		w.judgeTopics(r)
	})
	if len(w.result.problems) > 0 || w.plan.traced {
		w.truth.locked(func() { w.result.story = w.story(report.String()) })
	}
}

// askNow asks for verdicts while the clients run.
func (w *world) askNow() {
	random := rand.New(rand.NewPCG(w.plan.seed, 1<<32))
	for range w.plan.verdicts {
		within := oneOf(random, 100*time.Millisecond, 2*time.Second, 10*time.Second)
		if w.plan.certain {
			within /= 20 // more often, so that it meets each state of a retry
		}
		select {
		case <-w.ended:
			return
		case <-time.After(time.Duration(random.Int64N(int64(within)))):
		}
		asked := time.Now()
		w.verdict(verdict.Query{}, func(r verdict.Report) { w.judgeEarly(earlyVerdict{joined(r, false), asked}) })
	}
}
