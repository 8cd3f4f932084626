package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file chooses the cells of each kind of record or request. A kind with steps of its own gets the kills and the failed calls. One with
// the steps of an earlier kind gets only the errors, because those are what two handlers with the same calls may treat differently.
// A pause, a rebalance, SIGTERM and bad input hit only the first records, so a sweep misses a race in a rare handler.

// kindCells returns the additional cells for each kind of record in one process of a service. For an application, see thinOperation.
func kindCells(profile *trial.Profile) (all []trial.Trial) {
	if profile.Request != nil {
		return nil
	}
	commitsInput := profile.Has(trial.NeedsInput) && profile.Commits > 0
	for n, k := range profile.Kinds {
		all = append(all, cellsOfKind(profile, n)...)
		if commitsInput && needsKillAfterCommit(profile, n) {
			all = append(all, KillAtCommit(cell.After, k.Name, k.Record))
		}
	}
	if end := profile.TopicEnd; commitsInput && end != nil { // after its restart, a join may wait for the topic that is finished
		kill := KillAtCommit(cell.After, end.Name, end.Record)
		if !slices.ContainsFunc(all, func(t trial.Trial) bool { return t.Name() == kill.Name() }) {
			all = append(all, kill)
		}
	}
	return all
}

// cellsOfKind returns the cells at the calls and Produce requests of one kind.
func cellsOfKind(profile *trial.Profile, kind int) (all []trial.Trial) {
	k, steps := &profile.Kinds[kind], ownSteps(profile, kind)
	// For example, refunds cause the same statements as payments.
	repeatsEarlier := slices.ContainsFunc(profile.Kinds[:kind], func(earlier trial.Kind) bool { return k.HasStepsOf(&earlier, profile.Process.Instance) })
	for i, s := range steps {
		if s.HasCells {
			continue // the usual cells hit the step
		}
		for _, t := range cellsAtStep(profile, k, s) {
			if isRedundant(profile, trial.PointsAt(steps, s.Dependency), t) {
				continue
			}
			if repeatsEarlier && !repeatedKindGetsCell(steps, i, t) {
				continue
			}
			all = append(all, t)
		}
	}
	return all
}

// needsKillAfterCommit reports whether the usual kill after the first commit can miss the loss of a kind.
func needsKillAfterCommit(profile *trial.Profile, kind int) bool {
	k := &profile.Kinds[kind]
	if k.IsLeftOut || len(k.Sinks) == 0 {
		return false
	}
	// If only --effects shows the work of a kind, its commit is the only moment at which a fault can be aimed.
	isUnseen := len(k.Steps) == 0
	if k.IsEarlier {
		return true // the usual kill comes in a later file
	}
	if profile.Overwritten != nil {
		// The usual kill feeds many records at once, which overwrite each other. So even the first kind needs a kill of its own.
		return kind == 0 || isUnseen
	}
	hasUsualKill := k.Record <= profile.Leading || len(profile.Kinds) == 1
	return isUnseen && !hasUsualKill
}

// KillAtCommit returns the cell that kills the program at the first commit past a record.
func KillAtCommit(phase, name string, record int) trial.Trial {
	t := trial.NewTarget("offset_commit", "", 1).Trial(phase, cell.Kill, "kill", cell.FirstRequest)
	t.Point.Of = lists.At(record)
	return t.At(name, record)
}

// ownSteps returns the steps that the profile's process takes for a kind.
// The relay of an outbox treats all kinds alike, so each of its steps counts only for the first kind that has it.
func ownSteps(profile *trial.Profile, kind int) []trial.Step {
	// In a service, a further process that reads no topic counts as a relay.
	isFurtherProcess := profile.Request == nil && !profile.Has(trial.NeedsInput)
	isRelay := isFurtherProcess && len(profile.Process.Inputs) == 0
	return slices.DeleteFunc(profile.Kinds[kind].StepsOf(profile.Process.Instance), func(s trial.Step) bool {
		isSame := func(other trial.Step) bool { return other.Key() == s.Key() }
		return (isRelay || s.IsRelays) && hasStep(profile.Kinds[:kind], isSame)
	})
}

// hasStep reports whether any of the kinds has a matching step.
func hasStep(kinds []trial.Kind, matches func(trial.Step) bool) bool {
	return slices.ContainsFunc(kinds, func(k trial.Kind) bool { return slices.ContainsFunc(k.Steps, matches) })
}

// cellsAtStep returns all cells that a step may get.
func cellsAtStep(profile *trial.Profile, k *trial.Kind, s trial.Step) (all []trial.Trial) {
	add := func(phase, fault string, action trial.Action) {
		all = append(all, profile.AtStep(k, s, phase, fault, action))
	}
	if s.IsProduce() {
		add(cell.Before, cell.Kill, killInFlight)
		add(cell.Before, cell.Fatal, trial.Action(ended.FatalError.Produce))
		return all
	}
	if s.Writes {
		add(cell.After, cell.Kill, trial.Hold)
	}
	for _, phase := range cell.Phases {
		add(phase, string(dependency.Cut), trial.Action(dependency.Cut))
	}
	calls := profile.CallsTo(s.Dependency)
	calls.Points = trial.PointsAt(k.Steps, s.Dependency)
	if calls.Kind == dependency.HTTP {
		add(cell.Before, string(dependency.Unavailable), trial.Action(dependency.Unavailable))
	}
	if getsResponse(profile)(&calls, s.Point) {
		add(cell.Before, faultResponse, trial.Action(dependency.Respond))
	}
	return all
}

