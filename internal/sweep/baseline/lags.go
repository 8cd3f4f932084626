package baseline

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the input records that a related one can overtake, because Kafka keeps no order between their partitions.

// maxRelated is the size of the largest input in which findLags looks for shared ids.
const maxRelated = 100_000

// findLags returns a lag for each topic whose records precede related ones in another topic. A single topic may get one for a partition.
func (b *Baseline) findLags(r *recording.Recording) (lags []trial.InputLag) {
	in := b.Spec.Input
	if len(in.Topics) == 1 {
		lags = b.partitionLag(r)
	} else {
		lags = b.topicLags()
	}
	if lags != nil {
		b.lagOutputs = r.Outputs
	}
	for i := range lags {
		lags[i].History = historySinks(in.Index, r.Outputs, lags[i].Pairs)
	}
	return lags[:min(len(lags), trial.MaxOwnCells)]
}

func (b *Baseline) topicLags() (lags []trial.InputLag) {
	in, ids := b.Spec.Input, b.relatingIDs()
	for _, topic := range in.Topics {
		isLate := func(record int) bool { return in.Index.Input(record).Topic == topic }
		pairs := findPairs(ids, isLate, func(late, early int) bool { return in.FileOf(late) < in.FileOf(early) })
		first := in.FirstIn(topic)
		if next := in.EndOfFile(first); pairs == nil && next < in.Len() && !isLate(next) { // the order matters, so the ids may be too short to find
			pairs = []trial.Overtaking{{Late: first, Early: next}}
		}
		if pairs != nil {
			lags = append(lags, trial.InputLag{Topic: topic, Partition: trial.AllPartitions, Pairs: pairs})
		}
	}
	return lags
}

// partitionLag returns the first partition with a record that precedes a related one with another key, or nil.
func (b *Baseline) partitionLag(r *recording.Recording) []trial.InputLag {
	in := b.Spec.Input
	if b.Profile.Partitions < 2 || !b.Profile.Shares.HasKeys {
		return nil
	}
	ids := b.relatingIDs()
	for partition := range int32(min(b.Profile.Partitions, len(ids))) {
		isLate := func(record int) bool { return r.Fed[record].Partition.Partition == partition }
		hasOtherKey := func(late, early int) bool {
			return late < early && !bytes.Equal(in.Records[late].Key, in.Records[early].Key)
		}
		if pairs := findPairs(ids, isLate, hasOtherKey); pairs != nil {
			return []trial.InputLag{{Topic: in.Topics[0], Partition: partition, Pairs: pairs}}
		}
	}
	return nil
}

// SplitLags returns a lag for each partition with a record that a related one can overtake, because the sweep has put that into another
// partition. One lag is not enough: it overtakes the order of a payment only if the order is in its partition.
func (b *Baseline) SplitLags() (lags []trial.InputLag) {
	in := b.Spec.Input
	type relation struct {
		topic, name string
		end         int // a file that waits for the one before overtakes none of its records
	}
	earlier := map[relation][]int32{}
	for record, names := range b.relations() {
		topic, own := in.Index.Input(record).Topic, b.UsualFed[record].Partition.Partition
		for _, name := range names {
			r := relation{topic, name, in.EndOfFile(record)}
			for _, partition := range earlier[r] {
				isKnown := slices.ContainsFunc(lags, func(l trial.InputLag) bool { return l.Topic == topic && l.Partition == partition })
				if partition != own && !isKnown {
					lags = append(lags, trial.InputLag{Topic: topic, Partition: partition})
				}
			}
			earlier[r] = text.AppendNew(earlier[r], own)
		}
		if len(lags) >= trial.MaxOwnCells {
			break
		}
	}
	return lags
}

// relations returns names that each record has in common with related ones, if the sweep has had a say in their partitions.
// With the user's number of partitions, that holds only for records without a key.
func (b *Baseline) relations() [][]string {
	in := b.Spec.Input
	all := make([][]string, in.Len())
	for record, first := range in.Groups() {
		all[record] = []string{strconv.Itoa(first)}
	}
	if !b.HasChosenInput() {
		return all
	}
	for record, ids := range in.Index.SharedIDs() {
		if slices.Contains(b.Partitions.Topics, in.Index.Input(record).Topic) {
			all[record] = ids
		}
	}
	return all
}

