package baseline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file sorts the input records of a service into kinds, by what both runs without faults show.

// FindKinds sets Profile.Kinds, but not their steps. The first kind is that of the record which the usual cells hit.
func (b *Baseline) FindKinds(x, y *recording.Recording) {
	if len(b.Effective) == 0 {
		return
	}
	first := b.Effective[0]
	if len(b.Spec.DependencySpecs) > 0 {
		first = b.Target(1) // the very first record also fills pools and caches
	}
	b.usualActs = x.Acts
	b.Profile.Writes = b.commonWrites(x, y)
	b.actsOf = agreed(b.actsByRecord(x), b.actsByRecord(y))
	sinks := b.SinksByRecord()
	choice := kinds.Choose(b.unitsOf(x, y, sinks, first), []int{first}, b.Spec.MaxKinds)
	b.kindOf, b.Profile.Data = choice.Of, choice.Data
	b.Profile.TopicEnd, b.Profile.LastTopic, b.Profile.InputLags = b.firstTopicEnd(), b.lastTopic(), b.findLags(x)
	b.Profile.InLastFile = b.inLastFile()
	b.Profile.LastWrite, b.Profile.BulkCalls = b.lastItem(x, y), bulkCalls(x.Acts)
	for n, k := range choice.Kinds {
		in := b.Spec.Input.Index.Input(k.Unit)
		b.Profile.Kinds = append(b.Profile.Kinds, trial.Kind{
			Name: b.NameOf(k.Unit), Label: strings.TrimSpace(in.Topic + " " + k.Label), Source: in.Topic, Record: k.Unit, Line: in.Line, Count: len(k.Members) + b.countEqual(choice.Kinds, in.Topic),
			Sinks: sinks[k.Unit], IsLeftOut: n >= cmp.Or(b.Spec.MaxKinds, trial.DefaultMaxKinds),
			IsEarlier: b.Spec.Input.EndOfFile(k.Unit) <= b.Spec.Input.FirstHit(),
		})
	}
	b.labelByExamples()
}

// labelByExamples names each kind by one of its records or requests, if nothing else tells it from the other kinds of its source.
func (b *Baseline) labelByExamples() {
	all, kindsOf, kindsWith := b.Profile.Kinds, map[string]int{}, map[string]int{}
	for _, k := range all {
		kindsOf[k.Source]++
		kindsWith[k.Label]++
	}
	for n, k := range all {
		if k.Label == k.Source && kindsOf[k.Source] > 1 {
			all[n].Label, all[n].IsUnnamed = k.Source+" like "+b.exampleOf(k), true
		} else if kindsWith[k.Label] > 1 { // such as type=order, if only some orders write to a further table
			all[n].Label += " like " + b.exampleOf(k)
		}
	}
}

// exampleOf prefers an id to a line, because a file may have a list of records in one line.
func (b *Baseline) exampleOf(k trial.Kind) string {
	if b.App == nil {
		if l := b.Spec.Input.Index.Label(k.Record); l.IsID() {
			return phrase.Quote(l.Value)
		}
	}
	return fmt.Sprint("line ", k.Line)
}

// countEqual returns how many records of a topic have an equal one, if the topic has a single kind. Otherwise their kind is not known.
func (b *Baseline) countEqual(all []kinds.Kind, topic string) (n int) {
	x := b.Spec.Input.Index
	if lists.Count(all, func(k kinds.Kind) bool { return x.Input(k.Unit).Topic == topic }) > 1 {
		return 0
	}
	for i := range x.Len() {
		if x.HasEqual(i) && x.Input(i).Topic == topic {
			n++
		}
	}
	return n
}

// unitsOf describes each input record for kinds.Choose. sinks has the sinks of each record, and first is the record of the first kind.
func (b *Baseline) unitsOf(x, y *recording.Recording, sinks [][]string, first int) []kinds.Unit {
	index := b.Spec.Input.Index
	units := make([]kinds.Unit, index.Len())
	results, otherResults := b.resultsOf(x), b.resultsOf(y)
	for i := range units {
		if b.leftOut[i] && i != first {
			continue // the record may wait for a full batch, so it gets no kind
		}
		if index.HasEqual(i) {
			continue // its equal record would hide the damage of a fault
		}
		// A result counts only if both runs have it, so that chance makes no kind.
		maps.DeleteFunc(results[i], func(field, value string) bool { return otherResults[i][field] != value })
		path := slices.Clone(b.actsOf[i])
		for _, sink := range sinks[i] {
			path = append(path, writeTo(sink))
		}
		units[i] = kinds.Unit{
			Source:     index.Input(i).Topic,
			Path:       slices.Compact(slices.Sorted(slices.Values(path))),
			Fields:     fieldsOf(&index.Input(i).Record),
			Results:    results[i],
			IsUntraced: !index.HasOwnWord(i),
		}
	}
	return units
}

// KindOf returns the index of the kind of an input record or a request, or kinds.None.
func (b *Baseline) KindOf(unit int) int {
	if unit < 0 || unit >= len(b.kindOf) {
		return kinds.None
	}
	return b.kindOf[unit]
}

// NameOf returns the name of an input record in the name of a cell, such as events-9 for the ninth record of the topic events.
func (b *Baseline) NameOf(record int) string {
	x, n := b.Spec.Input.Index, 0
	for i := range record + 1 {
		if x.Input(i).Topic == x.Input(record).Topic {
			n++
		}
	}
	return fmt.Sprint(x.Input(record).Topic, "-", n)
}

