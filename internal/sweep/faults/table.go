package faults

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Plan returns all trials of a service or an application, also those that run only on request, and what does not apply to it.
func Plan(profile *trial.Profile) (all []trial.Trial, left []trial.Untried) {
	isAnswered := map[processFault]bool{} // the fault has given the process a cell, or a reason for none
	for _, part := range profile.Parts() {
		for _, f := range table {
			trials, untried := f.cells(part)
			if len(trials)+len(untried) > 0 {
				isAnswered[processFault{f, part.Process.Name}] = true
			}
			all = append(all, thinOut(profile, part, trials)...)
			for _, u := range untried {
				left = text.AppendNew(left, u)
			}
		}
	}
	for _, part := range profile.Parts() {
		for _, t := range slices.Concat(kindCells(part), lastWriteCells(part)) {
			t.Process = part.Process.Name
			all = append(all, t)
		}
	}
	return all, slices.Concat(left, profile.OperationsLeftOut(), profile.UntriedLags, leftForAll(profile), omitted(profile, isAnswered))
}

// thinOut names the process in its trials, and drops or marks the trials that would find the same bugs as others.
// profile is that of the whole program, and part that of the process.
func thinOut(profile, part *trial.Profile, trials []trial.Trial) (kept []trial.Trial) {
	for _, t := range trials {
		t.Process = part.Process.Name
		isAtCall := t.Point.Dependency != "" && !isAtStream(t.Cell)
		exists := true
		if part.Request != nil {
			exists = thinOperation(part, &t)
		} else if isAtCall {
			t.IsRedundant = isRedundant(profile, profile.CallsTo(t.Point.Dependency).Points, t)
		}
		if exists {
			kept = append(kept, t)
		}
	}
	return kept
}

const noReader = "it does not read the input"

// leftForAll returns the entries for "not tried" that no single fault reports, because they are about the program as a whole.
func leftForAll(profile *trial.Profile) (left []trial.Untried) {
	if profile.Requests != nil {
		return append(whyNotTwice(profile), trial.Untried{What: "direct calls between your processes", Why: "only calls to Kafka and to a dependency get faults", IsUsual: true})
	}
	for _, name := range profile.BulkCalls {
		left = append(left, trial.Untried{What: "an error for a single item of a call to " + name, Why: "a call with several records fails only as a whole"})
	}
	// Only the first process gets a second instance. For a further process that reads a topic, the function omitted says so.
	for _, s := range profile.Processes[min(1, len(profile.Processes)):] {
		if len(s.Inputs) == 0 {
			left = append(left, trial.Untried{What: "a second instance of " + s.Name, Why: noReader})
		}
	}
	return left
}

// PossibleServiceTrials returns the trials that a service can have, without running one. It plans three imaginary services that make every
// kind of request and call: an ordinary consumer, a share consumer, and a service without input.
func PossibleServiceTrials(brokers int, upstream bool, dependencies ...string) (all []trial.Trial) {
	profile := trial.Profile{
		Workload: ended.Workload{Produces: 3, Commits: 3, TxnEnds: 3, Brokers: brokers, Upstream: upstream}, TxnCommits: 3,
		Inputs: []string{"*"}, Group: trial.DynamicGroup, Records: 1, Partitions: 2, HasWords: true, ForbidsDuplicates: true, Disturbs: true, Instances: 2, Responses: dependencies,
		Outputs: []string{"*"}, Idempotent: []string{"*"}, TopicWrites: map[string]count.Writes{"*": {Acks1: true, Together: []int32{1}}}, BusiestPartitions: map[string]int32{"*": 1}, IsOrdered: true,
	}
	for _, name := range dependencies {
		profile.Calls = append(profile.Calls, trial.Calls{Dependency: name, Kind: dependency.HTTP, Points: slices.Repeat([]dependency.Point{{Writes: true}}, dependency.MaxPoints), Streams: anyStream})
	}
	shared, withoutInput := profile, profile
	shared.Acknowledges, shared.TxnEnds, withoutInput.Records = 3, 0, 0
	var trials []trial.Trial
	for _, profile := range []*trial.Profile{&profile, &shared, &withoutInput} {
		planned, _ := Plan(profile)
		trials = append(trials, planned...)
	}
	// The plans above have no late retry and no deadlock, because those need two records for one row, or real SQL. They have no last write and no JSON.
	// They have an outage and mid-poll only at the first call.
	trials = append(trials, trial.Scripted("produce", cell.Before, faultLateRetry)...)
	trials = slices.Concat(trials, trial.Scripted("produce", cell.Before, faultMidPoll), possibleLastWrites(dependencies))
	for _, fault := range []string{faultLateRetry, cell.Deadlock, cell.Outage, cell.SigtermInOutage, faultMidPoll} {
		trials = append(trials, atAnyCall(fault, dependencies)...)
	}
	for _, fault := range []string{cell.EmptyObject, cell.Unstorable, cell.HugeNumbers, cell.Lag} {
		trials = append(trials, trial.Scripted("input", cell.Before, fault)...)
	}
	names := make(map[string]bool)
	for _, t := range trials {
		if !names[t.Name()] {
			names[t.Name()] = true
			all = append(all, t)
		}
	}
	return all
}

