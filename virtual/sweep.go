// Package virtual tests a producer with every kind of fault, in the virtual time of [testing/synctest]. Timeouts and backoffs take no
// real time there, so the client keeps its production settings.
//
// It is apart from the package kafkatest, because it imports testing. The command "fencepost docs go-test" prints its manual.
package virtual

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/kafkatest"
)

const (
	// defaultDelay is longer than the default request timeouts of Go's Kafka clients, so that a delay causes a retry.
	defaultDelay = time.Minute
	// baseLimit is the virtual time after which the context of the run without faults ends.
	baseLimit = time.Hour
	// realLimit is the real time after which a run is abandoned. A usual run takes milliseconds.
	realLimit = 20 * time.Second
)

// Sweep calls produce without faults, and then once for each cell that the command has for a program that ends. Each cell is a subtest with
// its own broker in memory.
//
// produce must create its client, connect it with b.Dial, write the same records in every call, and close the client. Its context ends
// after an hour of virtual time, or later if it sends many requests.
//
// A cell fails unless every record is written exactly once, or produce returns an error. An error is right after a fatal error, an outage
// or a fault at a commit. After another fault it is right if the client has sent the request again, if a second has passed, or if no record
// had been sent; the option [kafkatest.Strict] rejects these three. An error never excuses a duplicate, or the loss of a record that
// [kafkatest.Broker.ExpectStored] has named. A function that does not return fails every cell.
//
// The default of [kafkatest.SweepDelay] is a minute.
func Sweep(t *testing.T, produce func(ctx context.Context, b *kafkatest.Broker) error, options ...kafkatest.SweepOption) {
	t.Helper()
	config := ended.Settings[kafkatest.Option]{Delay: defaultDelay}
	for _, option := range options {
		option(&config)
	}

	// This run is no subtest, because a cell that go test -run selects needs it, too.
	plain := run{produce: produce, options: config.Broker, limit: baseLimit, realLimit: realLimit}
	base, err := plain.play(t)
	if err == nil {
		err = base.checkWithoutFaults()
	}
	if err != nil {
		t.Fatalf("fencepost: even without faults, %v", err)
	}

	workload := base.workload
	cells := ended.AllCells(workload, base.shared, config.Delay, ended.VirtualOutage)
	cells = slices.DeleteFunc(cells, func(c ended.Cell) bool { return !config.Includes(c) })
	if len(cells) == 0 {
		t.Fatal("fencepost: SweepOnly and SweepSkip leave no cell; see fencepost docs cells#select-and-allow-cells")
	}

	faulty := plain
	faulty.expected, faulty.skipped = workload, config.Skip
	// A cell may hit every Produce, and each then costs a timeout and a backoff. Another may have a long outage.
	faulty.limit += ended.VirtualOutage + time.Duration(workload.Produces)*2*max(config.Delay, defaultDelay)
	for _, cell := range cells {
		faulty.cell = &cell
		t.Run(cell.Name(), func(t *testing.T) {
			t.Helper()
			err = testCell(t, faulty)
		})
		if err != nil {
			t.Fatalf("fencepost: the sweep has stopped at %s", cell.Name())
		}
	}
}

// testCell plays a cell, and reports its outcome to t. It returns an error if the run has no result.
func testCell(t *testing.T, r run) error {
	t.Helper()
	result, err := r.play(t)
	if err != nil {
		t.Error(err)
		return err
	}
	if report, breaks := result.judge(*r.cell, r.skipped); breaks {
		t.Error(report)
	} else {
		t.Log(report)
	}
	return nil
}
