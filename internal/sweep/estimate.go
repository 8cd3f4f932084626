package sweep

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file estimates how long the cells of a sweep take. A cell that breaks takes longer, because the sweep waits for what is missing.

// longSweep is the time above which the sweep names the flags that make it shorter.
const longSweep = 5 * time.Minute

// manyRecords is the size of an input above which the sweep advises a smaller one. Faults hit only a few records of each kind.
const manyRecords = 200

// costOfCell returns the CPU time and the memory of a cell, and how long it takes on a machine with room.
func costOfCell(b *baseline.Baseline) (cpu time.Duration, memory int64, length time.Duration) {
	cpu, memory = max(b.Cost.CPU, time.Millisecond), b.Cost.Memory
	switch {
	case b.Program == spec.Application:
		cpu += cpu / time.Duration(b.Spec.ProcessCount()) // one of its processes starts twice
	case b.Program == spec.Service:
		cpu, memory = 2*cpu, 2*memory // it starts twice, or has two instances
	}
	return cpu, memory, b.Length + pace.FaultWait
}

// estimateCells returns how long some runs take. They are limited by the processors, or else by the number of runs at a time.
func estimateCells(b *baseline.Baseline, runs, parallel, processors int) time.Duration {
	if runs == 0 {
		return 0
	}
	cpu, _, length := costOfCell(b)
	each := max(cpu/time.Duration(processors), length/time.Duration(parallel))
	return time.Duration(runs-1)*each + length
}

// A forecast follows the cells of a sweep.
type forecast struct {
	began    time.Time
	estimate time.Duration // of all cells, from the runs without faults
	records  int           // of the input
	isTold   bool          // the user has the flags for a long sweep
}

// left returns the time until all cells have ended. The estimate gives way to the speed so far as more cells end.
func (f *forecast) left(done, planned int) time.Duration {
	if done == 0 || done >= planned {
		return f.estimate * time.Duration(planned-done) / time.Duration(max(1, planned))
	}
	spent, share := time.Since(f.began), float64(done)/float64(planned)
	measured, expected := float64(spent)/share-float64(spent), float64(f.estimate)*(1-share)
	return time.Duration(share*measured + (1-share)*expected)
}

// adviceFor returns a note about the flags that make a long sweep shorter, but only once. Otherwise it returns "".
func (f *forecast) adviceFor(o *Options, left time.Duration) string {
	var flags []string
	if f.records > manyRecords {
		flags = append(flags, fmt.Sprintf("an input of fewer records is faster (each cell feeds all %d)", f.records))
	}
	if !o.Quick {
		flags = append(flags, "--quick runs only the cells that find the most bugs")
	}
	if o.Shard.Count == 0 {
		flags = append(flags, "--shard splits them among machines")
	}
	total := time.Since(f.began) + left
	if f.isTold || total <= longSweep || flags == nil {
		return ""
	}
	f.isTold = true
	return fmt.Sprintf("the cells take %s; %s", text.About(total), text.JoinAnd(flags))
}
