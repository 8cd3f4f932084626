package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file has the two cells at the last write of a record. A program may check only the result of its first item, or mark the offset after it.

const lastWrite = "last-write"

func isAtLastWrite(c cell.Cell) bool { return cell.WithoutKind(c.Position) == lastWrite }

// lastWriteCells returns a cell that fails Profile.LastWrite, and one that holds it.
func lastWriteCells(profile *trial.Profile) (all []trial.Trial) {
	last := profile.LastWrite
	if last == nil || !profile.Has(trial.NeedsInput) {
		return nil
	}
	if profile.HasSilentGroup {
		return nil // a group that only counts would commit the record, so an item that still waits would look lost
	}
	add := func(fault string, action trial.Action) {
		t := profile.AtStep(&trial.Kind{}, last.Step, cell.Before, fault, action).AtNth(last.Nth)
		t.Position = lastWrite
		all = append(all, t.At(last.Name, last.Record))
	}
	switch {
	case last.Nth == 1: // the usual cells, or those of its kind, fail this write
	case last.IsProduce():
		add(cell.Fatal, trial.Action(ended.FatalError.Produce))
	default:
		failure := profile.CallsTo(last.Dependency).Kind.Failure()
		add(string(failure), trial.Action(failure))
	}
	if profile.Commits+profile.Acknowledges > 0 {
		add(faultOvertaken, trial.Withhold)
	}
	return all
}

// possibleLastWrites returns the cells that a service can have at its last write.
func possibleLastWrites(dependencies []string) (all []trial.Trial) {
	for _, api := range slices.Concat([]string{"produce"}, dependencies) {
		for _, fault := range append(failuresAt(api), faultOvertaken) {
			all = append(all, trial.Trial{Cell: cell.New(api, cell.Before, fault, lastWrite, "")})
		}
	}
	return all
}
