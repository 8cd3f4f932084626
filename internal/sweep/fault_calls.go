package sweep

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// The faults of this file hit a call to a dependency. So do kill, pause and overtaken.

var cutFault = &Fault{
	Name: string(dependency.Cut), Trouble: troubleFailure, Needs: needsWrite, Moment: "the connection was cut {}", Script: playCall,
	AtRequest: &AtRequest{
		Moment: "the connection of " + theProcess + " was cut {}",
		Cells: func(l *Load) ([]Trial, []Untried) {
			const cut = dependency.Cut
			return l.hitCalls(anyCall, hit{before, string(cut), stage.Action(cut), ""}, hit{after, string(cut), stage.Action(cut), ""}), nil
		},
	},
	Cells: func(l *Load) ([]Trial, []Untried) {
		const cut = dependency.Cut
		var none []Untried
		for _, c := range l.Calls {
			if len(c.Points) == 0 && !dependency.HidesCalls(c.Obstacle) {
				why := cmp.Or(c.Obstacle, "no call to it was seen that belongs to an input record")
				none = append(none, Untried{What: "faults at " + c.Dependency, Why: why})
			}
		}
		return slices.Concat(l.atCalls(before, string(cut), stage.Action(cut), anyCall), l.atCalls(after, string(cut), stage.Action(cut), anyCall)), none
	},
}

var unavailableFault = &Fault{
	Name: string(dependency.Unavailable), Trouble: troubleFailure, Needs: needsWrite, Moment: "status 503 {}", Script: playCall,
	AtRequest: &AtRequest{
		Moment: theProcess + " got status 503 {}",
		Cells: func(l *Load) ([]Trial, []Untried) {
			return l.hitCalls(isHTTP, hit{before, string(dependency.Unavailable), stage.Action(dependency.Unavailable), ""}), nil
		},
	},
	Cells: func(l *Load) ([]Trial, []Untried) {
		const status = dependency.Unavailable
		return l.atCalls(before, string(status), stage.Action(status), isHTTP), nil
	},
}

func anyCall(*Calls, dependency.Point) bool { return true }

func isHTTP(c *Calls, _ dependency.Point) bool { return c.Kind == dependency.HTTP }

// hiddenCalls names the dependencies with calls that the proxy cannot read, also if other calls have cells.
func (l *Load) hiddenCalls() (left []Untried) {
	for _, c := range l.Calls {
		if dependency.HidesCalls(c.Obstacle) {
			left = append(left, Untried{What: "faults at " + c.Dependency, Why: c.Obstacle})
		}
	}
	return left
}

// atCalls returns a cell for the chosen points of all dependencies. The first call to the registry meets only the faults of this file.
func (l *Load) atCalls(phase, fault string, action stage.Action, chosen func(*Calls, dependency.Point) bool) (all []Trial) {
	for i := range l.Calls {
		c := &l.Calls[i]
		if c.Dependency == stage.RegistryVariable && (action == stage.Hold || action == stage.Withhold || phase == after) {
			continue
		}
		for n, at := range c.Points {
			if l.makes(at) && chosen(c, at) {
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
	p.awaitGoal(pace.NextWave)
	p.finish()
}

// warmUp lets the program handle the records before one, so that its pools and caches are filled.
func (p *player) warmUp(input int) {
	if p.stage.Input.Fed() < input {
		p.stage.Input.Feed(input)
		p.awaitGoal(pace.Rested)
	}
}

// recordOf returns the input record whose calls are the points of a dependency.
func (l *Load) recordOf(name string) int {
	return l.Calls[slices.IndexFunc(l.Calls, func(c Calls) bool { return c.Dependency == name })].Record
}

// maxProbes is the number of records that are fed alone to find the points.
const maxProbes = 4

// findPoints is the script of a run without faults in which the second record with an effect is fed alone. Its calls are the points. The
// next ones follow while a dependency has had no call, or nothing was written: the outputs do not always show which records the program filters out.
var findPoints = &Fault{Goal: pace.AnyOutputs, Script: func(p *player) {
	p.beginSurvey()
	probes := p.base.Effective[min(1, len(p.base.Effective)-1):]
	for _, input := range probes[:min(len(probes), maxProbes)] {
		p.warmUp(input)
		marks := p.stage.Marks()
		if p.warmUp(input + 1); p.failed() {
			return
		}
		all := p.rec.Survey.Calls
		for i, proxy := range p.stage.Proxies {
			points := p.spec.pointsIn(slices.Concat(all[i].Idle, p.base.Load.Calls[i].Idle), proxy.Calls.CallsSince(marks[i]))
			if len(all[i].Points) == 0 || !hasWrite(all[i].Points) && hasWrite(points) {
				all[i].Points, all[i].Record = points, input
			}
		}
		isUnused := func(c Calls) bool { return len(c.Points) == 0 && c.Dependency != stage.RegistryVariable }
		if !slices.ContainsFunc(all, isUnused) && slices.ContainsFunc(all, func(c Calls) bool { return hasWrite(c.Points) }) {
			return
		}
	}
}}

func hasWrite(points []dependency.Point) bool {
	return slices.ContainsFunc(points, func(p dependency.Point) bool { return p.Writes })
}
