package compare

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file decides by its snapshots how a program uses a sink. Only an overwritten one can hide a loss, so only that costs further runs.

type usage uint8

const (
	appended    usage = iota // no record changes a row of another
	summed                   // records add to numbers, which keep every loss
	positions                // it says how far the program has come, and may lag without harm
	overwritten              // records replace or delete the rows of others
)

// An update is a change of a row's fields. A new row has no old ones.
type update struct {
	old rowState
	version
}

func (u update) isOfExistingRow() bool { return u.old.count > 0 }

// classify sets which fields of a sink are sums, and how the program uses the sink.
func (s *Snapshots) classify(h *history) {
	updates, deletes := h.updates()
	h.sums = map[string]bool{}
	replaces := false
	for _, path := range h.paths {
		own := lists.Filter(updates, func(u update) bool { return u.old.fields[path] != u.fields[path] })
		if slices.ContainsFunc(own, update.isOfExistingRow) {
			h.sums[path] = h.isSum(path, own)
			replaces = replaces || !h.sums[path]
		}
	}
	switch {
	case h.rewrites() == 0:
		h.usage = appended
	case !deletes && s.hasPositions(h):
		h.usage = positions
	case deletes || replaces:
		h.usage = overwritten
	default:
		h.usage = summed
	}
}

// rewrites counts the changes of a row that an earlier record has changed, apart from further copies of it.
// If no record changes or deletes a row, a second record that inserts the same row can therefore hide the loss of the first.
func (h *history) rewrites() (n int) {
	for _, versions := range h.rows {
		for i := 2; i < len(versions); i++ { // version 0 is from before the input, and version 1 is the first write
			isCopy := versions[i].count > versions[i-1].count && versions[i-1].count > 0
			if !isCopy {
				n++
			}
		}
	}
	return n
}

// minRewrites is the number of rewrites after which a sum is no chance.
const minRewrites = 4

// AreSums reports whether the snapshots so far show that records only add to numbers, so that more of them would be of no use.
func (s *Snapshots) AreSums() bool {
	return lists.Every(s.histories, func(h *history) bool { return h.usage != overwritten && h.rewrites() >= minRewrites })
}

// updates returns each insert and update of a row, with the row's previous state. It also reports whether any row is deleted.
func (h *history) updates() (all []update, deletes bool) {
	if !h.hasKey() {
		return h.pairedUpdates()
	}
	for _, versions := range h.rows {
		for i, v := range versions[1:] {
			if v.count == 0 {
				deletes = true
			} else {
				all = append(all, update{versions[i].rowState, v})
			}
		}
	}
	return all, deletes
}

// pairedUpdates is updates for rows without a key. If one row disappears and another appears in the same snapshot, and only their
// numbers differ, the two are an update: ana|100 becomes ana|300.
func (h *history) pairedUpdates() (all []update, deletes bool) {
	type group struct {
		Span
		text string
	}
	gone, come := map[group][]rowState{}, map[group][]version{}
	for _, versions := range h.rows {
		for i, v := range versions[1:] {
			if old := versions[i]; v.count < old.count {
				g := group{v.Span, h.withoutNumbers(old.fields)}
				gone[g] = append(gone[g], old.rowState)
			} else {
				v.id = h.withoutNumbers(v.fields)
				g := group{v.Span, v.id}
				come[g] = append(come[g], v)
			}
		}
	}
	for g, rows := range gone {
		if len(come[g]) < len(rows) {
			deletes = true
		} else if len(come[g]) == 1 {
			all = append(all, update{rows[0], come[g][0]})
		}
	}
	if len(gone) > 0 && all == nil {
		// No row has a single successor, as when a record replaces all lines of an order. Nothing shows a sum, so the old rows count as deleted.
		return nil, true
	}
	return all, deletes
}

func (h *history) withoutNumbers(row Fields) string {
	var texts []string
	for _, path := range h.paths {
		if _, isNumber := numberIn(row[path]); !isNumber {
			texts = append(texts, row[path])
		}
	}
	return strings.Join(texts, ", ")
}

