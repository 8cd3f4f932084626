package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file chooses the cells of each kind of record or request. A kind with steps of its own gets the kills and the failed calls. One with
// the steps of an earlier kind gets only the errors, because those are what two handlers with the same calls may treat differently.

// kindCells returns the cells of one process of a service, at the steps that the cells without a record do not hit.
func kindCells(profile *cell.Profile) (all []cell.Trial) {
	for n := 0; n < len(profile.Kinds) && profile.Request == nil; n++ {
		k := &profile.Kinds[n]
		steps, isNew := ownSteps(profile, n), !slices.ContainsFunc(profile.Kinds[:n], func(earlier cell.Kind) bool { return k.HasStepsOf(&earlier, profile.Process.Instance) })
		for i, s := range steps {
			for _, t := range cellsAtStep(profile, k, s) {
				if !s.HasCells && !isRedundant(profile, cell.PointsAt(steps, s.Dependency), t) && (isNew || repeatedKindGetsCell(steps, i, t)) {
					all = append(all, t)
				}
			}
		}
		if needsKillAfterCommit(profile, n) && profile.Has(cell.NeedsInput) && profile.Commits > 0 {
			all = append(all, KillAtCommit(cell.After, k.Name, k.Record))
		}
	}
	return all
}

// needsKillAfterCommit reports whether the usual kill after the first commit can miss the loss of a kind.
func needsKillAfterCommit(profile *cell.Profile, kind int) bool {
	k := &profile.Kinds[kind]
	if k.IsLeftOut || len(k.Sinks) == 0 {
		return false
	}
	isUnseen := len(k.Steps) == 0   // only --effects shows its work
	if profile.Overwritten != nil { // the usual kill feeds many records at once, which overwrite each other
		return kind == 0 || isUnseen
	}
	return isUnseen && k.Record > profile.Leading && len(profile.Kinds) > 1
}

// KillAtCommit returns the cell that kills the program at the first commit past a record.
func KillAtCommit(phase, name string, record int) cell.Trial {
	t := cell.NewTarget("offset_commit", "", 1).Trial(phase, cell.Kill, "kill", cell.FirstRequest)
	t.Point.Of = record + 1
	return t.At(name, record)
}

// ownSteps returns the steps of the profile's process for a kind. A relay does the same for every kind, so only its first one has its steps.
func ownSteps(profile *cell.Profile, kind int) []cell.Step {
	return slices.DeleteFunc(profile.Kinds[kind].StepsOf(profile.Process.Instance), func(s cell.Step) bool {
		isRelays := s.IsRelays || len(profile.Process.Inputs) == 0 && profile.Request == nil && !profile.Has(cell.NeedsInput)
		return isRelays && slices.ContainsFunc(profile.Kinds[:kind], func(earlier cell.Kind) bool {
			return slices.ContainsFunc(earlier.Steps, func(other cell.Step) bool { return other.Key() == s.Key() })
		})
	})
}

// cellsAtStep returns all cells that a step may get.
func cellsAtStep(profile *cell.Profile, k *cell.Kind, s cell.Step) (all []cell.Trial) {
	add := func(phase, fault string, action stage.Action) {
		all = append(all, profile.AtStep(k, s, phase, fault, action))
	}
	if s.Topic != "" {
		add(cell.Before, cell.Kill, killInFlight)
		add(cell.Before, cell.Fatal, stage.Action(cell.FatalError.Produce))
		return all
	}
	if s.Writes {
		add(cell.After, cell.Kill, stage.Hold)
	}
	for _, phase := range cell.Phases {
		add(phase, string(dependency.Cut), stage.Action(dependency.Cut))
	}
	calls := profile.CallsTo(s.Dependency)
	calls.Points = cell.PointsAt(k.Steps, s.Dependency)
	if calls.Kind == dependency.HTTP {
		add(cell.Before, string(dependency.Unavailable), stage.Action(dependency.Unavailable))
	}
	if getsResponse(profile)(&calls, s.Point) {
		add(cell.Before, faultResponse, stage.Action(dependency.Respond))
	}
	return all
}

// repeatedKindGetsCell reports whether a kind with the same steps as an earlier one gets a cell at the step with an index. It gets mainly
// errors, because two handlers with the same steps can still treat an error differently.
func repeatedKindGetsCell(steps []cell.Step, i int, t cell.Trial) bool {
	s := steps[i]
	isProduce, isBefore := s.Topic != "", t.Phase == cell.Before
	failsCall := slices.Contains([]string{string(dependency.Cut), string(dependency.Unavailable), faultResponse}, t.Fault)
	switch {
	case t.Fault == cell.Kill: // it can only split the work between two writes that a rollback does not undo
		isBetweenWrites := isProduce && isBefore || !isProduce && !isBefore
		return cell.CountDurableWrites(steps) >= 2 && !s.InTxn && isBetweenWrites
	case isProduce:
		return t.Fault == cell.Fatal
	case !failsCall:
		return false
	case !s.Writes: // before each read outside a transaction
		return isBefore && !s.InTxn
	case isBefore: // before the first write
		return !cell.HasWrite(cell.PointsAt(steps[:i], s.Dependency))
	}
	return !cell.HasWrite(cell.PointsAt(steps[i+1:], s.Dependency)) // after the last write
}

// isRedundant reports whether another cell in the same transaction finds what a cell at a call would. points are the calls to its dependency.
func isRedundant(profile *cell.Profile, points []dependency.Point, t cell.Trial) bool {
	at := t.Point.Call
	if !at.InTxn || profile.CallsTo(t.Point.Dependency).LacksTransactions {
		return false
	}
	i := slices.Index(points, at)
	isOutside := func(p dependency.Point) bool { return !p.InTxn || p.Instance != at.Instance }
	switch t.Fault {
	case cell.Kill: // the server rolls all of it back, so the last write stands for the others
		return cell.HasWrite(restOfTransaction(points, at))
	case string(dependency.Cut): // the program gets the same error as before the call, and nothing lasts
		return t.Phase == cell.After
	case cell.Pause: // the first statement holds no lock yet, and a write after a read may use an old value
		isFirst := i == 0 || isOutside(points[i-1]) || onlyBegins(points[i-1])
		return onlyBegins(at) || !isFirst && !(at.Writes && !points[i-1].Writes)
	}
	return false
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

// thinOperation decides about a cell at a further operation of a route, and reports whether it exists. A process that takes the steps of an
// earlier operation gets the errors if a body may select a branch there: one new value may only be what selects the other process's steps.
func thinOperation(profile *cell.Profile, t *cell.Trial) (exists bool) {
	if t.Fault == cell.Deadlock {
		return true // a process has only one
	}
	r := profile.Request
	if len(profile.Kinds) == 0 || !r.IsBranch && (profile.Like(r.Kind, profile.Process.Instance) == r.Kind || t.Pair != cell.Pair{} || isBeforeFirstCommit(t.Cell)) {
		return true
	}
	steps := slices.DeleteFunc(ownSteps(profile, r.Kind), func(s cell.Step) bool { return s.InTxn })
	i := slices.IndexFunc(steps, func(s cell.Step) bool { return s.IsHitBy(*t) })
	isNeeded := i >= 0 && repeatedKindGetsCell(steps, i, *t)
	if r.IsBranch {
		t.Kind = r.Route
		return isNeeded
	}
	t.IsRedundant = !isNeeded || profile.Kinds[r.Kind].NewValues < 2
	return true
}