// RecordNamed is the inverse of NameOf.
func (b *Baseline) RecordNamed(name string) (record int, ok bool) {
	dash := strings.LastIndexByte(name, '-')
	n, _ := strconv.Atoi(name[dash+1:])
	if dash <= 0 || n <= 0 {
		return 0, false
	}
	for i := range b.Spec.Input.Len() {
		if b.Spec.Input.Index.Input(i).Topic != name[:dash] {
			continue
		}
		n--
		if n == 0 {
			return i, true
		}
	}
	return 0, false
}

// fieldsOf returns the members of a record's value, its key and its headers.
func fieldsOf(r *compare.Record) map[string]string {
	fields := map[string]string{}
	for path, value := range compare.FieldsOf(compare.TopicSink, r, compare.Clock{}) {
		fields[strings.TrimPrefix(path, "value.")] = value
	}
	for _, h := range r.Headers[:min(len(r.Headers), compare.MaxFields)] {
		fields[kinds.Header+h.Key] = string(h.Value)
	}
	return fields
}

func writeTo(sink string) string { return "a write to " + phrase.PlaceName(sink) }

func callTo(name, shape string) string { return fmt.Sprintf("the call %q to %s", shape, name) }

// phraseOf describes a call or a write for kinds.Unit.Path. It returns "" if the act is no work for the input, such as a poll.
func (b *Baseline) phraseOf(a *trace.Act, run string) string {
	switch s, ok := b.stepOf(a, run); {
	case !ok:
		return ""
	case s.Topic != "":
		return writeTo(s.Topic)
	case s.InTxn:
		return callTo(s.Dependency, s.Shape) + " in a transaction"
	default:
		return callTo(s.Dependency, s.Shape)
	}
}

// A recordSet has the calls and writes of each input record, as phraseOf describes them.
type recordSet []map[string]bool

// actsByRecord returns the calls and writes that have a word of each record. It returns none if the trace of the run is truncated.
func (b *Baseline) actsByRecord(r *recording.Recording) recordSet {
	if len(r.Acts) >= trace.MaxActs {
		return b.carried(nil, r.Name)
	}
	return b.carried(r.Acts, r.Name)
}

// carried returns, for each input record, the calls and writes that carry one of its words, such as its id.
// It goes by words alone, so that the kinds and the names of their cells do not depend on whether a late write precedes the next file.
func (b *Baseline) carried(acts []trace.Act, run string) recordSet {
	all := make(recordSet, b.Spec.Input.Len())
	for n := range acts {
		if len(acts[n].Named()) == 0 {
			continue
		}
		what := b.phraseOf(&acts[n], run)
		if what == "" {
			continue
		}
		for _, i := range acts[n].Named() {
			if all[i] == nil {
				all[i] = map[string]bool{}
			}
			all[i][what] = true
		}
	}
	return all
}

// agreed returns the calls and writes that each record has in both runs.
// It leaves out a call about which the runs mostly disagree, such as a call for the last record of each batch.
func agreed(x, y recordSet) [][]string {
	matches, mismatches := map[string]int{}, map[string]int{} // by call, over all records
	count := func(own, other map[string]bool) {
		for call := range own {
			if other[call] {
				matches[call]++
			} else {
				mismatches[call]++
			}
		}
	}
	for record := range x {
		count(x[record], y[record])
		count(y[record], x[record])
	}
	all := make([][]string, len(x))
	for record := range x {
		for call := range x[record] {
			if y[record][call] && matches[call] > mismatches[call] {
				all[record] = append(all[record], call)
			}
		}
	}
	return all
}

// HasWorkedOn reports whether a run has made all the calls and writes that the first n records cause without faults.
// isKnown is false if no call or write has a word of the input, so that none can be traced to a record.
func (b *Baseline) HasWorkedOn(n int, acts []trace.Act, run string) (hasWorked, isKnown bool) {
	seen := b.carried(acts, run)
	hasWorked = true
	for i, usual := range b.actsOf {
		isKnown = isKnown || len(usual) > 0
		if i < n && slices.ContainsFunc(usual, func(what string) bool { return !seen[i][what] }) {
			hasWorked = false
		}
	}
	return hasWorked, isKnown
}

// SinksByRecord returns the sinks whose outputs name each record.
func (b *Baseline) SinksByRecord() [][]string {
	all := make([][]string, b.Spec.Input.Len())
	if b.Words == nil {
		return all
	}
	// A run without any output has lost each record in each of its sinks.
	for _, f := range b.Words.Compare(nil) {
		for _, s := range f.Subjects {
			if f.Kind == compare.Lost && compare.IsOfOneRecord(s) {
				all[s.Input] = append(all[s.Input], f.Sink)
			}
		}
	}
	return all
}

// maxResults is the number of outputs of a sink in which resultsOf looks.
const maxResults = 10_000

// resultsOf returns kinds.Unit.Results of each record. A status such as DECLINED shows a branch that no call and no field of the input shows.
func (b *Baseline) resultsOf(r *recording.Recording) []map[string]string {
	x, rules := b.Spec.Input.Index, b.rules(r)
	all := make([]map[string]string, x.Len())
	for sink, outputs := range r.Outputs {
		kind, _ := compare.SplitSink(sink)
		for n := range outputs[:min(len(outputs), maxResults)] {
			owners, _ := x.Carried(&outputs[n])
			if len(owners) != 1 {
				continue
			}
			i := owners[0]
			for path, value := range compare.FieldsOf(kind, &outputs[n], rules.Clock) {
				name := compare.FieldName(sink, path)
				if value == "" || strings.ContainsAny(value, "0123456789") {
					continue // a value with a digit may be an id, an amount or a time
				}
				if x.SharesWord(i, value) {
					continue // the value is a copy of the input
				}
				if rules.Ignores(name) {
					continue
				}
				if all[i] == nil {
					all[i] = map[string]string{}
				}
				all[i][name] = max(all[i][name], value) // of several outputs, the same one in each run
			}
		}
	}
	return all
}