// numberIn reads a field such as 12.50 or cents=1250. A missing field is 0.
func numberIn(value string) (n float64, ok bool) {
	n, err := strconv.ParseFloat(value[strings.LastIndexByte(value, '=')+1:], 64)
	return n, err == nil || value == ""
}

// stepOf returns by how much a number differs between two rows.
func stepOf(path string, from, to rowState) (step float64, ok bool) {
	a, okFrom := numberIn(from.fields[path])
	b, okTo := numberIn(to.fields[path])
	return b - a, okFrom && okTo
}

// isClose allows for the rounding of a difference of two fractions.
func isClose(a, b float64) bool { return math.Abs(a-b) <= 1e-9*math.Abs(a) }

// OnlyMoves reports whether records only raise a number, for a direction above 0, or only lower it, for one below 0.
func (s *Snapshots) OnlyMoves(sink, path string, direction int) bool {
	return direction != 0 && slices.ContainsFunc(s.histories, func(h *history) bool {
		updates, _ := h.updates()
		return h.sink == sink && lists.Every(lists.Filter(updates, update.isOfExistingRow), func(u update) bool {
			step, isNumber := stepOf(path, u.old, u.rowState)
			return isNumber && step*float64(direction) >= 0
		})
	})
}

// isSum reports whether the updates of a field add to it.
// Any computed number that only grows counts as a sum, so only its final value is compared.
func (h *history) isSum(path string, updates []update) bool {
	sizes := map[float64]bool{}                          // of the steps of single records
	rises, falls := map[string]bool{}, map[string]bool{} // by row
	swings := false                                      // the number of one row goes both up and down
	for _, u := range updates {
		step, isNumber := stepOf(path, u.old, u.rowState)
		if !isNumber {
			return false
		}
		if step > 0 {
			rises[u.id] = true
		} else if step < 0 {
			falls[u.id] = true
		}
		if rises[u.id] && falls[u.id] {
			swings = true
		}
		if u.Record() != NoInput {
			sizes[math.Abs(step)] = true
		}
	}
	newValue := func(u update) float64 { n, _ := numberIn(u.fields[path]); return n }
	step := func(u update) float64 { n, _ := stepOf(path, u.old, u.rowState); return n }
	switch {
	case h.areInInput(updates, newValue): // a price
		return false
	case h.areInInput(updates, step): // a balance
		return true
	case h.followsField(path, updates): // a status that is stored as 0, 1, 2
		return false
	}
	return !swings || len(sizes) == 1 // a total with fees, or a count of open orders
}

// maxSampled is the number of updates, and of records in a span, in which a number is looked for.
const maxSampled = 50

// areInInput reports whether, for most updates of an existing row, the input record behind the update has the number numberOf(update).
// It prefers the updates of single records, because a span of several may have any small number by chance.
func (h *history) areInInput(updates []update, numberOf func(update) float64) bool {
	updates = lists.Filter(updates, update.isOfExistingRow)
	if singles := lists.Filter(updates, func(u update) bool { return u.Record() != NoInput }); len(singles) > 0 {
		updates = singles
	}
	slices.SortFunc(updates, func(a, b update) int { return cmp.Or(a.From-b.From, cmp.Compare(a.id, b.id)) })
	updates = updates[:min(len(updates), maxSampled)]
	found := 0
	for _, u := range updates {
		if h.hasNumber(u.Span, numberOf(u)) {
			found++
		}
	}
	return 2*found > len(updates)
}

// hasNumber reports whether one of the last records of a span has a number, with either sign.
func (h *history) hasNumber(span Span, want float64) bool {
	for record := max(span.From, span.To-maxSampled); record < span.To; record++ {
		for _, value := range h.inputFields(record) {
			if n, ok := numberIn(value); ok && isClose(math.Abs(want), math.Abs(n)) {
				return true
			}
		}
	}
	return false
}

