// Package virtual tests a producer with every kind of fault, in the virtual time of [testing/synctest]. Timeouts and backoffs take no
// real time there, so the client keeps its production settings. With the option [RealTime], it also tests a client that takes no dialer.
//
//	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
//		return publishOrders(ctx, kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial))
//	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
//
// It is apart from the package kafkatest, because it imports testing. The command "fencepost docs go-test" prints its manual.
package virtual

import (
	"cmp"
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// Sweep calls produce without faults, and then once for each cell that the command has for a program that ends. Each cell is a subtest with
// its own broker in memory.
//
// produce must create its client, connect it with b.Dial, write the same records in every call, and close the client. Its context ends
// after an hour of virtual time, or later if it sends many requests. A call in virtual time gets 20 real seconds, and up to five minutes while
// its client retries through a fault. If it takes longer, the sweep fails and runs no more cells.
//
// A cell fails unless every record is written exactly once, or produce returns an error. An error is right after a fatal error, an outage
// or a fault at a commit. After another fault it is right if the client has sent the request again, if a second has passed, or if no record
// had been sent; the option [kafkatest.Strict] rejects these three. An error never excuses a duplicate, or the loss of a record that
// [kafkatest.Broker.ExpectStored] has named. A function that does not return fails its cell, and so does a run that
// is UNDECIDED. [kafkatest.SweepAllow] accepts further outcomes.
//
// A cell passes if its fault is not reached, but the sweep fails as UNDECIDED if no cell is reached. go test -run needs a cell's name from its beginning, as in
// -run TestEveryFault/produce/after/drop, and prints ok if no cell matches.
//
// The default of [kafkatest.SweepDelay] is a minute, and a long outage lasts ten without [kafkatest.SweepOutage].
//
// With sarama, set metrics.UseNilMetrics, and run no other test with sarama at the same time. [RealTime] needs neither that nor b.Dial.
// With kafka-go, set the writer's Transport, because kafka.NewWriter ignores the DialFunc of its dialer. With Async, WriteMessages
// returns no error of a send, so the sweep reports missing records.
//
// With -race, use Go 1.27.3 or later. Earlier releases may crash in virtual time (golang/go#78156).
func Sweep(t *testing.T, produce func(ctx context.Context, b *kafkatest.Broker) error, options ...kafkatest.SweepOption) {
	t.Helper()
	config, times := configure(options)
	if err := config.Check(); err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	if config.AtOnce < 0 {
		t.Fatalf("fencepost: invalid RealTime(%d): want the number of cells at a time, or 0 for all", config.AtOnce)
	}

	// This run is no subtest, because a cell that go test -run selects needs it, too.
	plain := run{produce: produce, options: config.Broker, realTime: config.RealTime, limit: times.baseLimit, grace: times.grace, realLimit: realLimit}
	if config.RealTime {
		plain.cluster = protect.New(config.MayChange)
	}
	if !config.RealTime && !config.NoForcedGC {
		plain.pools = new(pools)
		plain.pools.empty() // of what earlier tests have left
	}
	base, err := plain.play(t)
	if err == nil {
		err = base.checkWithoutFaults()
	}
	if err != nil {
		t.Fatalf("fencepost: even without faults, %v", err)
	}

	cells, notes, err := config.Select(ended.AllCells(base.workload, base.sharedPartition(), base.topics(), config.Lengths()))
	if base.hasWeakAcks() && !ended.CanLose(base.workload, base.hasAcks1()) {
		notes = append(notes, "not tried: a crash of the leader, which loses records because the client lacks acks=all; add kafkatest.Brokers(3)")
	}
	for _, note := range notes {
		t.Logf("fencepost: %s", note)
	}
	if err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	plain.coverage = new(coverage)
	defer plain.coverage.check(t)
	var runs []run
	for _, cell := range cells {
		r := plain
		r.cell, r.limit, r.expected, r.settings = &cell, limitOf(cell, config, base), base.workload, config
		r.counted = ended.CountedTopics(&base.verdict)
		runs = append(runs, r)
	}
	if config.RealTime && !base.workload.Upstream { // the runs would share the topics of a real cluster
		testAtOnce(t, runs, config.AtOnce)
		return
	}
	for _, r := range runs {
		if !testCell(t, r) {
			t.Fatalf("fencepost: the sweep has stopped at %s", r.cell.Name())
		}
	}
	if advice := plain.pools.advice(); advice != "" {
		t.Logf("fencepost: %s", advice)
	}
}

type settings = ended.Settings[kafkatest.Option]

func configure(options []kafkatest.SweepOption) (*settings, timing) {
	s, times := new(settings), virtualTiming
	for _, option := range options {
		option(&s.Settings)
	}
	if s.RealTime {
		times = realTiming
	}
	s.Delay, s.DefaultOutage = cmp.Or(s.Delay, times.delay), times.outage
	return s, times
}

// testCell plays a cell as a subtest. It returns false if the run has had no result.
func testCell(t *testing.T, r run) bool {
	t.Helper()
	var err error
	t.Run(r.cell.Name(), func(t *testing.T) {
		t.Helper()
		var played *result
		if played, err = r.playConfirmed(t); err != nil {
			t.Fatal(err)
		}
		r.coverage.add(*r.cell, played, r.settings)
		if report, breaks := played.judge(*r.cell, r.settings); breaks {
			t.Error(report)
		} else {
			t.Log(report)
		}
	})
	return err == nil
}
