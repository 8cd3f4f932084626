package faults

import (
	"cmp"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file has the four faults that every write has to survive.

// A BasicFault is one of those faults at one write. Several cells may have the same, as for two kinds of records.
type BasicFault struct {
	Name  string // such as: an outage
	Write string // in words

	process, api, shape string
}

// BasicFaultOf returns the basic fault of a trial, if it has one.
func BasicFaultOf(t trial.Trial) (_ BasicFault, ok bool) {
	basic, at := BasicFault{Name: basicName(t), process: t.Process, api: t.API}, t.Point.Call
	switch {
	case basic.Name == "":
		return BasicFault{}, false
	case t.API == "produce":
		basic.Write = "a Produce"
		if topics := topicsIn(t.Rule); topics != "" {
			basic.Write += " to " + topics
		}
	case !at.Writes, at.IsOccasional:
		return BasicFault{}, false
	case at.InTxn && t.Phase == cell.After:
		return BasicFault{}, false // nothing is stored until the commit
	default:
		basic.Write, basic.shape = phrase.Quote(story.Brief(at.Text)), cmp.Or(at.EndOf, at.Shape)
	}
	return basic, true
}

// basicName returns "" for any other fault.
func basicName(t trial.Trial) string {
	switch t.Fault {
	case cell.Outage:
		return "an outage"
	case cell.Kill:
		if t.Phase == cell.After {
			return "a crash after the write"
		}
	case string(dependency.Cut), string(dependency.Unavailable), cell.Fatal, cell.Disconnect:
		if t.Phase == cell.After {
			return "a lost response"
		}
		return "a failure"
	}
	return ""
}

// topicsIn returns the topics that a fault rule names, or "".
func topicsIn(rule string) string {
	_, rest, _ := strings.Cut(rule, " topic=")
	topics, _, _ := strings.Cut(rest, " ")
	return topics
}

// IsLenientIn reports whether the manual marks a cell of some kind of program with †.
func IsLenientIn(program spec.ProgramKind, c cell.Cell) bool {
	if program.KeepsRunning() {
		return Of(c).IsLenient(c)
	}
	return ended.IsLenient(c)
}
