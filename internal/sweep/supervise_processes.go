package sweep

import (
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file keeps the processes of an application running. handleExit has the rules for the process that reads the input.

// startProcesses starts all processes. Until they are ready, each may exit because it needs another.
func (p *player) startProcesses() {
	p.isStarting = p.spec.isApplication()
	for _, in := range p.stage.Processes() {
		in.Start()
	}
}

// isSupervised reports whether the first process is treated as the others are.
func (p *player) isSupervised() bool { return p.isStarting || p.spec.requests != nil }

// reviveProcess starts one process again that has ended, and reports whether there was one.
func (p *player) reviveProcess() bool {
	all := p.stage.Others()
	if p.isSupervised() {
		all = p.stage.Processes()
	}
	i := slices.IndexFunc(all, func(in *stage.Instance) bool { return in.State() != stage.Down && !in.IsAlive() })
	if i < 0 {
		return false
	}
	in, r := all[i], &p.rec
	in.Reap()
	if r.Restarts == 0 && r.FirstOutput == "" && !p.isStarting {
		r.FirstOutput = p.stage.Commands.Output()
	}
	if in.State() == stage.Exited {
		p.countExit(in)
	}
	if p.failed() {
		return true
	}
	p.bury(in, p.spec.Timers.Backoff(p.exits[in]))
	if !p.isStarting {
		r.Restarts++
	}
	in.Start()
	return true
}

// maxExitsAtStart is how often a process may exit without faults before it is ready.
const maxExitsAtStart = 3

// countExit ends the run if a process exits again and again, or exits without any fault.
func (p *player) countExit(in *stage.Instance) {
	started, _, _ := in.Times()
	if time.Since(started) > p.spec.Timers.Stalled+p.base.Pace.Startup {
		p.exits[in] = 0
	}
	code := in.ExitCode()
	cannotStart := code == process.ExitNotFound || code == process.ExitNotExecutable
	if cannotStart || !p.isAnotherStarting(in) {
		p.exits[in]++
	}
	if !p.isStarting {
		p.rec.ExitCode = code
	}
	switch isAlone := p.trial.fault.Goal == pace.AnyOutputs; {
	case isAlone && (!p.isStarting || cannotStart || p.exits[in] >= maxExitsAtStart):
		p.stage.Fail(p.exitError(in))
	case p.exits[in] > pace.MaxFailures:
		p.rec.ExitCode, p.rec.Failures, p.rec.Crashing = code, pace.MaxFailures, in.Name
		in.Note(trace.Exited, "", exitText(code))
		p.end(Crashing, exitText(code))
	}
}

func (p *player) exitError(in *stage.Instance) error {
	hint := See("it-exits")
	if p.missesBroker() {
		hint = "it has not connected to the broker: if it does not read KAFKA_BOOTSTRAP_SERVERS, use --env 'NAME={brokers}'; " + See("it-does-not-connect")
	} else if in.ExitCode() == process.ExitNotFound && in.Name != "" && in.Name == strings.ToUpper(in.Name) {
		hint = "if " + in.Name + " is a variable, put the name of the process before it, as in --process api='" + in.Name + "=... ./api'; " + hint
	} else if in.ExitCode() == 0 {
		hint = "a step that ends belongs in --setup, and a server has to stay in the foreground; " + hint
	}
	return in.Errorf("even without faults %s ended with exit code %d; %s", nameOf(in.Name), in.ExitCode(), hint)
}

// isAnotherStarting reports whether a process may have exited only because another is not ready yet.
func (p *player) isAnotherStarting(in *stage.Instance) bool {
	own, _, _ := in.Times()
	return slices.ContainsFunc(p.stage.Processes(), func(other *stage.Instance) bool {
		started, _, _ := other.Times()
		hasOutlived := other.IsAlive() && started.Before(own) // of two processes that exit again and again, only one excuses the other
		switch {
		case other == in || p.exits[other] > 0 && !hasOutlived || time.Since(started) > pace.MaxBusyStart:
			return false
		case p.spec.habits == nil:
			return time.Since(started) < p.spec.Timers.Polls || hasOutlived && time.Since(started) < p.spec.Timers.Stalled || p.isBusy(other)
		}
		return !other.WasReady() || !other.IsAlive()
	})
}

// nameOf returns the name of a process in a sentence.
func nameOf(process string) string {
	if process == "" {
		return "the program"
	}
	return process
}