// relatingIDs returns the ids that each record shares with others. A word such as "ada" counts only if the order is known to matter.
func (b *Baseline) relatingIDs() [][]string {
	in := b.Spec.Input
	if in.Len() > maxRelated {
		return nil
	}
	all := in.Index.SharedIDs()
	for i := 0; i < len(all) && !in.FeedsInOrder(); i++ {
		all[i] = lists.Filter(all[i], func(id string) bool { return strings.ContainsAny(id, "0123456789") })
	}
	return all
}

// findPairs pairs each record that is not late with the late one that it overtakes, by the id that the fewest late records have.
func findPairs(ids [][]string, isLate func(int) bool, overtakes func(late, early int) bool) (pairs []trial.Overtaking) {
	holders := map[string][]int{}
	for record := range ids {
		for i := 0; i < len(ids[record]) && isLate(record); i++ {
			holders[ids[record][i]] = append(holders[ids[record][i]], record)
		}
	}
	for early := range ids {
		usable := lists.Filter(ids[early], func(id string) bool { return holders[id] != nil && overtakes(holders[id][0], early) })
		if isLate(early) || len(usable) == 0 {
			continue
		}
		id := slices.MinFunc(usable, func(a, b string) int {
			return cmp.Or(len(holders[a])-len(holders[b]), letters(b)-letters(a)) // o-01 rather than an amount or a time that is equal by chance
		})
		pairs = append(pairs, trial.Overtaking{Late: holders[id][0], Early: early, ID: id})
	}
	return pairs
}

func letters(id string) int { return lists.Count([]rune(id), unicode.IsLetter) }

// maxHistoryPairs is the number of pairs whose outputs historySinks counts.
const maxHistoryPairs = 5

func historySinks(x *compare.Index, outputs compare.Run, pairs []trial.Overtaking) []string {
	return lists.Filter(slices.Sorted(maps.Keys(outputs)), func(sink string) bool {
		return slices.ContainsFunc(pairs[:min(len(pairs), maxHistoryPairs)], func(p trial.Overtaking) bool { return OutputsOf(x, p, outputs[sink]) > 1 })
	})
}

// OutputsOf returns how many outputs name either record of a pair.
func OutputsOf(x *compare.Index, p trial.Overtaking, outputs []compare.Record) int {
	return countMentions(namesOf(x, p), outputs)
}

func namesOf(x *compare.Index, p trial.Overtaking) []string {
	return []string{p.ID, x.Name(p.Late), x.Name(p.Early)}
}

func countMentions(names []string, outputs []compare.Record) int {
	return lists.Count(outputs, func(r compare.Record) bool {
		return slices.ContainsFunc(names, func(name string) bool { return compare.Mentions(&r, name) })
	})
}

// sharedRows returns the tables in which related records write one row together. It needs the steps of the kinds.
//
// Such a table may also look like a history. For example, the first sent and the first refused parcel have a row each.
func (b *Baseline) sharedRows() []string {
	var pairs []trial.Overtaking
	for _, lag := range b.Profile.InputLags {
		pairs = append(pairs, lag.Pairs[:min(len(lag.Pairs), maxHistoryPairs)]...)
	}
	pairs = lists.Filter(pairs, func(p trial.Overtaking) bool { return p.ID != "" })
	return lists.Filter(b.Survey.WrittenTables, func(table string) (isShared bool) {
		for _, p := range pairs {
			// A short name, such as the amount 3, is also in the versions of other rows.
			names := lists.Filter(namesOf(b.Spec.Input.Index, p), func(name string) bool { return name == p.ID || len(name) >= compare.MinIDLength })
			rows := countMentions(names, b.lagOutputs[table])
			if rows > 1 {
				return false
			}
			if rows == 1 && b.kindWrites(p.Late, table) && b.kindWrites(p.Early, table) {
				isShared = true
			}
		}
		return isShared
	})
}

// kindWrites reports whether the kind of a record has a step that writes to a table.
func (b *Baseline) kindWrites(record int, table string) bool {
	kind := b.KindOf(record)
	if kind == kinds.None {
		return false
	}
	return slices.ContainsFunc(b.Profile.Kinds[kind].Steps, func(s trial.Step) bool { return s.Writes && s.Access().WritesTo(phrase.UserName(table)) })
}