func (h *history) inputFields(record int) Fields {
	return FieldsOf(TopicSink, &h.rules.Input.input[record].Record, h.rules.Clock)
}

// minConfirmations is how often a value of the input has to come again with the same result.
const minConfirmations = 3

// followsField reports whether one field of the input record decides the new value at path, whatever the old value was.
// For example, each event with the status "paid" sets the column to 1, and each with "shipped" sets it to 2.
func (h *history) followsField(path string, updates []update) bool {
	results := map[fieldValue]string{}                        // the first new value that each value of the input has led to
	confirmed, refuted := map[string]int{}, map[string]bool{} // by field of the input
	values := map[string]bool{}
	for _, u := range updates {
		if u.Record() == NoInput {
			continue
		}
		values[u.fields[path]] = true
		for name, value := range h.inputFields(u.Record()) {
			switch earlier, isKnown := results[fieldValue{name, value}]; {
			case !isKnown:
				results[fieldValue{name, value}] = u.fields[path]
			case earlier == u.fields[path]:
				confirmed[name]++
			default:
				refuted[name] = true
			}
		}
	}
	maps.DeleteFunc(confirmed, func(name string, n int) bool { return n < minConfirmations || refuted[name] })
	return len(values) > 1 && len(confirmed) > 0
}

// hasPositions reports whether a sink only stores how far the program has read, as a table with one offset for each partition does.
func (s *Snapshots) hasPositions(h *history) bool {
	isOther := func(sink Sink) bool { return sink.Name != h.sink && sink.Method != NotAtAll }
	if !slices.ContainsFunc(s.ref.sinks, isOther) {
		return false // the only compared sink must have the results
	}
	partitions := slices.Max(s.partition) + 1
	if len(h.records(s.final)) > partitions {
		return false
	}
	if !h.hasKey() {
		return true
	}
	// A record has the key of the result that it changes, such as its account, but not the key of a position.
	for id, versions := range h.rows {
		if slices.ContainsFunc(versions[1:], func(v version) bool { return !h.mentions(v.Span, id) }) {
			return true
		}
	}
	return false
}

// mentions reports whether a record of a span has a word of a text.
func (h *history) mentions(span Span, text string) bool {
	for record := span.From; record < min(span.To, span.From+maxSearched); record++ {
		if h.rules.Input.SharesWord(record, text) {
			return true
		}
	}
	return false
}

// MayOverwrite reports whether the final outputs without faults suggest that several records write one row of a sink.
func (r *Reference) MayOverwrite(s Sink) bool {
	switch e := r.expectations[s.Name].(type) {
	case *last:
		return true
	case *table:
		hasSharedWords := e.words != nil && e.words.tier == shared // no word names the single record of a row
		return e.merged || hasSharedWords
	}
	if s.Name != Effects {
		return false
	}
	// Fewer new lines than records, as with one line for each account.
	newLines := s.Records - len(r.rules.Early[Effects])
	return newLines < r.rules.Input.Len()-len(r.rules.LeftOut)
}

// OnlyGrows reports whether a sink of --last has numbers that never shrink, as sums do.
func (r *Reference) OnlyGrows(sink string) bool {
	l, ok := r.expectations[sink].(*last)
	if !ok || l.swings {
		return false
	}
	return lists.Every(slices.Collect(maps.Values(l.values)), func(value []byte) bool { return len(numbers(value)) > 0 })
}

// HasSharedKeys reports whether a sink is a table whose key is in several input records.
func (r *Reference) HasSharedKeys(sink string) bool {
	t, ok := r.expectations[sink].(*table)
	if !ok || !t.merged {
		return false
	}
	first := t.values.identity[0]
	return first.Key && !first.Generated
}

// HasResults reports whether a sink has snapshots, and the input changes more than a position there.
func (s *Snapshots) HasResults(sink string) bool {
	return slices.ContainsFunc(s.judged(appended, summed, overwritten), func(h *history) bool { return h.sink == sink })
}
