package play

import (
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// This file gathers what AfterExit needs to know about a process that has ended.

// readsInput reports whether an instance is the one whose commits show how far the input is handled.
func (p *Player) readsInput(in *stage.Instance) bool {
	return in == p.Stage.Reader && !p.IsStarting && p.Spec.RequestFile == nil
}

// exitOf counts the end of an instance, and describes it.
func (p *Player) exitOf(in *stage.Instance) pace.Exit {
	s, v := p.Stage, p.Stage.Snapshot()
	e := pace.Exit{
		Goal: p.script.Goal, ByItself: in.State() == lifecycle.Exited, Code: in.ExitCode(), IsStarting: p.IsStarting, ReadsInput: p.readsInput(in),
		Service: p.Spec.Service, Connected: v.Connected, Provoked: v.Fired > 0, Restarts: p.Rec.Restarts, IsWatched: p.awaitsPolls,
		AtEnd: s.Input.FedAll() && (v.Settled || v.Fetched && len(v.Groups) == 0),
	}
	e.CannotStart = e.Code == process.ExitNotFound || e.Code == process.ExitNotExecutable
	switch {
	case e.ReadsInput:
		e.Exits = 1 + len(slices.DeleteFunc(slices.Clone(in.Lives()), func(l lifecycle.Life) bool { return l.End != lifecycle.Exited }))
	case in == s.Target && p.Spec.RequestFile != nil && p.Reached():
		e.Exits = 1 + p.exits[in]
	}
	started, _, _ := in.Times()
	hasLived := e.ByItself && time.Since(started) > p.Spec.Timers.Stalled+p.Base.Pace.Startup
	if e.ReadsInput && p.meter.hasWorked(v, started) || !e.ReadsInput && hasLived {
		p.exits[in] = 0
	}
	if e.ByItself && (e.ReadsInput || e.CannotStart || !p.isAnotherStarting(in)) {
		p.exits[in]++
	}
	e.Failures = p.exits[in]
	return e
}

func (p *Player) exitError(in *stage.Instance) error {
	return in.Errorf("even without faults %s ended with exit code %d%s; %s", phrase.NameOf(in.Name), in.ExitCode(), topicHint(&p.Stage.Snapshot().State), p.exitHint(in, in.ExitCode()))
}

// exitHint returns the remedy for a process that exits without faults.
func (p *Player) exitHint(in *stage.Instance, code int) string {
	hint := phrase.See("it-exits")
	if p.missesBroker() {
		hint = "it has not connected to the broker: if it does not read KAFKA_BOOTSTRAP_SERVERS, use --env 'NAME={brokers}'; " + phrase.See("it-does-not-connect")
	} else if code == process.ExitNotFound && in.Name != "" && in.Name == strings.ToUpper(in.Name) {
		hint = "if " + in.Name + " is a variable, put the name of the process before it, as in --process api='" + in.Name + "=... ./api'; " + hint
	} else if code == 0 {
		hint = "a step that ends belongs in --setup, and a server has to stay in the foreground; " + hint
	}
	return hint
}

// isAnotherStarting reports whether a process may have exited only because another is not ready yet.
func (p *Player) isAnotherStarting(in *stage.Instance) bool {
	own, _, _ := in.Times()
	return slices.ContainsFunc(p.Stage.Processes(), func(other *stage.Instance) bool {
		started, _, _ := other.Times()
		peer := pace.Peer{
			IsAlive: other.IsAlive(), WasReady: other.WasReady(), HasExited: p.exits[other] > 0, IsOlder: started.Before(own),
			HasHabits: p.Spec.Habits != nil, SinceStart: time.Since(started), IsBusy: func() bool { return p.isBusy(other) },
		}
		return other != in && peer.IsStarting(p.Spec.Timers)
	})
}
