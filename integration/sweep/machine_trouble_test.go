//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// This file has the sweeps that test less than they have planned.

func TestSetupThatFails(t *testing.T) {
	t.Parallel()
	const lenient = "produce/before/outage/first"
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		mark, mayWrite := sharedFile(t)
		setup := "--setup=[ $FENCEPOST_CELL = none ] || ! mkdir " + mark
		r := sweepCommand(t, nil, []string{setup, mayWrite, "--only=" + lenient}, afterFault(t, "true"))
		wantCells(t, r, 1, cell.ExactlyOnce)
	})
	t.Run("always", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, []string{"--setup=[ $FENCEPOST_CELL = none ]", "--only=" + lenient}, afterFault(t, "true"))
		if wantCells(t, r, 1, cell.CouldNotRun); r.RunError() == nil {
			t.Error("want exit code 2")
		}
	})
	t.Run("beside a cell that proves a bug", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--setup=[ $FENCEPOST_CELL != " + lenient + " ]", "--only=" + lenient, "--only=" + lostResponse, "--records=orders=3"}
		r := sweepCommand(t, nil, flags, afterFault(t, oneMoreOrder))
		if r.CouldNotRun != 1 || r.Broken != 2 || r.RunError() != nil {
			t.Errorf("%d cells could not run, and %d break; want exit code 1", r.CouldNotRun, r.Broken)
		}
	})
}

func TestFullDisk(t *testing.T) {
	t.Parallel()
	const fails = `{ echo "spool: No space left on device" >&2; false; }`
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		mark, mayWrite := sharedFile(t)
		r := sweepCommand(t, nil, []string{mayWrite, "--only=" + lostResponse}, afterFault(t, "! mkdir "+mark+" || "+fails))
		wantState(t, r, result.Passed)
	})
	t.Run("always", func(t *testing.T) {
		t.Parallel()
		wantCells(t, sweepCommand(t, nil, []string{"--only=" + lostResponse}, afterFault(t, fails)), 1, cell.CouldNotRun)
	})
}

// The program sends its records in one batch in the cell, and in three without faults.
func TestNoFaultHappens(t *testing.T) {
	t.Parallel()
	const script = `send() { kcat -E -b $KAFKA_BOOTSTRAP_SERVERS -P -X enable.idempotence=true -X linger.ms=1000 -t orders; }
		if [ $FENCEPOST_CELL = none ]; then for n in 1 2 3; do echo $n | send; done; else seq 3 | send; fi`
	tier.Need(t, tier.EndToEnd)
	command := []string{"--topic=orders:1", "--", "sh", "-c", script}
	r := sweepCommand(t, nil, []string{"--only=produce/after/disconnect/last"}, command)
	wantCells(t, r, 1, cell.NotReached)
	wantState(t, r, result.Undecided)
}
