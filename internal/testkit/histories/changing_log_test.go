package histories

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These histories truncate and compact one partition. They compare it after each step with a model in which a replica that
// goes down keeps a copy of the log.

const (
	changingLogSteps = 80
	deleteRetention  = time.Minute
)

func TestChangingLog(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) ([]string, string) {
		h := runChangingLog(t, seed, noBug)
		return h.all(), strings.Join(h.steps, "\n")
	})
}

func TestChangingLogFindsSeededBugs(t *testing.T) {
	for name, bug := range map[string]seededBug{
		"a truncation keeps the producers":        rememberBatches,
		"a truncation keeps the leader epochs":    endEpochsLate,
		"compaction removes tombstones at once":   hideCompactedTombstones,
		"compaction forgets aborted transactions": forgetAbortedAfterGap,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(seededBugHistories) {
				if h := runChangingLog(t, seed+1, bug); len(h.all()) > 0 {
					t.Logf("found with seed %d: %s", seed+1, h.all()[0])
					return
				}
			}
			t.Errorf("not found by %d histories", seededBugHistories)
		})
	}
}

// An entry is one offset of the model's log.
type entry struct {
	key, value    string // a tombstone has no value
	producer      int
	sequence      int32
	marker        bool
	commit        bool      // of a marker
	removed       bool      // by compaction
	deleteHorizon time.Time // of a tombstone
}

func (e entry) String() string { return e.key + "=" + e.value }

// Producers 0 and 1 are idempotent, and the others have transactions.
const idempotentProducers, allProducers = 2, 4

type changingLog struct {
	problems
	r      *rand.Rand
	broker *broker.Broker
	target wire.Handler
	steps  []string

	log    []entry
	copies map[int32][]entry // of the replicas that are behind
	alive  cluster.Set
	late   []entry // markers that wait for a leader

	ids   [allProducers]simtest.ProducerID
	inTxn [allProducers]bool
}

func runChangingLog(t *testing.T, seed uint64, bug seededBug) (h *changingLog) {
	synctest.Test(t, func(*testing.T) {
		b := broker.New(broker.Options{Brokers: 3, Seed: seed})
		defer b.Close()
		h = &changingLog{
			r: rand.New(rand.NewPCG(seed, 2)), broker: b, target: bug(b),
			copies: map[int32][]entry{}, alive: cluster.FirstBrokers(3),
		}
		h.setUp()
		for i := 0; i < changingLogSteps && len(h.all()) == 0; i++ {
			oneOf(h.r, h.produce, h.produce, h.produce, h.endTxn, h.switchBroker, h.switchBroker, h.compact)()
			h.compare()
		}
	})
	return h
}

func (h *changingLog) step(format string, args ...any) {
	h.steps = append(h.steps, fmt.Sprintf(format, args...))
}

// ask sends a request as this process, so that it needs no leader.
func (h *changingLog) ask(req kmsg.Request) kmsg.Response {
	r := &wire.Request{Conn: &wire.Conn{}, Body: req}
	if produce, ok := req.(*kmsg.ProduceRequest); ok {
		r.Batches = wire.AppendBatches(nil, produce)
	}
	return h.target.Handle(context.Background(), r).Result
}

