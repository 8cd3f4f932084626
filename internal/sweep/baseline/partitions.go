package baseline

import (
	"maps"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what the runs without faults show about the number of partitions that the sweep has chosen.

// ChosenPartitions is about the topics that have several partitions because the user has given them no number.
type ChosenPartitions struct {
	Topics []string // that the program reads or writes
	Inner  []string // those through which it passes records to itself
	// Misfit says why the program needs one partition although the runs agree, which they may do by chance. Mostly it is "".
	Misfit string
	// IsLopsided says that each of the input topics among them has all its records in one partition.
	IsLopsided bool

	// Two is the baseline with two partitions, if the sweep has chosen one only because more can be compared then. Otherwise it is nil.
	// It serves the cells that need two, and lacks the outputs that vary with two.
	Two *Baseline

	// unordered has the fields that are not compared, perhaps because the partitions have raced, by sink.
	unordered map[string][]string
}

// findChosenTopics sets all of Partitions that does not depend on the comparison.
func (b *Baseline) findChosenTopics(x, y *recording.Recording) {
	for _, r := range []*recording.Recording{x, y} {
		for _, topic := range r.Chosen {
			name, read := naming.PlainName(topic, r.Name), readPartitions(r, topic)
			if _, isWritten := r.Trace.Topics[topic]; isWritten || len(read) > 0 {
				b.Partitions.Topics = text.AppendNew(b.Partitions.Topics, name)
			}
			if _, isWritten := r.Trace.Topics[topic]; isWritten && len(read) > 0 && !slices.Contains(b.Spec.Input.Topics, name) {
				b.Partitions.Inner = text.AppendNew(b.Partitions.Inner, name)
			}
			_, isAggregate := b.Spec.Aggregates[name]
			switch {
			case len(read) == 1:
				b.Partitions.Misfit = "the program reads only one partition of " + phrase.TopicList([]string{name})
			case isAggregate && slices.ContainsFunc(r.Outputs[compare.TopicSink.Named(name)], hasNoKey):
				b.Partitions.Misfit = "the records of --last " + name + " have no key, so none is the last of two partitions"
			}
		}
	}
	b.Partitions.IsLopsided = isLopsided(x)
}

// MayFailByPartitions reports whether a run without faults has gone wrong in a way that one partition may cure.
// hasError says that the sweep has ended the run, as it does if the program does not begin to read, or if a command fails.
func MayFailByPartitions(s *spec.Spec, r *recording.Recording, hasError bool) bool {
	if r.Ending == recording.Crashing {
		instance := trace.InstanceOf(slices.Index(s.InstanceNames(), r.Crashing))
		return slices.ContainsFunc(r.Trace.Lives, func(l trace.Life) bool { return l.Instance == instance && l.Connected })
	}
	if len(r.Trace.Requests) == 0 {
		return false
	}
	if slices.ContainsFunc(r.Chosen, func(topic string) bool { return len(readPartitions(r, topic)) == 1 }) {
		return true
	}
	if hasError && s.Input.Len() > 0 { // such as a join that rejects topics with different numbers of partitions
		return !slices.ContainsFunc(r.Trace.Lives, func(l trace.Life) bool { return len(l.Positions) > 0 })
	}
	return hasError || r.Ending == recording.TimedOut || r.ExitCode != 0
}

// HasChosenInput reports whether the sweep has chosen several partitions for an input topic.
func (b *Baseline) HasChosenInput() bool {
	return slices.ContainsFunc(b.Spec.Input.Topics, func(topic string) bool { return slices.Contains(b.Partitions.Topics, topic) })
}

func hasNoKey(r compare.Record) bool { return r.Key == nil }

// readPartitions returns the partitions of a topic from which any process has fetched.
func readPartitions(r *recording.Recording, topic string) (partitions []int32) {
	for _, life := range r.Trace.Lives {
		for p := range life.Positions {
			if p.Topic == topic {
				partitions = text.AppendNew(partitions, p.Partition)
			}
		}
	}
	return partitions
}

func isLopsided(r *recording.Recording) bool {
	used := map[string]trace.Partition{} // by topic
	for _, at := range r.Fed {
		if !slices.Contains(r.Chosen, at.Partition.Topic) {
			continue
		}
		if other, ok := used[at.Partition.Topic]; ok && other != at.Partition {
			return false
		}
		used[at.Partition.Topic] = at.Partition
	}
	return len(used) > 0
}

// findUnorderedFields finds the fields that one partition may make comparable. Each costs the sweep its runs without faults once more.
func (b *Baseline) findUnorderedFields(x, y *recording.Recording) {
	if len(b.Partitions.Topics) == 0 {
		return
	}
	b.Partitions.unordered = map[string][]string{}
	clock := b.rules(x).Clock
	for _, s := range b.Sinks() {
		skipped := lists.Filter(s.Skipped, func(f compare.Skipped) bool {
			return (f.Why == compare.Varies || f.Why == compare.HasNoOwner) && !b.Trivia[compare.FieldName(s.Name, f.Field)]
		})
		if len(skipped) == 0 {
			continue
		}
		first, second := valuesByPath(s.Name, x, clock), valuesByPath(s.Name, y, clock)
		for _, f := range skipped {
			if f.Why == compare.HasNoOwner && maps.Equal(first[f.Field], second[f.Field]) {
				continue // the runs agree, so no race is the reason
			}
			if !b.areGenerated(first[f.Field], second[f.Field]) {
				b.Partitions.unordered[s.Name] = append(b.Partitions.unordered[s.Name], f.Field)
			}
		}
	}
}

// valuesByPath counts the values of each field of a sink.
func valuesByPath(sink string, r *recording.Recording, clock compare.Clock) map[string]map[string]int {
	kind, _ := compare.SplitSink(sink)
	all := map[string]map[string]int{}
	for i := range r.Outputs[sink] {
		for path, value := range compare.FieldsOf(kind, &r.Outputs[sink][i], clock) {
			if all[path] == nil {
				all[path] = map[string]int{}
			}
			all[path][value]++
		}
	}
	return all
}

// areGenerated reports whether the values of a field in two runs are made up, as UUIDs are, and so differ in any order.
func (b *Baseline) areGenerated(first, second map[string]int) bool {
	for value := range first {
		if second[value] > 0 {
			return false
		}
		if _, err := strconv.ParseFloat(value, 64); err == nil {
			return false // it may be computed from the record that came last
		}
		if b.Spec.Input.Index.HasWord(value) {
			return false
		}
	}
	return len(first) > 0
}

// MayCompareMoreInOnePartition reports whether a race between the chosen partitions may be why something is not compared.
func (b *Baseline) MayCompareMoreInOnePartition() bool {
	if len(b.Partitions.Topics) == 0 {
		return false
	}
	return len(b.Partitions.unordered) > 0 || len(b.Unnamed.Varying) > 0 || b.sharesRows()
}

func (b *Baseline) sharesRows() bool { return b.Stepwise != nil && b.Stepwise.IsUnordered }

// LossAgainst says what the baseline with one partition compares, and b does not. It returns "" if that is nothing.
func (b *Baseline) LossAgainst(one *Baseline) string {
	for _, s := range one.Sinks() {
		for _, field := range b.Partitions.unordered[s.Name] {
			if slices.Contains(s.Values, field) || slices.Contains(s.Fields, field) {
				return "with two, " + phrase.Quote(field) + " in " + phrase.PlaceName(s.Name) + " depends on their order, and cannot be compared"
			}
		}
	}
	for _, sink := range b.Unnamed.Varying {
		if !slices.Contains(one.Unnamed.Varying, sink) {
			return "with two, " + phrase.PlaceName(sink) + " depends on their order, and cannot be compared"
		}
	}
	if b.sharesRows() && !one.sharesRows() {
		return "with two, records of both overwrite the same rows, so a loss could not be proven"
	}
	return ""
}
