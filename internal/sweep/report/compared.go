package report

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what a sweep has compared, and what it has not.

func compared(r *sweep.Result) []string {
	var sinks sinkGroups
	for _, s := range r.Compared {
		if s.Method != compare.NotAtAll {
			sinks.add(s.Name, ", "+method(s))
		}
	}
	items := sinks.items()
	if len(r.Compared) == 0 && r.Workload.Produces > 0 {
		items = append(items, "the records that it sent with those that the broker stored")
	}
	if r.AtLeastOnce && len(items) > 0 {
		items = append(items, "duplicates are allowed")
	}
	return items
}

// method says how a sink is compared.
func method(s compare.Sink) string {
	var by []string
	switch s.Method {
	case compare.ByRows:
		if len(s.Values) == 0 {
			return "only by count, because no value is the same in two runs"
		}
		return "as whole rows"
	case compare.ByCount:
		by = append(by, "count")
	case compare.ByLast:
		by = append(by, "the last value of each key")
	case compare.ByValues:
	default:
		by = append(by, string(s.Method))
	}
	if len(s.Values) > 0 || s.Method == compare.ByValues {
		by = append(by, "values")
	}
	if s.Ordered > 0 {
		by = append(by, "the order within "+text.Plural(s.Ordered, "key"))
	}
	if s.Method == compare.ByCount && len(by) == 1 {
		return "only by count, so a duplicate can hide a loss (--identity, or --last for an aggregate)"
	}
	return "by " + text.JoinAnd(by)
}

func notCompared(r *sweep.Result) []string {
	var sinks sinkGroups
	for _, name := range r.NotCompared {
		sinks.add(name, "")
	}
	for _, s := range r.Compared {
		switch kind, _ := compare.SplitSink(s.Name); {
		case s.Method != compare.NotAtAll:
		case kind == compare.TableSink:
			sinks.add(s.Name, ", whose rows do not depend on the input")
		default:
			sinks.add(s.Name, ", which the program writes before it has input")
		}
	}
	return sinks.items()
}

// A sinkGroup has the sinks of one kind about which a report says the same.
type sinkGroup struct {
	kind   compare.SinkKind
	remark string
	names  []string
}

type sinkGroups []sinkGroup

func (all *sinkGroups) add(sink, remark string) {
	kind, name := compare.SplitSink(sink)
	i := slices.IndexFunc(*all, func(g sinkGroup) bool { return g.kind == kind && g.remark == remark })
	if i < 0 {
		i, *all = len(*all), append(*all, sinkGroup{kind: kind, remark: remark})
	}
	(*all)[i].names = append((*all)[i].names, name)
}

// items returns a phrase for each group, such as: tables ledger and accounts, by words.
func (all sinkGroups) items() (items []string) {
	for _, g := range all {
		switch names := text.JoinAnd(g.names); {
		case g.kind == compare.EffectsSink:
			items = append(items, "--effects"+g.remark)
		case g.kind == compare.CallsSink || len(g.names) == 1:
			items = append(items, string(g.kind)+" "+names+g.remark)
		default:
			items = append(items, string(g.kind)+"s "+names+g.remark)
		}
	}
	return items
}
