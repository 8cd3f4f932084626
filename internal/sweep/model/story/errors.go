package story

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file gives a story each error that the program has got between the fault and the commit, once.

// withErrors returns the steps, and among them the errors that no step names, as that of a request for a missing topic.
func (p *Path) withErrors() []Step {
	steps := slices.Clone(p.Steps)
	fault := p.Find(func(s *Step) bool { return s.Fault != "" })
	if fault == nil {
		return steps
	}
	isDue := func(at float64) bool { return fault.Seconds <= at && at <= p.end }
	position := map[*trace.Act]int{}
	for i, s := range steps {
		position[s.Act] = i
	}
	for i := range p.acts {
		a := &p.acts[i]
		switch at, isStep := position[a]; {
		case a.Error == "" || !isDue(a.Ended):
		case !isStep:
			steps = append(steps, Step{Act: a, Role: OtherFault, isOfAnother: p.namesOnlyOthers(a)})
		case steps[at].Role == Unknown:
			steps[at].Role = OtherFault
		}
	}
	for _, e := range p.state.Errors {
		if !isDue(e.Seconds) {
			continue
		}
		event := trace.Event{Kind: trace.Request, Text: e.Request, Error: e.Error, Instance: p.state.Lives[e.Life].Instance}
		if e.Topic != "" {
			event.Text += " for " + e.Topic
		}
		if own := p.Find(func(s *Step) bool { return s.Life == e.Life }); own != nil {
			event.Process = own.Process
		}
		steps = append(steps, Step{Act: &trace.Act{Event: event, Ended: e.Seconds, Life: e.Life}, Role: OtherFault})
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.Ended, b.Ended) })
	return steps
}

// countErrors keeps the first line of each failure, and adds its count. The steps of a retry go with it if they are like earlier ones.
func countErrors(lines []Line) (kept []Line) {
	counts := map[string]int{}
	for _, l := range lines {
		if !l.step.Failed() || l.step.Role == Unknown || l.changedSink() { // a write without a response may be the duplicate
			kept = append(kept, l)
			continue
		}
		counts[l.Text]++
		if counts[l.Text] == 1 {
			kept = append(kept, l)
			continue
		}
		for l.step.Role == Request && endsWithRepeat(kept) {
			kept = kept[:len(kept)-1]
		}
	}
	for i, l := range kept {
		if n := counts[l.Text]; n > 1 {
			kept[i].Text += fmt.Sprintf(", %d times", n)
		}
	}
	return kept
}

// endsWithRepeat reports whether the last line is like an earlier one, and has stored nothing.
func endsWithRepeat(lines []Line) bool {
	last := lines[len(lines)-1]
	return !last.step.Took && slices.ContainsFunc(lines[:len(lines)-1], func(l Line) bool { return l.Text == last.Text })
}
