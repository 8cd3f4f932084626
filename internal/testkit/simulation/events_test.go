package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An event happens to the brokers, the topic or the journal while clients run.
type event struct {
	what      string
	at        time.Duration
	node      int32         // the broker that crashes
	crash     cluster.Crash // how
	partition int32         // whose leader moves
}

const (
	resetJournal    = "reset of the journal"
	deleteRecords   = "records deleted"
	deleteTopic     = "topic deleted and created again"
	crashBroker     = "crash by hand"
	moveLeader      = "move by hand"
	moveCoordinator = "move of coordinators by hand"
	electLeaders    = "election of the preferred leaders"
)

// drawEventPlan draws a plan with events, and maybe with retention.
func drawEventPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 3))
	p := oneOf(r, drawPlan, drawEqualPlan)(seed)
	p.drawEvents(r)
	return p
}

func (p *plan) drawEvents(r *rand.Rand) {
	for n := range p.clients {
		p.clients[n].ReusesSequences = false // after a reset nobody knows who had the sequence number first
	}
	within := int64(oneOf(r, 100*time.Millisecond, time.Second, 10*time.Second))
	for _, what := range [][]string{{resetJournal}, {deleteRecords}, {deleteTopic}, {resetJournal, deleteRecords}, {deleteTopic, resetJournal}, {deleteRecords, deleteTopic}, {}}[r.IntN(7)] {
		p.events = append(p.events, event{what: what, at: time.Duration(r.Int64N(within))})
	}
	p.retention = len(p.events) == 0 || chance(r, 20)
	sortEvents(p.events)
}

func (e event) beginsEra() bool { return e.what == resetJournal || e.what == deleteTopic }

func sortEvents(all []event) { slices.SortFunc(all, func(a, b event) int { return int(a.at - b.at) }) }

// createTopic creates a topic. With retention it keeps records for a short time.
func (w *world) createTopic(name string) error {
	configs := map[string]string{"min.insync.replicas": strconv.Itoa(max(w.plan.minInSync, 1))}
	if w.plan.retention {
		configs["retention.ms"] = "100"
	}
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, w.plan.partitions, cmp.Or(w.plan.replicas, -1)
	for name, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	return w.CreateTopic(topic)
}

// runEvents lets the events of the plan happen.
func (w *world) runEvents() {
	for _, e := range w.plan.events {
		<-time.After(time.Until(w.Began.Add(e.at)))
		w.truth.locked(func() { w.result.counts[e.what]++ })
		w.truth.note("%s", e.what)
		switch e.what {
		case crashBroker:
			w.CrashNode(e.node, e.crash, wire.Firing{Rule: crashBroker})
		case moveLeader:
			w.MoveLeaderOf(wire.TopicPartition{Topic: simtest.Topic, Partition: e.partition})
		case moveCoordinator:
			w.MoveCoordinatorOf("", "c1-txn-0")
			w.MoveCoordinatorOf("c1-group", "")
		case electLeaders:
			w.electLeaders()
		case resetJournal:
			w.truth.locked(func() { w.truth.beginEra(); w.truth.deleted, w.truth.lastReset = nil, time.Now() })
			w.Journal.Reset()
		case deleteRecords:
			all := map[int32]int64{}
			for n := range w.plan.partitions {
				all[n] = simtest.Latest
			}
			w.administer(simtest.DeleteRecordsRequest(all))
		case deleteTopic:
			w.administer(&kmsg.DeleteTopicsRequest{Version: 3, TopicNames: []string{simtest.Topic}})
			if err := w.createTopic(simtest.Topic); err != nil {
				panic(err)
			}
		}
	}
}

// administer sends a request over a connection of its own.
func (w *world) administer(req kmsg.Request) {
	conn := w.Dial("admin", cluster.FirstNode, simtest.Network{Latency: time.Microsecond})
	defer conn.Close()
	if conn.Ask(req, time.Minute) == nil {
		panic("no response")
	}
}

// An era is what a verdict can know of all intents: what arrived since the last reset of
// the journal and for the present topic.
type era struct {
	deliveries [][]*delivery
	stored     [][]position
	log        map[slot]*intent
}

// beginEra forgets what arrived, and returns it. Requests in flight belong to no era.
func (t *truth) beginEra() *era {
	old := &era{log: t.log}
	t.eraBegan = time.Now()
	for _, i := range t.intents {
		var before, after []*delivery
		for _, d := range i.deliveries {
			switch {
			case !d.hasArrived():
				after = append(after, d)
			case d.responded.IsZero():
				d.ignored = true
			default:
				before = append(before, d)
			}
		}
		inFlight := slices.ContainsFunc(i.history(), func(d *delivery) bool { return d.responded.IsZero() })
		i.arrivedEarlier = i.arrivedEarlier || i.arrived()
		i.spansEras = i.spansEras || i.inTxn && i.arrived() && (i.open || inFlight)
		stored := slices.DeleteFunc(i.stored, func(p position) bool { // all that stored it were in flight
			return !slices.ContainsFunc(before, func(d *delivery) bool {
				return d.base >= 0 && d.slotOf(i) == p.slot
			})
		})
		old.deliveries, old.stored = append(old.deliveries, before), append(old.stored, stored)
		i.deliveries, i.stored = after, nil
	}
	return old
}

// ignore forgets a delivery that was waiting on its connection when the journal was reset.
func (d *delivery) ignore() {
	d.ignored = true
	for _, i := range d.Records {
		i.deliveries = slices.DeleteFunc(i.deliveries, func(other *delivery) bool { return other == d })
		i.spansEras, i.arrivedEarlier = i.inTxn, true
	}
}

// judgeTopics compares the last verdict on each topic with the truth.
func (w *world) judgeTopics(r verdict.Report) {
	w.judgeEarlyFindings()
	w.judgeFinal(joined(r, false))
	old := w.truth.deleted
	if old == nil {
		return
	}
	swap := func() {
		for n, i := range w.truth.intents[:len(old.stored)] {
			i.deliveries, old.deliveries[n] = old.deliveries[n], i.deliveries
			i.stored, old.stored[n] = old.stored[n], i.stored
			i.arrivedEarlier = true // or later, in the new topic
		}
		w.truth.log, old.log = old.log, w.truth.log
	}
	swap()
	defer swap()
	w.judgeFinal(joined(r, true))
}
