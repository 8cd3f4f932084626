package sweep

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file notices a service that lives on after its command has ended.

// A missedKillError ends a whole sweep, because no cell would show anything.
type missedKillError struct {
	client string
	topic  string // "" if the program has no input
}

func (e *missedKillError) Error() string {
	what := "stays connected"
	if e.topic != "" {
		what = "goes on reading " + quote(e.topic)
	}
	return fmt.Sprintf("the program is dead, but its client %s %s: the service is not a child of the command, as behind docker run or a "+
		"build daemon. Run it directly, or reach it with --signal. The service may still be running; %s", quote(e.client), what, See("a-kill-misses"))
}

// awaitDisconnect waits until the connections of a dead instance show that the service has died with it. Otherwise it fails the run.
// One connection that the service has closed is enough, because those that stay open may belong to other clients.
func (p *player) awaitDisconnect(in *stage.Instance) {
	s := p.stage
	for began := time.Now(); !p.failed(); s.Sleep(pace.Tick) {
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
func (p *player) checkOwners(in *stage.Instance, conns []trace.Connection) {
	s := p.stage
	helpers := s.Commands.HelperAddresses()
	for _, c := range conns {
		if c.State == trace.ConnOpen && !slices.Contains(helpers, c.Remote) {
			s.Fail(&missedKillError{c.Client, s.Outputs.PlainName(p.inputOf(c))})
		}
	}
	s.Kafka.Trace.MarkBystanders(in.Number)
}

// serviceConnections returns the connections that read the input. Without input nothing marks those of the service, so it returns all
// if the broker has no other clients, and otherwise none.
func (p *player) serviceConnections(in *stage.Instance) []trace.Connection {
	conns := p.stage.Kafka.Trace.Connections(in.Number)
	hasOtherClients := p.single || p.spec.Setup+p.spec.Disturb+p.spec.Listen != ""
	if p.spec.input.Len() == 0 && !hasOtherClients {
		return conns
	}
	return slices.DeleteFunc(conns, func(c trace.Connection) bool { return p.inputOf(c) == "" })
}

// inputOf returns a topic of the input that a connection reads, or "".
func (p *player) inputOf(c trace.Connection) string {
	if i := slices.IndexFunc(c.Reads, p.stage.Input.IsInput); i >= 0 {
		return c.Reads[i]
	}
	return ""
}

// checkSurvivor fails the run if the requests after a restart show a client of an earlier process. That one has replaced its connections,
// so that it seemed dead to awaitDisconnect.
func (p *player) checkSurvivor(v *stage.Snapshot) {
	for _, s := range v.Survivors {
		if p.stage.Input.IsInput(s.Topic) {
			p.stage.Fail(&missedKillError{s.Client, p.stage.Outputs.PlainName(s.Topic)})
		}
	}
}