// repeatedKindGetsCell reports whether a kind with the same steps as an earlier kind gets the cell t at steps[i]. It gets mainly errors.
// For example, payments and refunds cause the same statements, but only the handler of refunds may ignore an error.
func repeatedKindGetsCell(steps []trial.Step, i int, t trial.Trial) bool {
	s := steps[i]
	isBefore := t.Phase == cell.Before
	if t.Fault == cell.Kill {
		if s.InTxn || trial.CountDurableWrites(steps) < 2 {
			return false // a kill can only split the work between two writes that a rollback does not undo
		}
		// Each write gets one kill: before a Produce, and after a call.
		if s.IsProduce() {
			return isBefore
		}
		return !isBefore
	}
	if s.IsProduce() {
		return t.Fault == cell.Fatal
	}
	failsCall := slices.Contains([]string{string(dependency.Cut), string(dependency.Unavailable), faultResponse, cell.Outage}, t.Fault)
	if !failsCall {
		return false
	}
	// A call fails before each read outside a transaction, before the first write, and after the last write.
	if !s.Writes {
		return isBefore && !s.InTxn
	}
	if isBefore {
		return !trial.HasWrite(trial.PointsAt(steps[:i], s.Dependency))
	}
	return !trial.HasWrite(trial.PointsAt(steps[i+1:], s.Dependency))
}

// isRedundant reports whether another cell in the same database transaction finds the same bugs as t. points are the calls to t's dependency.
func isRedundant(profile *trial.Profile, points []dependency.Point, t trial.Trial) bool {
	at := t.Point.Call
	if !at.InTxn {
		return false // the call is a COMMIT, or outside a transaction
	}
	if profile.CallsTo(t.Point.Dependency).LacksTransactions {
		return false // a rollback does not restore a MyISAM table
	}
	switch t.Fault {
	case cell.Kill: // the server rolls the whole transaction back, so the last write stands for the others
		return trial.HasWrite(restOfTransaction(points, at))
	case string(dependency.Cut): // the program gets the same error as before the call, and nothing lasts
		return t.Phase == cell.After
	case cell.Pause:
		return !needsPause(points, at)
	}
	return false
}

// needsPause reports whether a call inside a transaction gets a pause before it, during which a second instance takes over.
func needsPause(points []dependency.Point, at dependency.Point) bool {
	if onlyBegins(at) {
		return false
	}
	i := slices.Index(points, at)
	if isFirstStatement(points, i) {
		return true // the transaction holds no lock yet
	}
	return at.Writes && !points[i-1].Writes // a write after a read may use an old value
}

// isFirstStatement reports whether points[i] is the first statement of its transaction, apart from BEGIN.
func isFirstStatement(points []dependency.Point, i int) bool {
	if i == 0 {
		return true
	}
	previous := points[i-1]
	inSameTxn := previous.InTxn && previous.Instance == points[i].Instance
	return !inSameTxn || onlyBegins(previous)
}

// restOfTransaction returns the points that follow one in its transaction, without the commit.
func restOfTransaction(points []dependency.Point, at dependency.Point) []dependency.Point {
	if !at.InTxn {
		return nil
	}
	rest := points[slices.Index(points, at)+1:]
	for i, p := range rest {
		if !p.InTxn || p.Instance != at.Instance {
			return rest[:i]
		}
	}
	return rest
}

func onlyBegins(p dependency.Point) bool {
	return !p.Writes && p.Access().OnlyBegins()
}

// thinOperation spares an application the cells that would test the same code twice, when a route such as POST /graphql has several operations.
// It reports whether the cell t exists. It may set t.IsRedundant, so that only --only selects the cell, and it sets t.Kind for a branch.
func thinOperation(profile *trial.Profile, t *trial.Trial) (exists bool) {
	if t.Fault == cell.Deadlock || t.Fault == faultDeadProducer {
		return true // a process has only one
	}
	if t.Fault == faultSwap {
		return true // it is about what this route does differently
	}
	if len(profile.Kinds) == 0 {
		return true
	}
	r := profile.Request
	if r.IsBranch { // only the body sets the request apart, as with "method": "invoice" beside "method": "card"
		exists = repeatedOperationGetsCell(profile, *t)
		t.Kind = r.Route
		return exists
	}
	if profile.Like(r.Kind, profile.Process.Instance) == r.Kind {
		return true // the process takes these steps for no earlier operation
	}
	sendsPair := t.Pair != trial.Pair{} || t.Lag != trial.Lag{}
	if sendsPair || isBeforeFirstCommit(t.Cell) {
		return true // an earlier operation does not have the same cell
	}
	// One new value in the body can explain why another process writes differently. A second may select a branch in this process.
	mayBranch := profile.Kinds[r.Kind].NewValues >= 2
	t.IsRedundant = !mayBranch || !repeatedOperationGetsCell(profile, *t)
	return true
}

// repeatedOperationGetsCell applies repeatedKindGetsCell to the step of an HTTP request that t hits. Steps inside a transaction do not count.
func repeatedOperationGetsCell(profile *trial.Profile, t trial.Trial) bool {
	steps := slices.DeleteFunc(ownSteps(profile, profile.Request.Kind), func(s trial.Step) bool { return s.InTxn })
	i := slices.IndexFunc(steps, func(s trial.Step) bool { return s.IsHitBy(t) })
	return i >= 0 && repeatedKindGetsCell(steps, i, t)
}
