package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A drawing is a sequence diagram of a run. The first instance has the left lane. The broker and the dependencies follow, and then
// the second instance and the other processes.
type drawing struct {
	Lanes []string
	Rows  []drawnStep

	others []int // the instances of the last lanes
}

// A drawnStep is a row of a drawing. Positions are in percent of its width.
type drawnStep struct {
	step
	Lines       []lifeline
	Side        string  // whose event it is: first, second or nobody
	Arrow       string  // right or left; "" if the event is no request
	Lost        bool    // the arrow ends before its lane
	Left, Width float64 // of the arrow
}

// A lifeline is the part of a lane in one row.
type lifeline struct {
	At     float64
	Paused bool
}

// brokerLane is the index of the broker's lane. The dependencies follow it.
const brokerLane = 1

// lostAfter is the part of its way after which a request is lost.
const lostAfter = 0.75

func draw(events []trace.Event, w window) drawing {
	var dependencies []string
	for _, e := range events {
		if e.Dependency != "" && !slices.Contains(dependencies, e.Dependency) {
			dependencies = append(dependencies, e.Dependency)
		}
	}
	slices.Sort(dependencies)
	names := map[int]string{1: ""}
	for _, e := range events {
		if e.Instance > 0 {
			names[e.Instance] = e.Process
		}
	}
	d := drawing{Lanes: append([]string{laneName(names, 1), "Broker"}, dependencies...), others: slices.Sorted(maps.Keys(names))[1:]}
	for _, instance := range d.others {
		d.Lanes = append(d.Lanes, laneName(names, instance))
	}
	for _, s := range w.steps(events) {
		d.add(s, brokerLane+1+slices.Index(dependencies, s.Dependency))
	}
	return d
}

// laneName returns the title of an instance's lane. names has the process of each instance.
func laneName(names map[int]string, instance int) string {
	switch second, hasSecond := names[trace.SecondInstance]; {
	case instance == trace.SecondInstance:
		return cmp.Or(second, "Instance") + " 2"
	case hasSecond && names[instance] == second:
		return cmp.Or(second, "Instance") + " 1"
	}
	return cmp.Or(names[instance], "Program")
}

func (d *drawing) position(lane int) float64 { return float64(100 * lane / (len(d.Lanes) - 1)) }

func (d *drawing) laneOf(instance int) int {
	if i := slices.Index(d.others, instance); i >= 0 {
		return len(d.Lanes) - len(d.others) + i
	}
	return 0
}

// add adds a row. server is the lane to which a request goes.
func (d *drawing) add(s step, server int) {
	s.Text, _ = trace.NameProcess(s.Text, s.Process)
	row := drawnStep{step: s, Side: "first"}
	if s.Instance > 1 {
		row.Side = "second"
	} else if s.Kind == trace.Fed || s.Kind == trace.Requested || s.Kind == trace.Responded || s.Instance == 0 && len(d.others) > 0 {
		row.Side = "nobody"
	}
	for lane := range d.Lanes {
		paused := slices.ContainsFunc(s.paused, func(instance int) bool { return d.laneOf(instance) == lane })
		row.Lines = append(row.Lines, lifeline{d.position(lane), paused})
	}
	if s.Request != "" && row.Side != "nobody" {
		from, to := d.position(d.laneOf(s.Instance)), d.position(server)
		if row.Lost = s.Request == trace.NotDelivered; row.Lost {
			to = from + (to-from)*lostAfter
		} else if s.Kind == trace.Fetched {
			from, to = to, from
		}
		row.Arrow, row.Left, row.Width = "right", from, to-from
		if to < from {
			row.Arrow, row.Left, row.Width = "left", to, from-to
		}
	}
	d.Rows = append(d.Rows, row)
}