func (h *changingLog) setUp() {
	if err := h.broker.CreateTopic(topic, 1, map[string]string{
		"cleanup.policy": "compact", "unclean.leader.election.enable": "true", "delete.retention.ms": fmt.Sprint(deleteRetention.Milliseconds()),
	}); err != nil {
		h.addProblem("creating the topic: %v", err)
	}
	for p := range h.ids {
		req := simtest.InitProducerIDRequest()
		req.TransactionalID, req.TransactionTimeoutMillis = transactionalID(p), 900_000
		resp := h.ask(req).(*kmsg.InitProducerIDResponse)
		h.ids[p] = simtest.ProducerID{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	}
}

func transactionalID(producer int) *string {
	if producer < idempotentProducers {
		return nil
	}
	return new(fmt.Sprint("txn-", producer))
}

func (h *changingLog) nextSequence(producer int) int32 {
	for _, e := range slices.Backward(h.log) {
		if e.producer == producer && !e.marker {
			return e.sequence + 1
		}
	}
	return 0
}

// produce sends the batch that follows the producer's last one in the log, twice. After a truncation, it may be one that was stored before.
func (h *changingLog) produce() {
	p := h.r.IntN(allProducers)
	if h.alive == 0 {
		return
	}
	sequence, base := h.nextSequence(p), int64(len(h.log))
	content := rand.New(rand.NewPCG(uint64(h.ids[p].ID), uint64(sequence)+h.r.Uint64N(3)<<32))
	var records []kmsg.Record
	for i := range int32(1 + content.IntN(4)) {
		e := entry{key: oneOf(content, "a", "b", "c", "d", "e", "f"), producer: p, sequence: sequence + i}
		r := kmsg.Record{Key: []byte(e.key)}
		if content.IntN(4) > 0 {
			e.value = fmt.Sprint(content.Uint32())
			r.Value = []byte(e.value)
		}
		h.log, records = append(h.log, e), append(records, r)
	}
	h.step("producer %d writes %v at %d", p, h.log[base:], base)
	options := []fixture.BatchOption{fixture.WithProducer(h.ids[p].ID, h.ids[p].Epoch, sequence)}
	if p >= idempotentProducers {
		options = append(options, func(b *kmsg.RecordBatch) { b.Attributes |= 0x10 })
		add := kmsg.NewPtrAddPartitionsToTxnRequest()
		add.Version, add.TransactionalID, add.ProducerID, add.ProducerEpoch = 3, *transactionalID(p), h.ids[p].ID, h.ids[p].Epoch
		add.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}
		h.ask(add)
		h.inTxn[p] = true
	}
	batch := fixture.NewBatch(records, append(options, fixture.WithCodec(oneOf(content, fixture.Uncompressed, fixture.Snappy)))...)
	for range 2 {
		req := simtest.ProduceRequest(topic, 11, -1, map[int32][]byte{0: slices.Clone(batch)})
		req.TransactionID = transactionalID(p)
		if got := fixture.PartitionResponse(h.ask(req), 0); got.ErrorCode != 0 || got.BaseOffset != base {
			h.addProblem("the batch has offset %d and %s, want offset %d", got.BaseOffset, simtest.CodeName(got.ErrorCode), base)
		}
	}
}

func (h *changingLog) endTxn() {
	p, commit := idempotentProducers+h.r.IntN(allProducers-idempotentProducers), h.r.IntN(2) == 0
	if !h.inTxn[p] {
		return
	}
	h.step("producer %d ends its transaction at %d, commit: %v", p, len(h.log), commit)
	req := kmsg.NewPtrEndTxnRequest()
	req.Version, req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = 3, *transactionalID(p), h.ids[p].ID, h.ids[p].Epoch, commit
	h.ask(req)
	marker := entry{producer: p, marker: true, commit: commit}
	if h.log, h.inTxn[p] = append(h.log, marker), false; h.alive == 0 {
		h.late = append(h.late, marker)
	}
}

// switchBroker lets a broker go down or come back.
func (h *changingLog) switchBroker() {
	id := 1 + h.r.Int32N(3)
	h.step("broker %d is alive: %v", id, !h.alive.Has(id))
	if h.alive.Has(id) {
		if h.alive = h.alive.Without(id); h.alive != 0 {
			h.copies[id] = slices.Clone(h.log)
		}
		h.broker.SetAlive(id, false)
		return
	}
	epoch := h.broker.Partitions()[len(h.broker.Partitions())-1].LeaderEpoch
	h.broker.SetAlive(id, true)
	if own, behind := h.copies[id]; behind && h.alive == 0 {
		h.truncate(len(own), epoch)
	}
	delete(h.copies, id)
	h.alive, h.late = h.alive.With(id), nil
	for _, down := range (cluster.FirstBrokers(3) &^ h.alive).IDs() {
		if _, behind := h.copies[down]; !behind { // the last leader
			h.copies[down] = slices.Clone(h.log)
		}
	}
}

