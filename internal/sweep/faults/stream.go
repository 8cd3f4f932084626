package faults

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file has the cells of the fault cut at a replication stream. The proxy drops a change, and closes the connection.

const streamPosition = "stream"

// anyStream is for a program that does everything.
var anyStream = []dependency.Point{{Instance: stage.ReaderNumber}}

func isAtStream(c cell.Cell) bool {
	return c.Position == streamPosition || c.Request != "" && strings.HasSuffix(c.Position, "."+streamPosition)
}

// streamCells returns a cell for each database whose log the process reads.
func streamCells(profile *cell.Profile) (all []cell.Trial) {
	const cut = dependency.Cut
	for _, c := range profile.Calls {
		for _, p := range c.Streams {
			at := stage.Point{Dependency: c.Dependency, Phase: cell.After, Call: p}
			switch {
			case p.Instance != max(profile.Process.Instance, stage.ReaderNumber):
			case profile.Request != nil:
				all = append(all, profile.Request.Trial(profile.Request.Route+"."+streamPosition, cell.NewHit(cell.After, string(cut), stage.Action(cut), ""), at))
			default:
				all = append(all, cell.Trial{Cell: cell.New(c.Dependency, cell.After, string(cut), streamPosition, ""), Point: at, Action: stage.Action(cut)})
			}
		}
	}
	return all
}
