package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultResponse = string(dependency.Respond)

// responseFault gives a call the user's response in place of the server's. The response is about one record, so the call must not have others.
var responseFault = &Fault{
	Name: faultResponse, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "the response of --response came {}", Script: playResponse,
	Applies: never, // only the user knows whether a server has such errors
	AtRequest: &AtRequest{Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		return profile.HitCalls(getsResponse(profile), trial.NewHit(cell.Before, faultResponse, trial.Action(dependency.Respond), "")), whyNoResponse(profile)
	}},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		return profile.AtCalls(cell.Before, faultResponse, trial.Action(dependency.Respond), getsResponse(profile)), whyNoResponse(profile)
	},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !isCommittedPastFailure(e) {
			return nil
		}
		return &cause.Cause{
			Text: e.Missing() + ", and committed although the response had rejected it", Mark: "after the failure", Mistake: cause.CommitsPastFailure, Reach: cause.AtThisFault,
			Advice: "check the status and the body of each response, and each of its items, and " + cause.DoNotSkip,
		}
	},
}

// whyNoResponse names the flag if the process calls an API, and the user has given no response at all.
func whyNoResponse(profile *trial.Profile) []trial.Untried {
	if len(profile.Responses) > 0 || !hasCall(profile, cell.After, trial.IsHTTP) {
		return nil
	}
	return trial.UsuallyNotTried("an error inside status 200", "", "--response")
}

// getsResponse returns a test for the calls that get the user's response: the effects at a dependency that --response names.
func getsResponse(profile *trial.Profile) func(*trial.Calls, dependency.Point) bool {
	return func(c *trial.Calls, at dependency.Point) bool {
		return slices.Contains(profile.Responses, c.Dependency) && isEffect(profile)(c, at)
	}
}

// isEffect chooses the calls that --calls names, or else those that write, or else all.
func isEffect(profile *trial.Profile) func(*trial.Calls, dependency.Point) bool {
	isNamed := func(p dependency.Point) bool {
		return slices.ContainsFunc(profile.CallPatterns, func(pattern string) bool { return recording.MatchesCall(pattern, p.Text) })
	}
	return func(c *trial.Calls, at dependency.Point) bool {
		if slices.ContainsFunc(c.Points, isNamed) {
			return isNamed(at)
		}
		return at.Writes || !trial.HasWrite(c.Points)
	}
}

func playResponse(p *play.Player) {
	p.Begin()
	if !isOfFurtherKind(p.Trial.Cell) {
		// Feed the record alone, because the response is about one record.
		input := p.Base.Profile.RecordOf(p.Trial.Point.Dependency)
		p.WarmUp(input)
		p.Arm()
		p.Stage.Input.Feed(input + 1)
		p.AwaitTrap(pace.PastTrap)
	} else {
		p.Spring()
	}
	if !p.Triggered() {
		p.Abandon("")
	}
	p.AwaitGoal(pace.NextWave)
	hasSeveral := func(a trace.Act) bool {
		return a.Fault == faultResponse && slices.ContainsFunc(a.Inputs, func(other int) bool { return other != a.Inputs[0] })
	}
	if slices.ContainsFunc(p.Stage.Kafka.Trace.Acts(), hasSeveral) {
		p.Abandon("the call had several records, and the response may be about one")
	}
	p.Finish()
}