// truncate applies an unclean election to the model, and checks that a consumer of the epoch before can find it.
func (h *changingLog) truncate(end int, epoch int32) {
	h.log = append(h.log[:end], h.late...)
	for id, own := range h.copies {
		h.copies[id] = own[:min(len(own), end)]
	}
	log := readback.Topic{Handler: h.target, Name: topic}
	if got, ok := log.EpochStart(context.Background(), 0, epoch+1); !ok || got != int64(end) {
		h.addProblem("epoch %d ends at %d, want %d", epoch, got, end)
	}
}

// committed returns the offsets before the last stable offset that a consumer with read_committed sees unless they are compacted.
func committed(log []entry) (offsets []int, stable int) {
	open, aborted := map[int][]int{}, map[int]bool{}
	for offset, e := range log {
		if e.marker {
			for _, o := range open[e.producer] {
				aborted[o] = !e.commit
			}
			delete(open, e.producer)
		} else if e.producer >= idempotentProducers {
			open[e.producer] = append(open[e.producer], offset)
		}
	}
	stable = len(log)
	for all := range maps.Values(open) {
		stable = min(stable, all[0])
	}
	for offset, e := range log[:stable] {
		if !e.marker && !aborted[offset] {
			offsets = append(offsets, offset)
		}
	}
	return offsets, stable
}

// compact compacts what is stable on every replica, some seconds later.
func (h *changingLog) compact() {
	simtest.Pause(time.Duration(h.r.IntN(25)) * time.Second)
	if h.r.IntN(8) == 0 && !slices.Contains(h.inTxn[:], true) {
		simtest.Pause(deleteRetention)
	}
	h.step("compaction at %s", time.Now().Format(time.TimeOnly))
	if err := h.broker.Compact(topic); err != nil {
		h.addProblem("compaction: %v", err)
	}
	offsets, end := committed(h.log)
	for _, own := range h.copies {
		_, stable := committed(own)
		end = min(end, stable)
	}
	seen := map[string]bool{}
	for _, offset := range slices.Backward(offsets) {
		if e := &h.log[offset]; offset < end && !e.removed {
			if e.value == "" && e.deleteHorizon.IsZero() {
				e.deleteHorizon = time.Now().Add(deleteRetention)
			}
			e.removed, seen[e.key] = seen[e.key] || e.value == "" && !time.Now().Before(e.deleteHorizon), true
		}
	}
}

// compare reads the committed records from a random offset on.
func (h *changingLog) compare() {
	offsets, stable := committed(h.log)
	from := h.r.IntN(2) * h.r.IntN(stable+1)
	var got, want []string
	for _, offset := range offsets {
		if e := h.log[offset]; offset >= from && !e.removed {
			want = append(want, fmt.Sprintf("%d:%s=%s", offset, e.key, e.value))
		}
	}
	log := readback.Topic{Handler: h.target, Name: topic, Committed: true, From: int64(from)}
	err := log.Records(context.Background(), func(r *readback.Record) error {
		got = append(got, fmt.Sprintf("%d:%s=%s", r.Offset, []byte(r.Key), []byte(r.Value)))
		return nil
	})
	if err != nil || !slices.Equal(got, want) {
		h.addProblem("the records from %d on are %v (%v), want %v", from, got, err, want)
	}
	start, gotStable, _ := log.Bounds(context.Background(), 0)
	if end := offsetOf(h.ask(listOffsetsRequest(0, simtest.Latest))); start != 0 || gotStable != int64(stable) || end != int64(len(h.log)) {
		h.addProblem("start, last stable offset and end are %d, %d and %d, want 0, %d and %d", start, gotStable, end, stable, len(h.log))
	}
}
