package faults

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// callOutageFault lets one write to a dependency fail at every attempt. All other calls work, so the program can log in and store a dead letter.
// Refusing connections would show less, because a pool then waits.
var callOutageFault = &Fault{
	Name: cell.Outage, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "an outage began {}", Tried: "an outage of a dependency",
	Owns: func(c cell.Cell) bool { return c.API != "produce" }, Applies: writesToDependency,
	Cells: outageCells, Script: playOutage, Slow: true, Lenient: always, Wrong: damage, MayGiveUp: true, TestsRetries: true,
	AtRequest: &AtRequest{Moment: "an outage began for " + trial.TheProcess + " {}", Cells: outagesAtRequest, AtTrap: (*play.RequestPlayer).AwaitOutage},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !isCommittedPastFailure(e) || e.Rec.Life(e.Commit.Life).End == lifecycle.Exited {
			return nil
		}
		hasFailed := func(a trace.Act) bool { return a.Kind == trace.Called && a.Fault != "" && a.Life == e.Commit.Life }
		if !slices.ContainsFunc(e.Rec.Acts, hasFailed) {
			return nil // the attempts were those of an earlier process
		}
		if e.Path.Has((*story.Step).ChangedSink) && !e.Path.Has((*story.Step).IsFailedRequest) {
			return nil // the attempts were those of another record, whose late retry may have overwritten this one
		}
		if c := e.Overtaken(); c != nil {
			return c
		}
		c := cause.GivesUp(e.Rec, e.Commit.Seconds)
		if c == nil {
			return nil
		}
		c.Text = e.Missing() + ", and committed after several attempts had failed"
		return c
	},
}

func writesToDependency(profile *trial.Profile) bool {
	return hasCall(profile, cell.After, isWrite)
}

func isWrite(_ *trial.Calls, at dependency.Point) bool { return at.Writes }

// outageCells returns a cell for each transaction, and for the first write of each kind of record to each dependency.
// For example, payments and refunds share an INSERT, but only the handler of refunds gives up after three attempts.
func outageCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	type write struct{ dependency, shape, kind string }
	isHit := map[write]bool{}
	for _, t := range byRank(profile, outageCandidates(profile)) {
		transaction, kind := write{dependency: t.API, shape: transactionOf(profile, t)}, write{dependency: t.API, kind: t.Kind}
		if !isHit[transaction] || !isHit[kind] {
			all = append(all, t)
		}
		isHit[transaction], isHit[kind] = true, true
	}
	return all, nil
}

// transactionOf returns the shapes of the writes in the transaction of a service's cell.
func transactionOf(profile *trial.Profile, t trial.Trial) string {
	points := profile.CallsTo(t.API).Points
	if i := slices.IndexFunc(profile.Kinds, func(k trial.Kind) bool { return k.Name == t.Kind }); t.Kind != "" {
		points = trial.PointsAt(profile.Kinds[i].Steps, t.API)
	}
	begin := slices.Index(points, t.Point.Call)
	end := begin
	for begin > 0 && points[begin-1].InTxn && points[begin-1].Instance == points[begin].Instance {
		begin--
	}
	for end+1 < len(points) && points[end].InTxn && points[end].Instance == points[end+1].Instance {
		end++
	}
	var shapes []string
	for _, p := range points[begin : end+1] {
		if p.Writes && (p.InTxn || begin == end) { // without the commit, whose shape varies in a batch
			shapes = text.AppendNew(shapes, p.Shape)
		}
	}
	return strings.Join(shapes, "\n")
}

// outageCandidates returns a cell for each write of each kind of record.
func outageCandidates(profile *trial.Profile) []trial.Trial {
	all := profile.AtCalls(cell.Before, cell.Outage, stage.Outage, isEffect(profile))
	all = lists.Filter(all, func(t trial.Trial) bool { return t.Point.Call.Writes && t.API != spec.RegistryVariable })
	for n := range profile.Kinds {
		for _, s := range ownSteps(profile, n) {
			if s.IsProduce() || s.HasCells {
				continue // the calls with the usual cells were handled above
			}
			if s.Writes && s.Dependency != spec.RegistryVariable {
				all = append(all, profile.AtStep(&profile.Kinds[n], s, cell.Before, cell.Outage, stage.Outage))
			}
		}
	}
	return all
}

// A writeRank says how likely the failure of a write is to show a bug. The best comes first.
type writeRank int

const (
	consumerWrite writeRank = iota // an HTTP handler can pass a failure on to its caller, and a consumer cannot
	recordWrite                    // it has a word of the record, such as its id
	otherWrite                     // it may be housekeeping, whose failure the program ignores
	otherDelete
)

func rankOfWrite(profile *trial.Profile, t trial.Trial) writeRank {
	isDelete := t.Point.Call.Access().First().Verb == "delete"
	isHitAndHasWord := func(s trial.Step) bool { return s.IsAimed() && s.IsHitBy(t) }
	switch {
	case t.IsAfterFetch && !t.MayBeRelay && !isDelete:
		return consumerWrite
	case hasStep(profile.Kinds, isHitAndHasWord):
		return recordWrite
	case !isDelete:
		return otherWrite
	}
	return otherDelete
}

// byRank sorts cells by the rank of their write.
func byRank(profile *trial.Profile, all []trial.Trial) []trial.Trial {
	slices.SortStableFunc(all, func(a, b trial.Trial) int { return cmp.Compare(rankOfWrite(profile, a), rankOfWrite(profile, b)) })
	return all
}

// firstOfEachDependency returns the cell with the best write at each dependency.
func firstOfEachDependency(profile *trial.Profile, all []trial.Trial) (first []trial.Trial) {
	for _, t := range byRank(profile, all) {
		if !slices.ContainsFunc(first, func(other trial.Trial) bool { return other.API == t.API }) {
			first = append(first, t)
		}
	}
	return first
}

// outagesAtRequest returns a cell for each transaction that a process makes for a request.
func outagesAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	return byRank(profile, profile.HitCalls(isEffect(profile), trial.NewHit(cell.Before, cell.Outage, stage.Outage, ""))), nil
}

func playOutage(p *play.Player) {
	p.Begin()
	p.Spring()
	p.AwaitOutage()
	p.AwaitGoal(pace.NextWave)
	p.Finish()
}
