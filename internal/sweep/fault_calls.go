package sweep

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// The faults of this file hit a call to a dependency. So do kill, pause and overtaken.

var cutFault = &Fault{
	Name: string(dependency.Cut), Moment: "the connection was cut {}", Script: playCall,
	Cells: func(l *Load) ([]Trial, []Untried) {
		const cut = dependency.Cut
		all := func(*Calls, dependency.Point) bool { return true }
		var none []Untried
		for _, c := range l.Calls {
			if len(c.Points) == 0 {
				none = append(none, Untried{What: "faults at " + c.Dependency, Why: "no call to it was seen that belongs to an input record"})
			}
		}
		return slices.Concat(l.atCalls(before, string(cut), stage.Action(cut), all), l.atCalls(after, string(cut), stage.Action(cut), all)), none
	},
}

var unavailableFault = &Fault{
	Name: string(dependency.Unavailable), Moment: "status 503 {}", Script: playCall,
	Cells: func(l *Load) ([]Trial, []Untried) {
		const status = dependency.Unavailable
		return l.atCalls(before, string(status), stage.Action(status), func(c *Calls, _ dependency.Point) bool { return c.Kind == dependency.HTTP }), nil
	},
}

// atCalls returns a cell for the chosen points of all dependencies. The first call to the registry meets only the faults of this file.
func (l *Load) atCalls(phase, fault string, action stage.Action, chosen func(*Calls, dependency.Point) bool) (all []Trial) {
	for i := range l.Calls {
		c := &l.Calls[i]
		if c.Dependency == stage.RegistryVariable && (action == stage.Hold || action == stage.Withhold || phase == after) {
			continue
		}
		for n, at := range c.Points {
			if chosen(c, at) {
				point := stage.Point{Dependency: c.Dependency, Phase: phase, Call: at}
				all = append(all, Trial{Cell: newCell(c.Dependency, phase, fault, strconv.Itoa(n+1), ""), point: point, action: action})
			}
		}
	}
	return all
}

func playCall(p *player) {
	p.begin()
	p.spring()
	p.awaitFetched(wavePause)
	p.finish()
}

// findPoints is the script of a run without faults in which one record is fed alone. Its calls are the points.
var findPoints = &Fault{Goal: AnyOutputs, Script: func(p *player) {
	s := p.stage
	p.beginSurvey()
	input := p.warmUp()
	marks := s.Marks()
	s.Input.Feed(input + 1)
	p.awaitFetched(p.base.Pace.patience(p.spec.Timers.Quiet))
	if p.failed() {
		return
	}
	for i, proxy := range s.Proxies {
		c := &p.rec.Survey.Calls[i]
		c.Points = dependency.Points(append(c.Idle, p.base.Load.Calls[i].Idle...), proxy.Calls.CallsSince(marks[i]))
	}
}}
