package fencepost

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server"
)

// A Cell is one case of a sweep: one fault on one of the program's requests. Its fields API, Phase, Fault and Position
// are the parts of its Name, such as produce/after/disconnect/each, and Rule is its fault rule. Matches reports whether
// a pattern of path.Match matches the name or one part of it.
type Cell = cell.Cell

// SweepCells returns the cells for a workload. Each fault fires before or after the broker handles the first, the
// middle or the last Produce or InitProducerId request, or the first attempt of every batch. With several brokers, the
// faults crash and move are added. They also fire on OffsetCommit and EndTxn.
func SweepCells(w Workload, delay time.Duration) []Cell {
	return ended.StrictCells(w, ended.Lengths{Delay: delay})
}

// SweepT is the part of *testing.T that Sweep uses.
type SweepT[T any] interface {
	TB
	Run(name string, f func(t T)) bool
}

type sweepConfig = ended.Settings[Option]

func newSweepConfig(options []SweepOption) (c sweepConfig) {
	c.Delay = DefaultSweepDelay
	for _, o := range options {
		o(&c)
	}
	return c
}

// DefaultSweepDelay is the default of SweepDelay.
const DefaultSweepDelay = ended.DefaultDelay

// Sweep runs a test once for each of some faults. For a new test, use [github.com/fencepostmq/fencepost/virtual.Sweep],
// which is faster and has more cells, also in real time.
//
// Sweep first runs the test without faults and counts
// the requests. Then it runs the test once for each cell of SweepCells, one at a time, as a subtest with its own
// broker. A subtest fails if a record was not written exactly once, or if a topic has a different
// number of records than without faults. The test fails if SweepOnly or SweepSkip leave no cell.
func Sweep[T SweepT[T]](t T, test func(t T, b *Broker), options ...SweepOption) {
	t.Helper()
	c := newSweepConfig(options)
	if err := c.Check(); err != nil {
		t.Errorf("fencepost: %v", err)
		return
	}
	w, ok := learnWorkload(t, &c, test)
	if !ok {
		t.Errorf("fencepost: the test fails without faults, so Sweep did not try any")
		return
	}
	if w == nil {
		t.Logf("fencepost: the test was skipped, so Sweep did not try any fault")
		return
	}
	all := ended.StrictCells(*w, c.Lengths)
	if c.All {
		all = append(all, ended.LenientCells(*w, c.Lengths)...)
	}
	cells, notes := c.Select(all)
	for _, note := range notes {
		t.Logf("fencepost: %s", note)
	}
	if len(all) == 0 && len(c.Only) == 0 {
		t.Logf("fencepost: the sweep has no cell, because the test sends no request that one could hit; for the commits of a consumer, add SweepAll")
	} else if len(cells) == 0 {
		t.Errorf("fencepost: %s", ended.NoCell)
	}
	for _, at := range cells {
		t.Run(at.Name(), func(t T) { runCell(t, &c, *w, at, test) })
	}
}

// learnWorkload runs the test without faults, and reports whether it has passed. The workload is nil if the test has skipped itself.
func learnWorkload[T SweepT[T]](t T, c *sweepConfig, test func(t T, b *Broker)) (_ *Workload, ok bool) {
	var w *Workload
	var began, returned int
	run := func(t T) {
		began++
		defer func() { returned++ }()
		w = new(runWithoutFaults(t, c, test).Workload())
	}
	ok = t.Run("no faults", run)
	if began > returned { // it has called t.Parallel, and goes on only after its parent has returned. So it gets another parent.
		ok = t.Run("no faults", func(t T) { t.Run("parallel", run) })
	}
	if returned > 0 {
		return w, ok
	}
	// go test -run selects only some cells, and they need this run, too.
	failedBefore := t.Failed()
	b := runWithoutFaults(t, c, test)
	defer b.Close() // a cell may need its port
	return new(b.Workload()), failedBefore || !t.Failed()
}

// runWithoutFaults runs the test and counts its requests. It does not use RunT, because a rule of the options may need
// the fault of a cell to fire.
func runWithoutFaults[T SweepT[T]](t T, c *sweepConfig, test func(t T, b *Broker)) *Broker {
	b, err := Run(append([]Option{CountWorkload()}, c.Broker...)...)
	if err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	t.Cleanup(func() {
		b.Close()
		if t.Failed() {
			for _, note := range server.Of(b).MissingTopics() {
				t.Logf("%s", note)
			}
		}
	})
	test(t, b)
	b.Check(t)
	return b
}

func runCell[T SweepT[T]](t T, c *sweepConfig, w Workload, at Cell, test func(t T, b *Broker)) {
	b := RunT(t, append(launch.Options(at), c.Broker...)...)
	t.Cleanup(func() {
		if fired, err := b.Fired(at.Rule); err == nil && fired == 0 {
			t.Logf("not reached: the test sent fewer requests than without faults")
			b.RemoveFault(at.Rule) //nolint:errcheck // it exists
		}
	})
	test(t, b)
	b.ExpectWorkload(w)
	if ended.IsLenient(at) || len(c.Allow) > 0 {
		v, _ := b.Verdict(context.Background(), Query{Wait: server.Of(b).Config.VerdictWait, Final: true})
		outcome, breaks := ended.Judge(at, ended.End{Reached: true}, &v, server.Of(b).Journal.Criteria().Expect)
		if !breaks && ended.IsLenient(at) {
			return
		}
		if breaks && c.Allows(at, outcome, &v) {
			return
		}
	}
	b.Check(t)
}
