package report

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what a sweep has compared, and what it has not.

func compared(r *result.Result) []string { return append(comparedSinks(r), withoutFaults(r)...) }

func comparedSinks(r *result.Result) []string {
	var sinks sinkGroups
	for _, s := range r.Compared {
		if s.Method != compare.NotAtAll {
			sinks.add(s.Name, ", "+method(r, s))
		}
	}
	items := sinks.items()
	if len(r.Compared) == 0 && r.Workload.Produces > 0 {
		items = append(items, "the records that it sent with those that the broker stored")
	}
	if r.AtLeastOnce && len(items) > 0 {
		items = append(items, "duplicates are allowed")
	} else if len(r.MayRepeat) > 0 {
		items = append(items, "duplicates are allowed in "+text.JoinAnd(r.MayRepeat))
	}
	return items
}

// withoutFaults says what else the runs without faults have shown.
func withoutFaults(r *result.Result) (items []string) {
	phrases := r.WithoutFaults
	for _, s := range r.Compared {
		if s.PerRecord != nil && len(phrases) > 0 { // the phrases begin with those numbers, which method has
			phrases = phrases[1:]
		}
	}
	for _, fact := range phrases {
		items = append(items, "without faults: "+fact)
	}
	if r.InOrder {
		items = append(items, "each input file is fed after the program has handled the one before, in the order of the flags")
	}
	if len(r.TwoPartitions) > 0 {
		items = append(items, "two partitions for "+phrase.TopicList(r.TwoPartitions)+"; --topic NAME:N gives another number")
	}
	if r.GroupedByID {
		items = append(items, "input records without a key go to one partition if they share an id, because the runs without faults disagree otherwise")
	}
	return items
}

// perRecord says how many outputs an input record has in a sink.
func perRecord(r *result.Result, s compare.Sink) string {
	if s.PerRecord == nil {
		return "the number of outputs of each record"
	}
	number := strconv.Itoa(s.PerRecord[1])
	if s.PerRecord[0] < s.PerRecord[1] {
		number = fmt.Sprint(s.PerRecord[0], " to ", number)
	}
	if s.Traced < r.Input {
		return fmt.Sprintf("number (%s each for %d of %d records)", number, s.Traced, r.Input)
	}
	return "number (" + number + " for each record)"
}

// onlyCounted names the outputs in which a duplicate can hide a loss.
func onlyCounted(r *result.Result) []string {
	var sinks sinkGroups
	for _, s := range r.Compared {
		if s.Method == compare.ByCount && len(s.Values)+len(s.Fields) == 0 {
			sinks.add(s.Name, ", so a duplicate can hide a loss (use --identity, or --last for an aggregate)")
		}
	}
	return sinks.items()
}

// method says how a sink is compared.
func method(r *result.Result, s compare.Sink) string {
	var by []string
	switch s.Method {
	case compare.ByRows:
		if len(s.Values) == 0 {
			return "only by count, because no value is the same in two runs"
		}
		return "by the whole content"
	case compare.ByWords:
		by = append(by, perRecord(r, s))
	case compare.ByCount:
		by = append(by, "count")
	case compare.ByLast:
		by = append(by, "the last value of each key")
	case compare.ByValues:
	default:
		by = append(by, string(s.Method))
	}
	if len(s.Values)+len(s.Fields) > 0 || s.Method == compare.ByValues {
		by = append(by, "values")
	}
	if s.Ordered > 0 {
		by = append(by, "the order within "+text.Plural(s.Ordered, "key"))
	}
	return "by " + text.JoinAnd(by)
}

func notCompared(r *result.Result) []string {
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
	return slices.Concat(unnamedItems(r), sinks.items(), skippedFields(r))
}

// withoutTrivia returns a result that does not list Result.Trivia as not compared.
func withoutTrivia(r *result.Result) *result.Result {
	own := *r
	own.Compared = nil
	for _, s := range r.Compared {
		if s.Method == compare.NotAtAll && r.Trivia[s.Name] {
			continue
		}
		s.Skipped = slices.DeleteFunc(slices.Clone(s.Skipped), func(f compare.Skipped) bool { return r.Trivia[compare.FieldName(s.Name, f.Field)] })
		own.Compared = append(own.Compared, s)
	}
	return &own
}

// comparesOnlyCounts reports whether outputs are compared, but no value of any.
func comparesOnlyCounts(r *result.Result) bool {
	if !r.Service { // the verdict follows the records of a program that ends
		return false
	}
	for _, s := range r.Compared {
		isCounted := slices.Contains([]compare.Method{compare.ByCount, compare.ByRows, compare.NotAtAll}, s.Method)
		if !isCounted || len(s.Values)+len(s.Fields) > 0 {
			return false
		}
	}
	return len(r.Compared) > 0
}

// unnamedItems names the keys of Redis and the routes that are not compared.
func unnamedItems(r *result.Result) (items []string) {
	if r.ExpiringKeys != nil {
		items = append(items, "the keys "+text.JoinAnd(text.FirstFew(r.ExpiringKeys, phrase.MaxListed))+", which have a time to live")
	}
	if r.Varying != nil {
		items = append(items, phrase.PlaceList(r.Varying)+", because the runs without faults disagree there")
	}
	if r.WithoutID != nil {
		items = append(items, phrase.PlaceList(r.WithoutID)+", which have no id of the input")
	}
	return items
}

// maxFields is the number of fields that a report names for each reason. The JSON report has all.
const maxFields = 20

// skippedFields names the fields whose values are not compared, with the reason.
func skippedFields(r *result.Result) (items []string) {
	for _, why := range []struct {
		compare.Reason
		one, many string
	}{
		{compare.Varies, "which differs from run to run", "which differ from run to run"},
		{compare.IsTime, "which is a time", "which are times"},
		{compare.IsBookkeeping, "which may be a counter or the like, so a change is only a note", "which may be counters or the like, so a change is only a note"},
		{compare.HasNoOwner, "whose output names no single record", "whose outputs name no single record"},
	} {
		var names []string
		for _, s := range r.Compared {
			for _, f := range s.Skipped {
				if f.Why == why.Reason {
					names = append(names, compare.FieldName(s.Name, f.Field))
				}
			}
		}
		names = text.FirstFew(names, maxFields)
		if len(names) == 1 {
			items = append(items, names[0]+", "+why.one)
		} else if len(names) > 1 {
			items = append(items, text.JoinAnd(names)+", "+why.many)
		}
	}
	return items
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

// items returns a phrase for each group, such as: tables ledger and accounts, by the whole content.
func (all sinkGroups) items() (items []string) {
	for _, g := range all {
		switch names := text.JoinAnd(g.names); {
		case g.kind == compare.EffectsSink:
			items = append(items, "the lines that --effects prints"+g.remark)
		case g.kind == compare.CallsSink || len(g.names) == 1:
			items = append(items, string(g.kind)+" "+names+g.remark)
		default:
			items = append(items, string(g.kind)+"s "+names+g.remark)
		}
	}
	return items
}
