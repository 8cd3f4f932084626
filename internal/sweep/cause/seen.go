package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file has the causes that the broker or a proxy has seen, whatever the input. They come before any that is inferred.

// Seen returns the cause for a sink that lacks something, if a single request or statement shows it, or nil. The text of the cause is a clause.
// wasStored says that the missing work has reached the sink.
func Seen(r *recording.Recording, sink string, wasStored bool) *Cause {
	isSink := recording.WritesTo(sink, r.Name)
	for i := range r.Acts {
		switch a := &r.Acts[i]; {
		case a.NoAck && isSink(a) && hasDisturbedWrite(r, isSink):
			return &Cause{
				Text: "the producer has acks=0, so it never learns that a write has failed", Mistake: WeakAcks, Process: a.Process,
				Advice: "set acks=all: with acks=0 a send succeeds when it has left the client, whatever becomes of it",
			}
		case wasStored && a.Applied && phrase.IsTable(sink) && isRestart(r, a.Life) && wiperOf(a, sink) != "":
			return &Cause{
				Text: phrase.NameOf(a.Process) + " ran " + phrase.Quote(wiperOf(a, sink)) + " when it started again", Mistake: WipesTables, Process: a.Process,
				Advice: "keep the tables at a start: turn off what drops and creates them, such as ddl-auto=create, and make them with --setup or in the database of --dependency",
			}
		}
	}
	return nil
}

// wiperOf returns the statement of a call that empties a sink, or "".
func wiperOf(a *trace.Act, sink string) string {
	for _, statement := range a.Access().Statements {
		if statement.Wipes(phrase.UserName(sink)) {
			return statement.Brief
		}
	}
	return ""
}

func isRestart(r *recording.Recording, life int) bool {
	return life > 0 && (r.Trace.Lives[life].Instance == trace.SecondInstance ||
		slices.ContainsFunc(r.Trace.Lives[:life], func(l trace.Life) bool { return l.Instance == r.Trace.Lives[life].Instance }))
}

// hasDisturbedWrite reports whether a write to a sink has met a fault, or was not stored.
func hasDisturbedWrite(r *recording.Recording, isSink func(*trace.Act) bool) bool {
	return slices.ContainsFunc(r.Acts, func(a trace.Act) bool { return isSink(&a) && (a.Fault != "" || !a.Applied) })
}
