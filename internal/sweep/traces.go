package sweep

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A trace is a row or a record that a failure leaves outside the usual flow, and that lacks the value of the unit. It may be how the program
// gives the unit up, or only a log. This file tells them apart: a program that relies on a write does not go on if the write fails.

// maxSpoiled is the number of sinks whose first write fails.
const maxSpoiled = 10

// spoilTraces plays a cell again in which a trace has left a loss undecided. This time the first write to each new sink fails, too.
// It returns the new result if the unit is then lost.
func (s *scheduler) spoilTraces(ctx context.Context, b *Baseline, t Trial, first CellResult, rec *Recording) (CellResult, error) {
	if first.Breaks || !slices.ContainsFunc(first.Problems, func(p Problem) bool { return p.isTrace }) || ctx.Err() != nil {
		return first, nil
	}
	var sinks []string
	for _, sink := range first.strays {
		if at, ok := firstWriteTo(sink, rec.writes); ok && len(sinks) < maxSpoiled {
			sinks, t.spoiled = append(sinks, sink), append(t.spoiled, at)
		}
	}
	if sinks == nil {
		return first, nil
	}
	again, _, err := s.playOnce(ctx, b, t)
	first.Seconds += again.Seconds
	isLoss := func(p Problem) bool {
		return p.isBug() && slices.Contains([]Outcome{Lost, HalfDone, WrongValue}, p.Outcome)
	}
	if err != nil || !slices.ContainsFunc(again.Problems, isLoss) {
		return first, err
	}
	for i, p := range again.Problems {
		if isLoss(p) {
			again.Problems[i].Because = joinClauses(p.Because, "the first write to "+placeList(sinks)+" failed, too, so nothing records the failure")
		}
	}
	again.Seconds, again.notes = first.Seconds, slices.Concat(first.notes, again.notes)
	return again, nil
}

// firstWriteTo returns the point of the next write to a topic, or to a table that one of some calls names.
func firstWriteTo(sink string, writes []stage.Point) (_ stage.Point, ok bool) {
	kind, name := compare.SplitSink(sink)
	if kind == compare.TopicSink {
		return stage.Point{Phase: before, Requests: producesTo(name) + " attempt=1"}, true
	}
	i := slices.IndexFunc(writes, func(at stage.Point) bool { return namesTable(at.Call.WholeText(), name) })
	if i < 0 {
		return stage.Point{}, false
	}
	return writes[i], true
}

// writesSince returns a point for each kind of call that has written since some marks, or since the start if they are nil.
func (p *player) writesSince(marks []int) (all []stage.Point) {
	for i, proxy := range p.stage.Proxies {
		mark, seen := 0, map[string]bool{}
		if marks != nil {
			mark = marks[i]
		}
		for _, c := range proxy.Calls.CallsSince(mark) {
			if c.Writes && !seen[c.Shape] {
				seen[c.Shape] = true
				all = append(all, stage.Point{Dependency: proxy.Name(), Phase: before, Call: dependency.Point{Shape: c.Shape, Nth: 1, Text: c.Text, Uncut: c.Uncut}})
			}
		}
	}
	return all
}

// failAt arms a trap at which a write fails.
func (p *player) failAt(at stage.Point) stage.Trap {
	if at.Dependency == "" {
		return p.stage.Arm(at, stage.Action(fatal.produce))
	}
	return p.stage.Arm(at, stage.Action(dependency.Cut))
}
