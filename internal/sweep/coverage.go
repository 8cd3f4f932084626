package sweep

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what a sweep has tried, and what it has not.

// endedTried is Fault.Tried for the faults that no service meets.
var endedTried = map[string]string{faultDrop: failedWrites, faultRetriable: failedWrites, faultDelay: "slow responses"}

// kindOf returns the entry of a cell in the list of what was tried. {} stands for a number of requests, and # for one of calls.
func kindOf(c Cell, call string) string {
	if call != "" {
		return "# to " + c.API
	}
	if kind, ok := endedTried[c.Fault]; ok {
		return kind
	}
	_, kind := c.texts()
	return kind
}

// tried returns a phrase for each kind of fault that has happened.
func tried(cells []CellResult) (phrases []string) {
	var kinds []string
	places := make(map[string][]string)
	for _, c := range cells {
		if kind := kindOf(c.Cell, c.Call); c.Outcome != NotReached && c.Outcome != CouldNotRun {
			kinds, places[kind] = appendNew(kinds, kind), appendNew(places[kind], c.Process+":"+c.API+"/"+c.Position)
		}
	}
	for _, kind := range kinds {
		n := len(places[kind])
		phrases = append(phrases, strings.NewReplacer("{}", text.Plural(n, "request"), "#", text.Plural(n, "call")).Replace(kind))
	}
	return phrases
}

// notReached returns the kinds of faults of which no cell was reached.
func notReached(cells []CellResult) (left []Untried) {
	for _, c := range cells {
		kind := kindOf(c.Cell, c.Call)
		if !slices.ContainsFunc(cells, func(o CellResult) bool { return kindOf(o.Cell, o.Call) == kind && o.Outcome != NotReached }) {
			what := strings.NewReplacer(" at {}", "", "#", "calls").Replace(kind)
			left = appendNew(left, Untried{What: what, Why: "not reached"})
		}
	}
	return left
}

// leftOut returns the trials of a plan that do not run, apart from those at later requests.
func leftOut(b *Baseline, plan, chosen []Trial) (left []Untried) {
	deselected := 0
	for _, t := range plan {
		f := t.fault
		switch {
		case slices.ContainsFunc(chosen, func(c Trial) bool { return c.Name() == t.Name() }) || b.Service && !t.isFirst():
		case f.Follows != nil: // it may not apply
		case f.OnRequest != nil && f.OnRequest(&b.Load):
			left = appendNew(left, Untried{What: f.Tried, Flag: "--only '*' --only " + f.Name})
		case f.isGentle(t.Cell) && b.Load.Upstream:
			left = appendNew(left, Untried{What: f.Tried, Why: "the cluster is a real one", Flag: "--only '*' --only " + f.Name})
		default:
			deselected++
		}
	}
	if deselected > 0 {
		left = slices.Insert(left, 0, Untried{What: text.Plural(deselected, "other cell"), Why: "left out by --only or --shard"})
	}
	return left
}

// unseen returns what needs a flag that the user has not given.
func unseen(b *Baseline) (left []Untried) {
	for _, address := range b.Survey.Strangers {
		if !b.Spec.brokers.has(address) {
			left = append(left, Untried{What: address + ", to which it connects", Flag: "--dependency"})
		}
	}
	seesEffects := b.Spec.Effects != "" || len(b.Survey.Tables) > 0 || len(b.Spec.Calls) > 0
	if b.Service && !seesEffects {
		left = append(left, Untried{What: "effects outside Kafka", Flag: "--dependency or --effects"})
	}
	for _, d := range b.Spec.specs {
		switch {
		case !b.Service:
			left = append(left, Untried{What: "faults at " + d.Name, Flag: "--service"})
		case d.Kind() == dependency.HTTP && len(b.Spec.Calls) == 0:
			left = append(left, Untried{What: "the requests to " + d.Name + " as effects", Flag: "--calls"})
		}
	}
	if b.Load.Brokers <= 1 && b.Load.Produces+b.Load.Commits > 0 && !b.Load.Upstream {
		left = append(left, Untried{What: failedBrokers, Flag: "--brokers 3"})
	}
	hasOrder := b.Reference != nil && slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool { return s.Ordered > 0 })
	switch {
	case b.App != nil:
	case !b.Survey.Ordered && b.Load.Produces > 0:
		left = append(left, Untried{What: "order", Flag: "--ordered"})
	case b.Survey.Ordered && b.Service && !hasOrder:
		left = append(left, Untried{What: "order", Why: "no key has several outputs in one order, from input in one partition", Flag: "--input-key"})
	}
	return left
}

// mergeReasons makes one entry of those with the same reason and flag.
func mergeReasons(all []Untried) (merged []Untried) {
	for _, u := range all {
		if i := slices.IndexFunc(merged, func(m Untried) bool { return m.Why != "" && m.Why == u.Why && m.Flag == u.Flag }); i >= 0 {
			merged[i].What += ", " + u.What
		} else {
			merged = append(merged, u)
		}
	}
	return merged
}
