package stage

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file collects what a process has done since its start, from which pace decides whether it is ready.

// HabitsOf returns what the running process of an instance has done so far.
func (s *Stage) HabitsOf(in *Instance, state *trace.State) (h pace.Habits) {
	if !in.IsAlive() {
		return h
	}
	h = s.trafficOf(in, state)
	h.Ports = in.listens()
	return h
}

// A portWatch has the result of the last look.
type portWatch struct {
	n      int
	looked time.Time
}

// listens returns on how many ports the running process of an instance has listened.
func (in *Instance) listens() int {
	if time.Since(in.ports.looked) < pace.PortsInterval {
		return in.ports.n
	}
	in.ports = portWatch{looked: time.Now()}
	for _, p := range partsOf(in.group) {
		if l, ok := p.(interface{ Listens() int }); ok {
			in.ports.n += l.Listens()
		}
	}
	return in.ports.n
}

// trafficOf returns the habits of an instance that the broker and the proxies have seen.
func (s *Stage) trafficOf(in *Instance, state *trace.State) (h pace.Habits) {
	life := state.Current(in.Number)
	h.Broker = life.Connected
	for p := range life.Positions {
		h.Topics = append(h.Topics, s.Outputs.PlainName(p.Topic))
	}
	slices.Sort(h.Topics)
	h.Topics = slices.Compact(h.Topics)
	for _, p := range s.Proxies {
		if p.Calls.Activity().Opened[in.Number] > in.opened[p.name] {
			h.Servers = append(h.Servers, p.name)
		}
	}
	h.Subscriptions = s.subscriptionsOf(in)
	return h
}

func (s *Stage) subscriptionsOf(in *Instance) (n int) {
	for _, p := range s.Proxies {
		n += p.Calls.Activity().Subscribed[in.Number]
	}
	return n
}

// lacksSubscription reports whether a running process has fewer subscriptions than usual.
func (s *Stage) lacksSubscription() bool {
	return slices.ContainsFunc(s.Processes(), func(in *Instance) bool {
		usual := s.config.Habits[in.Name].Subscriptions
		return usual > 0 && in.State() == lifecycle.Running && s.subscriptionsOf(in) < usual
	})
}

// WaitsForDatabase reports whether an instance has a statement in flight.
func (s *Stage) WaitsForDatabase(in *Instance) bool {
	return slices.ContainsFunc(s.Proxies, func(p *Proxy) bool { return p.Kind.IsDatabase() && p.Calls.Activity().InFlight[in.Number] > 0 })
}

// countOpened returns how many connections an instance has opened to each dependency.
func (s *Stage) countOpened(number int) map[string]int {
	opened := make(map[string]int)
	for _, p := range s.Proxies {
		opened[p.name] = p.Calls.Activity().Opened[number]
	}
	return opened
}

// unready returns the processes that are down, or have not done all that they usually do at their start.
func (s *Stage) unready(state *trace.State) (all []*Instance) {
	for _, in := range s.Processes() {
		usual, isKnown := s.config.Habits[in.Name]
		if !isKnown || !pace.IsAwaited(in.State(), in.WasReady(), s.IsReplaced(in)) {
			continue
		}
		started, _, _ := in.Times()
		busy, _ := in.LastSign()
		start := pace.LaterStart{
			IsAlive: in.IsAlive(), Usual: usual, Traffic: s.trafficOf(in, state), Ports: in.listens, SinceStart: time.Since(started), SinceSign: time.Since(busy),
		}
		if start.IsReady(s.config.Patience) {
			in.ready = time.Now()
		} else {
			all = append(all, in)
		}
	}
	return all
}

// WasReady reports whether the last process of an instance has become ready.
func (in *Instance) WasReady() bool { return !in.ready.IsZero() }
