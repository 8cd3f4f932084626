package play

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// FirstWriteTo returns the point of the next write to a topic, or to a table that one of some calls writes to.
func FirstWriteTo(sink string, writes []trial.Point) (_ trial.Point, ok bool) {
	kind, name := compare.SplitSink(sink)
	if kind == compare.TopicSink {
		return trial.Point{Phase: cell.Before, Requests: trial.ProducesTo(name) + " attempt=1"}, true
	}
	i := slices.IndexFunc(writes, func(at trial.Point) bool { return at.Call.Access().WritesTo(name) })
	if i < 0 {
		return trial.Point{}, false
	}
	return writes[i], true
}

// WritesSince returns a point for each kind of call that has written since some marks, or since the start if they are nil.
func (p *Player) WritesSince(marks []int) (all []trial.Point) {
	for i, proxy := range p.Stage.Proxies {
		mark, seen := 0, map[string]bool{}
		if marks != nil {
			mark = marks[i]
		}
		for _, c := range proxy.Calls.CallsSince(mark) {
			if c.Writes && !seen[c.Shape] {
				seen[c.Shape] = true
				all = append(all, trial.Point{Dependency: proxy.Name(), Phase: cell.Before, Call: dependency.Point{Shape: c.Shape, Nth: 1, Text: c.Text, Uncut: c.Uncut, SQL: c.SQL}})
			}
		}
	}
	return all
}

// FailAt arms a trap at which a write fails.
func (p *Player) FailAt(at trial.Point) stage.Trap {
	if at.Dependency == "" {
		return p.Stage.Arm(at, trial.Action(ended.FatalError.Produce))
	}
	return p.Stage.Arm(at, trial.Action(dependency.Cut))
}
