package play

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file notices a service that lives on after its command has ended.

// A MissedKillError ends a whole sweep, because no cell would show anything.
type MissedKillError struct {
	client string
	topic  string // "" if the program has no input
}

func (e *MissedKillError) Error() string {
	what := "stays connected"
	if e.topic != "" {
		what = "goes on reading " + phrase.Quote(e.topic)
	}
	return fmt.Sprintf("the program is dead, but its client %s %s: the service is not a child of the command, as behind docker run or a "+
		"build daemon. Run it directly, or reach it with --signal. The service may still be running; %s", phrase.Quote(e.client), what, phrase.See("a-kill-misses"))
}

// awaitDisconnect waits until the connections of a dead instance show that the service has died with it. Otherwise it fails the run.
// One connection that the service has closed is enough, because those that stay open may belong to other clients.
func (p *Player) awaitDisconnect(in *stage.Instance) {
	s := p.Stage
	for began := time.Now(); !p.Failed(); s.Sleep(pace.Tick) {
		conns := p.serviceConnections(in)
		has := func(state trace.ConnState) bool {
			return slices.ContainsFunc(conns, func(c trace.Connection) bool { return c.State == state })
		}
		mayReconnect := has(trace.ConnClosedByBroker) && time.Since(began) < pace.MaxReconnect
		switch {
		case has(trace.ConnClosedByClient):
			s.Kafka.Trace.MarkBystanders(in.Number)
			return
		case !has(trace.ConnOpen) && !mayReconnect:
			return
		case time.Since(began) >= pace.MaxDisconnect:
			p.checkOwners(in, conns)
			return
		}
	}
}

// checkOwners fails the run unless each open connection belongs to a process of --setup or --disturb. The service has had none if the
// kill came before its first fetch.
func (p *Player) checkOwners(in *stage.Instance, conns []trace.Connection) {
	s := p.Stage
	helpers := s.Commands.HelperAddresses()
	for _, c := range conns {
		if c.State == trace.ConnOpen && !slices.Contains(helpers, c.Remote) {
			s.Fail(&MissedKillError{c.Client, s.Outputs.PlainName(p.inputOf(c))})
		}
	}
	s.Kafka.Trace.MarkBystanders(in.Number)
}

// serviceConnections returns the connections that read the input. Without input nothing marks those of the service, so it returns all
// if the broker has no other clients, and otherwise none.
func (p *Player) serviceConnections(in *stage.Instance) []trace.Connection {
	conns := p.Stage.Kafka.Trace.Connections(in.Number)
	hasOtherClients := p.isSingle() || p.Spec.Setup+p.Spec.Disturb+p.Spec.Listen != ""
	if p.Spec.Input.Len() == 0 && !hasOtherClients {
		return conns
	}
	return slices.DeleteFunc(conns, func(c trace.Connection) bool { return p.inputOf(c) == "" })
}

// inputOf returns a topic of the input that a connection reads, or "".
func (p *Player) inputOf(c trace.Connection) string {
	if i := slices.IndexFunc(c.Reads, p.Stage.Input.IsInput); i >= 0 {
		return c.Reads[i]
	}
	return ""
}

// checkSurvivor fails the run if the requests after a restart show a client of an earlier process. That one has replaced its connections,
// so that it seemed dead to awaitDisconnect.
func (p *Player) checkSurvivor(v *stage.Snapshot) {
	for _, s := range v.Survivors {
		if p.Stage.Input.IsInput(s.Topic) {
			p.Stage.Fail(&MissedKillError{s.Client, p.Stage.Outputs.PlainName(s.Topic)})
		}
	}
}
