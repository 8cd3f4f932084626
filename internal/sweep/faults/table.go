package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Plan returns all trials of a service or an application, also those that run only on request, and what does not apply to it.
func Plan(l *cell.Load) (all []cell.Trial, left []cell.Untried) {
	isAnswered := map[offer]bool{}
	for _, part := range l.Parts() {
		for _, f := range table {
			trials, untried := f.cells(part)
			if len(trials)+len(untried) > 0 {
				isAnswered[offer{f, part.Share.Process}] = true
			}
			for _, t := range trials {
				t.Process = part.Share.Process
				if part.Request == nil && t.Point.Dependency != "" && !isAtStream(t.Cell) {
					t.IsRedundant = isRedundant(l, l.CallsTo(t.Point.Dependency).Points, t)
				}
				if part.Request == nil || thinOperation(part, &t) {
					all = append(all, t)
				}
			}
			for _, u := range untried {
				left = text.AppendNew(left, u)
			}
		}
	}
	for _, part := range l.Parts() {
		for _, t := range kindCells(part) {
			t.Process = part.Share.Process
			all = append(all, t)
		}
	}
	return all, slices.Concat(left, l.OperationsLeftOut(), leftForAll(l), omitted(l, isAnswered))
}

const noReader = "it does not read the input"

// leftForAll returns what no process has the needs for.
func leftForAll(l *cell.Load) (left []cell.Untried) {
	if l.Requests != nil {
		return append(whyNotTwice(l), cell.Untried{What: "direct calls between your processes", Why: "only calls to Kafka and to a dependency get faults"})
	}
	for _, s := range l.Shares[min(1, len(l.Shares)):] {
		if len(s.Inputs) == 0 { // omitted has those of a consumer
			left = append(left, cell.Untried{What: "a second instance of " + s.Process, Why: noReader})
		}
	}
	return left
}

// PossibleServiceTrials returns the trials of all services that send everything several times.
func PossibleServiceTrials(brokers int, upstream bool, dependencies ...string) (all []cell.Trial) {
	l := cell.Load{
		Workload: cell.Workload{Produces: 3, Commits: 3, TxnEnds: 3, Brokers: brokers, Upstream: upstream}, TxnCommits: 3,
		Inputs: []string{"*"}, Group: cell.DynamicGroup, Records: 1, Partitions: 2, HasWords: true, Disturbs: true, Instances: 2, Responses: dependencies,
	}
	for _, name := range dependencies {
		l.Calls = append(l.Calls, cell.Calls{Dependency: name, Kind: dependency.HTTP, Points: slices.Repeat([]dependency.Point{{Writes: true}}, dependency.MaxPoints), Streams: anyStream})
	}
	shared, withoutInput := l, l
	shared.Acknowledges, withoutInput.Records = 3, 0
	names := make(map[string]bool)
	for _, l := range []*cell.Load{&l, &shared, &withoutInput} {
		trials, _ := Plan(l)
		for _, t := range trials {
			if !names[t.Name()] {
				names[t.Name()], all = true, append(all, t)
			}
		}
	}
	return all
}

// PossibleRequestTrials returns the trials of a request that does everything.
func PossibleRequestTrials(dependencies []string) []cell.Trial {
	r := cell.RequestLoad{
		Label: "POST /", Route: "POST", HasKey: true, First: &stage.Point{Requests: "produce"},
		Shares: []cell.Share{{Outputs: []string{"*"}, Produces: 1, Commits: 1, TxnEnds: 1, Acknowledges: 1}},
	}
	r.Overlaps = []cell.Overlap{{Fault: cell.SlowCommit, Label: r.Label}, {Fault: cell.LostUpdate, Label: r.Label}}
	reader := cell.Share{Instance: 1, Inputs: []string{"*"}, Commits: 1, Group: cell.DynamicGroup, FirstWork: r.First, IsNew: true}
	r.Shares, r.Openers = append(r.Shares, reader), map[int]*cell.RequestLoad{1: &r}
	for _, name := range dependencies {
		r.Calls = append(r.Calls, cell.Calls{Dependency: name, Kind: dependency.HTTP, Points: []dependency.Point{{Writes: true}}, Streams: anyStream})
	}
	all, _ := Plan(&cell.Load{Workload: cell.Workload{Produces: 1, Brokers: 2}, Requests: []cell.RequestLoad{r}, Responses: dependencies})
	return all
}

// MatchesKill reports whether a pattern matches a kill that covers a cell. In a service that is any kill at a request to the broker. In an
// application it is one of the same process, at the same route.
func MatchesKill(l *cell.Load, c cell.Cell, pattern string) bool {
	if l.Requests == nil {
		kills, _ := killCells(l)
		return slices.ContainsFunc(kills, func(t cell.Trial) bool { return t.Rule != "" && t.Matches(pattern) })
	}
	all, _ := Plan(l)
	return slices.ContainsFunc(all, func(t cell.Trial) bool {
		isBeside := t.Process == c.Process && (t.Route() == c.Route() || isBeforeFirstCommit(c) || c.Fault == FaultBacklog)
		return t.Fault == cell.Kill && !isBeforeFirstCommit(t.Cell) && isBeside && t.Matches(pattern)
	})
}

// CallOf returns the statement or request at which a cell is, or "".
func CallOf(l *cell.Load, c cell.Cell) string {
	if c.Request != "" {
		trials, _ := Plan(l)
		return trials[slices.IndexFunc(trials, func(t cell.Trial) bool { return t.Name() == c.Name() })].CallText()
	}
	if isAtStream(c) {
		return l.CallsTo(c.API).Streams[0].Text
	}
	points, n := l.PointsOf(c)
	if n == 0 {
		return ""
	}
	return points[n-1].Text
}

// FollowUpsOf returns the names of the faults that a run calls for.
func FollowUpsOf(r *recording.Recording, b *baseline.Baseline) (names []string) {
	if b.Reference == nil || r.Error != "" || r.Ending == recording.Abandoned {
		return nil
	}
	for _, f := range table {
		if f.Follows != nil && f.Follows(r, b) {
			names = append(names, f.Name)
		}
	}
	return names
}
