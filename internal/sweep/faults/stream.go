package faults

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file has the cells of the fault cut at a replication stream. The proxy drops a change, and closes the connection.

const streamPosition = "stream"

// anyStream is for a program that does everything.
var anyStream = []dependency.Point{{Instance: trace.ReaderInstance}}

// isAtStream reports whether a cell is at a replication stream. Its position is then "stream", or in an application like "POST-orders.stream".
func isAtStream(c cell.Cell) bool {
	return c.Position == streamPosition || isInApplication(c) && strings.HasSuffix(c.Position, "."+streamPosition)
}

// streamCells returns a cell for each database whose log the process reads.
func streamCells(profile *trial.Profile) (all []trial.Trial) {
	const cut = dependency.Cut
	instance := max(profile.Process.Instance, trace.ReaderInstance) // the profile of an only process may have no number
	for _, c := range profile.Calls {
		for _, p := range c.Streams {
			at := trial.Point{Dependency: c.Dependency, Phase: cell.After, Call: p}
			if p.Instance != instance {
				continue
			}
			if profile.Request != nil {
				all = append(all, profile.Request.Trial(profile.Request.Route+"."+streamPosition, trial.NewHit(cell.After, string(cut), trial.Action(cut), ""), at))
			} else {
				all = append(all, trial.Trial{Cell: cell.New(c.Dependency, cell.After, string(cut), streamPosition, ""), Point: at, Action: trial.Action(cut)})
			}
		}
	}
	return all
}
