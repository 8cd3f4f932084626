package faults

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file plans the cells that need two partitions, for a service whose other cells have one.

const hasOnePartition = "the input has one partition"

// InTwoPartitions returns the cells that need two partitions, from the profile of a service that has them.
func InTwoPartitions(two *trial.Profile) (all []trial.Trial, left []trial.Untried) {
	for _, part := range two.Parts() {
		for _, f := range table {
			if f.NeedsPartitions {
				trials, untried := f.cells(part)
				all, left = append(all, thinOut(two, part, trials)...), append(left, untried...)
			}
		}
	}
	return all, left
}

// AddTwoPartitions adds the faults that a plan for one partition lacks. A fault that it has keeps its cell, which is played with both layouts.
func AddTwoPartitions(plan []trial.Trial, left []trial.Untried, two *trial.Profile) ([]trial.Trial, []trial.Untried) {
	trials, leftInTwo := InTwoPartitions(two)
	inOne := plan
	for _, t := range trials {
		f := Of(t.Cell)
		if slices.ContainsFunc(inOne, func(other trial.Trial) bool { return Of(other.Cell) == f && other.Process == t.Process }) {
			continue
		}
		t.NeedsTwo = true
		plan = append(plan, t)
		left = slices.DeleteFunc(left, func(u trial.Untried) bool { return u.What == cmp.Or(f.Untried, f.Tried) })
	}
	left = slices.DeleteFunc(left, func(u trial.Untried) bool { return u.Why == hasOnePartition })
	for _, u := range leftInTwo {
		left = text.AppendNew(left, u)
	}
	return plan, left
}
