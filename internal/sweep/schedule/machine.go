package schedule

import (
	"context"
	"errors"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
)

// This file tells trouble on the machine from what the program does.

// isMachineError reports whether the error of a run can't be the program's reaction to its cell.
func isMachineError(err error, r *recording.Recording) bool {
	if len(r.Lives) == 0 {
		return true // the program has not started
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return true // on a busy machine, the sweep's own requests may take seconds
	}
	return logs.SaysDiskIsFull(err.Error())
}

// hasMetFullDisk reports whether the program has logged a full disk, which it does not without faults.
func hasMetFullDisk(r *recording.Recording, b *baseline.Baseline) bool {
	if faults.IsWrittenByUser(r.Cell) {
		return false // a full disk may be the fault
	}
	return r.Log.HasNew(&b.UsualLog, 0, logs.SaysDiskIsFull)
}