// atAnyCall returns the cells that a fault can have if it chooses one call.
func atAnyCall(fault string, dependencies []string) (all []trial.Trial) {
	for _, name := range dependencies {
		for n := range dependency.MaxPoints {
			all = append(all, trial.Trial{Cell: cell.New(name, cell.Before, fault, strconv.Itoa(n+1), "")})
		}
	}
	return all
}

// PossibleRequestTrials returns the trials that an application can have, without running one. It plans an imaginary HTTP request that
// causes every kind of write, and has a consumer.
func PossibleRequestTrials(dependencies []string) []trial.Trial {
	r := trial.RequestProfile{
		Label: "POST /", Route: "POST", Peers: []int{0}, HasKey: true, First: &trial.Point{Requests: "produce"},
		Processes: []trial.ProcessProfile{{Outputs: []string{"*"}, Produces: 1, Commits: 1, TxnEnds: 1, Acknowledges: 1}},
	}
	r.Swap = trial.Swap{Second: 1, Sinks: []string{"*"}}
	r.Overlaps = []trial.Overlap{{Fault: trial.SlowCommit, Label: r.Label}, {Fault: trial.LostUpdate, Label: r.Label}}
	reader := trial.ProcessProfile{Instance: 1, Inputs: []string{"*"}, Commits: 1, Group: trial.DynamicGroup, FirstWork: r.First, IsNew: true}
	anyWrite := dependency.Point{Writes: true, Txn: &dependency.Transaction{Writes: []dependency.Write{{}}}}
	r.Processes, r.Openers = append(r.Processes, reader), map[int]*trial.RequestProfile{1: &r}
	for _, name := range dependencies {
		r.Calls = append(r.Calls, trial.Calls{Dependency: name, Kind: dependency.HTTP, Points: []dependency.Point{anyWrite}, Streams: anyStream})
	}
	all, _ := Plan(&trial.Profile{Workload: ended.Workload{Produces: 1, Brokers: 2}, Requests: []trial.RequestProfile{r}, Lags: anyLags, Responses: dependencies})
	all = append(all, r.Trial(r.Route, trial.NewHit(cell.Before, faultDeadProducer, "", ""), *r.First)) // only a process without transactions has it
	for _, name := range dependencies {
		all = append(all, r.Trial(r.Route, trial.NewHit(cell.Before, cell.Deadlock, "", ""), trial.Point{Dependency: name}))
	}
	return all
}

// MatchesKill reports whether a pattern matches a kill that stands for the lenient cell c.
// For example, --allow kill=duplicated also allows duplicates after a pause. The parts of the cell stand for it, too.
func MatchesKill(profile *trial.Profile, c cell.Cell, pattern string) bool {
	if slices.ContainsFunc(PartsOf(c), func(part cell.Cell) bool { return part.Matches(pattern) }) {
		return true
	}
	if profile.Requests == nil {
		// In a service, any kill at a Kafka request counts. Only those kills have a fault rule.
		kills, _ := killCells(profile)
		return slices.ContainsFunc(kills, func(t trial.Trial) bool { return t.Rule != "" && t.Matches(pattern) })
	}
	// In an application, the kill must be in the same process and at the same route.
	hasNoRoute := isBeforeFirstCommit(c) || c.Fault == FaultBacklog // their position is "first"
	all, _ := Plan(profile)
	return slices.ContainsFunc(all, func(t trial.Trial) bool {
		isStrictKill := t.Fault == cell.Kill && !isBeforeFirstCommit(t.Cell)
		if !isStrictKill || t.Process != c.Process {
			return false
		}
		return (hasNoRoute || t.Route() == c.Route()) && t.Matches(pattern)
	})
}

// PartsOf returns Fault.Parts for a cell.
func PartsOf(c cell.Cell) []cell.Cell {
	if parts := Of(c).Parts; parts != nil {
		return parts(c)
	}
	return nil
}

// CallOf returns the statement or request at which a cell is, or "".
func CallOf(profile *trial.Profile, c cell.Cell) string {
	if isInApplication(c) {
		trials, _ := Plan(profile)
		return trials[slices.IndexFunc(trials, func(t trial.Trial) bool { return t.Name() == c.Name() })].CallText()
	}
	if isAtStream(c) {
		return profile.CallsTo(c.API).Streams[0].Text
	}
	if last := profile.LastWrite; last != nil && isAtLastWrite(c) && !last.IsProduce() {
		return last.Text
	}
	points, n := profile.PointsOf(c)
	if n == 0 { // calls are numbered from 1, so the cell is at no call
		return ""
	}
	return points[n-1].Text
}

// FollowUpsOf returns the names of the faults that a run makes worth trying. For example, dead-letter follows a run that has written a dead letter.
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
