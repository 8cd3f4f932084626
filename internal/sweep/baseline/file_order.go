package baseline

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file has what the runs without faults show about the order of several input files.

// MayCompareMoreInOrder reports whether the race between several topics may be why a topic has no effect, or why a written
// field or an output is not compared.
func (b *Baseline) MayCompareMoreInOrder() bool {
	if b.Program != spec.Service || len(b.Spec.Input.Topics) < 2 {
		return false
	}
	hasEffect := func(topic string) bool {
		return slices.ContainsFunc(b.Profile.Kinds, func(k trial.Kind) bool { return k.Source == topic && len(k.Sinks) > 0 })
	}
	if !lists.Every(b.Spec.Input.Topics, hasEffect) {
		return true // as when each payment comes before its order in both runs, and is dropped
	}
	return slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool {
		if s.Method == compare.NotAtAll {
			return !b.Trivia[s.Name]
		}
		return slices.ContainsFunc(s.Skipped, func(f compare.Skipped) bool {
			return (f.Why == compare.Varies || f.Why == compare.HasNoOwner) && !b.Trivia[compare.FieldName(s.Name, f.Field)]
		})
	})
}

// ComparesMoreThan reports whether b compares more fields or outputs than another baseline of the same program, and lacks none of its results.
func (b *Baseline) ComparesMoreThan(other *Baseline) bool {
	if b.Reference == nil {
		return false
	}
	own, gain, hasMoreResults := map[string]compare.Sink{}, 0, false
	for _, s := range b.Reference.Sinks() {
		own[s.Name] = s
		gain += comparedParts(s)
	}
	for _, s := range other.Reference.Sinks() {
		gain -= comparedParts(s)
		isResult := s.Method != compare.NotAtAll && s.Method != compare.ByLast && !other.Reference.MayTakeDeadLetters(s.Name)
		if isResult && own[s.Name].Records < s.Records {
			return false // such as a join whose windows have closed before the other side has come
		}
		hasMoreResults = hasMoreResults || isResult && own[s.Name].Records > s.Records
	}
	return gain > 0 || gain == 0 && hasMoreResults
}

// comparedParts counts the outputs of a sink as one part, and each of their compared fields as another.
func comparedParts(s compare.Sink) int {
	if s.Method == compare.NotAtAll {
		return 0
	}
	return 1 + len(s.Values) + len(s.Fields)
}

// OrderWithSameCells returns the order in which the usual cells hit the same records as in b, whose files are fed side by side.
func (b *Baseline) OrderWithSameCells() *spec.Order {
	order := &spec.Order{FirstHit: b.Profile.Leading, SideBySide: map[string][]string{}}
	for _, s := range b.Reference.Sinks() {
		order.SideBySide[s.Name] = slices.Concat(s.Values, s.Fields)
	}
	if len(b.Effective) > 0 {
		order.Targets = []int{b.Target(1), b.Target(2)}
	}
	return order
}

// OwesToChosenOrder reports whether the field of a wrong value is compared only because the sweep has chosen an order for the input.
func (b *Baseline) OwesToChosenOrder(d compare.Difference) bool {
	order := b.Spec.Input.Order
	if order == nil || order.IsGiven || d.Field == "" {
		return false
	}
	if d.IsStatus {
		return true
	}
	return order.SideBySide != nil && !slices.Contains(order.SideBySide[d.Sink], d.Field)
}

// UsuallyCommits reports whether the program commits an input record without faults.
func (b *Baseline) UsuallyCommits(record int) bool {
	at := b.UsualFed[record]
	return b.usualInputs[at.Partition].Committed > at.Offset
}

// firstTopicEnd returns nil unless the input has several topics.
func (b *Baseline) firstTopicEnd() *trial.NamedRecord {
	x, lastOf := b.Spec.Input.Index, map[string]int{}
	for record := range x.Len() {
		lastOf[x.Input(record).Topic] = record
	}
	if len(lastOf) < 2 {
		return nil
	}
	record := slices.Min(slices.Collect(maps.Values(lastOf)))
	if !b.UsuallyCommits(record) {
		return nil // such as the table of a join, which each process reads from its start
	}
	return &trial.NamedRecord{Name: b.NameOf(record), Record: record}
}

// lastTopic returns nil unless several topics are fed in order.
func (b *Baseline) lastTopic() *trial.NamedRecord {
	in := b.Spec.Input
	if !in.FeedsInOrder() || len(in.Topics) < 2 {
		return nil
	}
	record := in.FirstIn(in.Topics[len(in.Topics)-1])
	return &trial.NamedRecord{Name: b.NameOf(record), Record: record}
}

// inLastFile returns nil unless the files are fed in order, and the program commits nothing.
func (b *Baseline) inLastFile() *trial.NamedRecord {
	in, profile := b.Spec.Input, &b.Profile
	if !in.FeedsInOrder() || profile.Commits+profile.TxnCommits+profile.Acknowledges > 0 {
		return nil
	}
	record := (in.StartOfLastFile() + in.Len()) / 2
	return &trial.NamedRecord{Name: b.NameOf(record), Record: record}
}

// splitsGroups reports whether a run has put records without a key into different partitions, although they share an id.
func splitsGroups(in *spec.Input, r *recording.Recording) bool {
	for record, first := range in.Groups() {
		if r.Fed[record].Partition != r.Fed[first].Partition {
			return true
		}
	}
	return false
}
