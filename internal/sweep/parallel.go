package sweep

import (
	"cmp"
	"fmt"
	"runtime"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the runner's limit.

// learningRuns is the limit until the cost of a run is known: the first run of an application, and its pair.
const learningRuns = 3

// fixedParallel returns the number of runs at a time that the flags set, or 0 if the sweep chooses it.
func (o *Options) fixedParallel(s *spec.Spec) int {
	if s.WhySerial() != "" {
		return 1
	}
	return o.Parallel
}

// parallelism returns how many runs the user or the machine allows at a time, and the time between two starts.
func (o *Options) parallelism(b *baseline.Baseline) (runs int, gap time.Duration) {
	if fixed := o.fixedParallel(b.Spec); fixed > 0 {
		return fixed, 0
	}
	return parallelism(b, runtime.GOMAXPROCS(0), process.MachineMemory()/2)
}

// Limits of the number of runs at a time. A real cluster serves them all.
const (
	maxParallel         = 32
	maxParallelUpstream = 8
)

// timeoutWait is about how long a producer with default settings waits for its client's timeouts, on average over its cells.
const timeoutWait = 12 * time.Second

// parallelism returns how many runs are alive at a time, and the time between two starts. Programs mostly wait, so it is as many as
// keep the processors busy. The gap spreads their starts, in which they use most of their CPU time. memory is in bytes; 0 for no limit.
func parallelism(b *baseline.Baseline, processors int, memory int64) (runs int, gap time.Duration) {
	cpu, size, length := costOfCell(b)
	if b.Program == spec.Ends {
		length += timeoutWait
	}
	runs = max(processors, min(maxParallel, int(length*time.Duration(processors)/cpu)))
	if b.Cost.Memory == 0 && b.Cost.CPU == 0 || b.Spec.Signal != "" { // the cost is unknown, or is that of another process than the service
		runs = processors
	}
	if b.Profile.Upstream {
		runs = min(runs, max(processors, maxParallelUpstream))
	}
	if memory > 0 && size > 0 {
		runs = min(runs, int(max(1, memory/size)))
	}
	for _, server := range b.Spec.Servers {
		runs = min(runs, cmp.Or(maxRuns(b, server), runs))
	}
	return runs, min(b.Cost.CPU/time.Duration(processors), length/time.Duration(runs))
}

// maxRuns returns how many runs a server has connections for, or 0 for no limit.
func maxRuns(b *baseline.Baseline, server *dependency.Server) int {
	connections := 0
	for _, c := range b.Profile.Calls {
		if c.Dependency == server.Spec().Name {
			connections = 2 * c.Connections // of two instances
		}
	}
	return server.MaxRuns(connections)
}

// withinSlots lowers a number of runs at a time to what each server has replication slots for.
func (s *session) withinSlots(b *baseline.Baseline, runs int) int {
	for _, server := range b.Spec.Servers {
		if limit := server.MaxClones(); limit > 0 && runs > limit {
			runs = limit
			s.notice(fmt.Sprintf("%s: the server has free replication slots for %s at a time; for more, raise its max_replication_slots and max_wal_senders",
				server.Spec().Name, text.Plural(limit, "run")))
		}
	}
	return runs
}

// warnOfTooManyRuns names each server that may lack connections for the user's --parallel.
func (s *session) warnOfTooManyRuns(b *baseline.Baseline, runs int) {
	for _, server := range b.Spec.Servers {
		if limit := maxRuns(b, server); limit > 0 && runs > limit {
			s.notice(fmt.Sprintf("%s: the server may have too few connections for %d runs at a time, and cells are then not reached or break. "+
				"Use --parallel %d, or raise its max_connections", server.Spec().Name, runs, limit))
		}
	}
}
