package spec

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordfile"
)

// This file arranges the input for a program whose events depend on each other.

// An Order says how the files are fed if each waits until the program has handled the one before.
//
// Users name the handler of the usual cells as @1, and other handlers by a record, as in @orders-2. So a sweep that changes to this order
// keeps the usual cells at their records, and the other handlers get the cells of their kinds.
type Order struct {
	FirstHit int // the usual cells hit no earlier record
	// Targets take the place of the second and third record with an effect, which get the faults at calls and the bad records. They may be nil.
	Targets []int
	// GroupsByID puts the records of a topic into one partition if they have no key and share an id.
	GroupsByID bool

	// IsGiven says that the user has asked for the order, with --in-order.
	IsGiven bool
	// SideBySide has the fields of each sink that are compared without the order. It is nil if the runs without faults disagree then.
	SideBySide map[string][]string
}

// InOrder returns the same program with each input file whole before the next. The records in o are those of s.
func (s *Spec) InOrder(o Order) *Spec {
	other, old := *s, s.Input.sources
	if old == nil {
		other.Input = new(*s.Input)
		other.Input.Order = &o
		return &other
	}
	all := slices.SortedStableFunc(slices.Values(old), func(a, b inputRecord) int { return cmp.Compare(a.flag, b.flag) })
	o.FirstHit = slices.Index(all, old[o.FirstHit])
	o.Targets = slices.Clone(o.Targets)
	for i, record := range o.Targets {
		o.Targets[i] = slices.Index(all, old[record])
	}
	other.Input = s.newInput(s.Input.Files, all)
	other.Input.Order = &o
	return &other
}

// FirstHit returns the first record that the usual cells may hit.
func (in *Input) FirstHit() int {
	if in.Order == nil {
		return 0
	}
	return in.Order.FirstHit
}

// FirstIn returns the first record of a topic. The input must have several files.
func (in *Input) FirstIn(topic string) int {
	return slices.IndexFunc(in.sources, func(r inputRecord) bool { return in.Files[r.flag].Topic == topic })
}

// FeedsInOrder reports whether some file waits until the program has handled another.
func (in *Input) FeedsInOrder() bool { return in.Order != nil && len(in.Files) > 1 }

// EndOfFile returns the number of records up to the first one after a record that has to wait for it. That is Len if none has to.
func (in *Input) EndOfFile(record int) int {
	if !in.FeedsInOrder() || record >= in.Len() {
		return in.Len()
	}
	end, _ := slices.BinarySearchFunc(in.sources, in.FileOf(record)+1, func(r inputRecord, flag int) int { return cmp.Compare(r.flag, flag) })
	return end
}

// StartOfLastFile returns the first record of the last file. The files must be fed in order.
func (in *Input) StartOfLastFile() int {
	last := in.FileOf(in.Len() - 1)
	return slices.IndexFunc(in.sources, func(r inputRecord) bool { return r.flag == last })
}

// IsKeyless reports whether the sweep is free to choose the partition of a record.
func (in *Input) IsKeyless(record int) bool {
	return in.Records[record].Partition == recordfile.AnyPartition && in.Records[record].Key == nil
}

// Groups returns, for each keyless record, the first keyless record of its topic that is linked to it by shared ids.
// For example, a refund has the id of a payment, which has that of an order. It returns nil if no records are linked.
func (in *Input) Groups() (firsts []int) {
	type id struct{ topic, text string }
	firsts = make([]int, in.Len())
	firstOf := func(record int) int {
		for firsts[record] != record {
			firsts[record] = firsts[firsts[record]]
			record = firsts[record]
		}
		return record
	}
	holders, isLinked := map[id]int{}, false
	for record, ids := range in.Index.SharedIDs() {
		firsts[record] = record
		if !in.IsKeyless(record) {
			continue
		}
		for _, text := range ids {
			key := id{in.Index.Input(record).Topic, text}
			if other, ok := holders[key]; ok {
				a, b := firstOf(other), firstOf(record)
				firsts[max(a, b)], isLinked = min(a, b), true
			}
			holders[key] = record
		}
	}
	if !isLinked {
		return nil
	}
	for record := range firsts {
		firsts[record] = firstOf(record)
	}
	return firsts
}
