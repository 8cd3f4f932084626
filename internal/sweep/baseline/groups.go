package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file finds the groups whose commits count.

// commonGroups returns, for each partition, the groups that commit it in both runs. In the names of topics and groups, {run} replaces the
// name of the run. A group with a random name is therefore left out.
// hasSilent reports whether a committed partition of the input has a second group that reads it in both runs, but does not commit it in both.
func commonGroups(a, b *recording.Recording) (groups map[trace.Partition][]string, hasSilent bool) {
	groups = make(map[trace.Partition][]string)
	for p, in := range a.Trace.Inputs {
		plain := trace.Partition{Topic: naming.PlainName(p.Topic, a.Name), Partition: p.Partition}
		other := b.Trace.Inputs[trace.Partition{Topic: naming.InRun(plain.Topic, b.Name), Partition: p.Partition}]
		isSilent := false
		for group, offset := range in.Groups {
			group = naming.PlainName(group, a.Name)
			switch otherOffset, isInBoth := other.Groups[naming.InRun(group, b.Name)]; {
			case offset > 0 && otherOffset > 0:
				groups[plain] = append(groups[plain], group)
			case isInBoth:
				isSilent = true
			}
		}
		if !isSilent || in.Committed <= 0 {
			continue
		}
		if len(in.Groups) == 1 {
			continue // the commit is the group's own, as when its last batch is full in only one run
		}
		isInput := slices.ContainsFunc(a.Fed, func(at trace.Location) bool { return at.Partition == p })
		if isInput {
			hasSilent = true
		}
	}
	return groups, hasSilent
}

// GroupsIn returns the groups that have to commit a partition of a run.
func (b *Baseline) GroupsIn(run string) func(trace.Partition) []string {
	return func(p trace.Partition) (groups []string) {
		for _, group := range b.groups[trace.Partition{Topic: naming.PlainName(p.Topic, run), Partition: p.Partition}] {
			groups = append(groups, naming.InRun(group, run))
		}
		return groups
	}
}

// endsOneShort reports whether the program commits the offset of its last record, where Kafka expects the next offset.
// Every input partition with a commit must show that.
func endsOneShort(r *recording.Recording) (isShort bool) {
	last := make(map[trace.Partition]int64)
	for _, at := range r.Fed {
		last[at.Partition] = max(last[at.Partition], at.Offset)
	}
	for p, offset := range last {
		committed := r.Trace.Inputs[p].Committed
		if committed <= 0 {
			continue // the partition has no commit
		}
		if committed != offset {
			return false
		}
		isShort = true
	}
	return isShort
}
