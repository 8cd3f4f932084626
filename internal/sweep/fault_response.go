package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const faultResponse = string(dependency.Respond)

// responseFault gives a call the user's response in place of the server's. The response is about one record, so the call must not have others.
var responseFault = &Fault{
	Name: faultResponse, Trouble: troubleFailure, Needs: needsWrite, Moment: "the response of --response came {}", Script: playResponse,
	AtRequest: &AtRequest{Cells: func(l *Load) ([]Trial, []Untried) {
		return l.hitCalls(l.getsResponse, hit{before, faultResponse, stage.Action(dependency.Respond), ""}), nil
	}},
	Cells: func(l *Load) ([]Trial, []Untried) {
		return l.atCalls(before, faultResponse, stage.Action(dependency.Respond), l.getsResponse), nil
	},
	Cause: func(e *evidence) *cause {
		if !e.isLoss() || e.commit == nil || e.commitsEarly() || e.wasSkippedLater() {
			return nil
		}
		return &cause{
			text: e.missing() + ", and committed although the response had rejected it", mark: "after the failure",
			advice: "check the status and the body of each response, and each of its items; after an error, " + retryOrExit,
		}
	},
}

// getsResponse chooses the calls that --calls names, or else those that write, or else all.
func (l *Load) getsResponse(c *Calls, at dependency.Point) bool {
	isEffect := func(p dependency.Point) bool {
		return slices.ContainsFunc(l.CallPatterns, func(pattern string) bool { return matchesCall(pattern, p.Text) })
	}
	switch {
	case !slices.Contains(l.Responses, c.Dependency):
		return false
	case slices.ContainsFunc(c.Points, isEffect):
		return isEffect(at)
	}
	return at.Writes || !hasWrite(c.Points)
}

func playResponse(p *player) {
	input := p.base.Load.recordOf(p.trial.point.Dependency)
	p.begin()
	p.warmUp(input)
	p.arm()
	p.stage.Input.Feed(input + 1)
	p.awaitTrap(pace.PastTrap)
	if !p.sprung() {
		p.abandon("")
	}
	p.awaitGoal(pace.NextWave)
	hasSeveral := func(a trace.Act) bool {
		return a.Fault == faultResponse && slices.ContainsFunc(a.Inputs, func(other int) bool { return other != a.Inputs[0] })
	}
	if slices.ContainsFunc(p.stage.Kafka.Trace.Acts(), hasSeveral) {
		p.abandon("the call had several records, and the response may be about one")
	}
	p.finish()
}

// readResponses returns the responses of Program.Responses, by dependency.
func (p *Program) readResponses(specs []dependency.Spec) (map[string]*dependency.Response, error) {
	all := make(map[string]*dependency.Response)
	for _, entry := range p.Responses {
		name, file, _ := strings.Cut(entry, "=")
		switch {
		case name == "" || file == "":
			return nil, fmt.Errorf("invalid --response %q: want NAME=FILE, such as SEARCH_URL=rejected.json", entry)
		case len(p.Inputs) == 0 && p.Requests == "":
			return nil, fmt.Errorf("--response %s needs --input or --requests", name)
		case !slices.ContainsFunc(specs, func(d dependency.Spec) bool { return d.Name == name && d.Kind() == dependency.HTTP }):
			return nil, fmt.Errorf("--response %s needs --dependency %[1]s with an http URL, or stub", name)
		case all[name] != nil:
			return nil, fmt.Errorf("--response %s is given twice", name)
		}
		response, err := dependency.ReadResponse(file)
		if err != nil {
			return nil, fmt.Errorf("--response %s: %w", name, err)
		}
		all[name] = response
	}
	return all, nil
}
