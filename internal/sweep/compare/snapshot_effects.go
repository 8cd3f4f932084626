package compare

import (
	"bytes"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
)

// This file says for how long the effect of a record lasts.

// An Effect is what one record does to one sink.
type Effect struct {
	Sink string
	// Until is the longest prefix in which no later record writes its rows, or the whole input if none can hide their loss.
	Until int
	// Overwriter is the first record that replaces or deletes something that it has written, or NoInput.
	Overwriter int
}

// EffectsOf returns an effect for each sink that an input record changes. The record needs a snapshot before and after it, see Singles.
func (s *Snapshots) EffectsOf(record int) (all []Effect) {
	for _, h := range s.histories {
		e := Effect{Sink: h.sink, Until: s.ref.rules.Input.Len(), Overwriter: NoInput}
		isChanged := false
		for _, versions := range h.rows {
			i := slices.IndexFunc(versions, func(v version) bool { return v.isOnly(record) })
			if i < 0 {
				continue // the record does not change this row
			}
			isChanged = true
			if h.usage != overwritten {
				continue // no later record can hide the loss
			}
			e.Until = min(e.Until, s.until(h, versions, i, record+1))
			newer := h.overwriterOf(versions, i)
			if newer == NoInput {
				continue
			}
			if e.Overwriter == NoInput || newer < e.Overwriter {
				e.Overwriter = newer
			}
		}
		if isChanged {
			all = append(all, e)
		}
	}
	return all
}

// overwriterOf returns the first record that deletes or adds the row of versions[i], or replaces a field which that version has written, or NoInput.
// An update of other members of a document does not overwrite it, nor does an addition to a sum.
func (h *history) overwriterOf(versions []version, i int) int {
	own := versions[i]
	written := h.differingPaths(versions[i-1].rowState, own.rowState)
	for _, later := range versions[i+1:] {
		isReplaced := func(path string) bool { return !h.sums[path] && later.fields[path] != own.fields[path] }
		if later.count != own.count || slices.ContainsFunc(written, isReplaced) {
			return later.Record()
		}
	}
	return NoInput
}

// Until returns the longest prefix that has all effects of a record.
func (s *Snapshots) Until(record int) int {
	until := s.ref.rules.Input.Len()
	for _, e := range s.EffectsOf(record) {
		until = min(until, e.Until)
	}
	return until
}

// until returns how many input records a run may get before one writes the row of versions[i] again. It looks from record n on.
// A record with the key of the row counts although no snapshot shows a change: an upsert of the same price repairs a loss, too.
func (s *Snapshots) until(h *history, versions []version, i, n int) int {
	end := s.ref.rules.Input.Len()
	if i+1 < len(versions) {
		end = versions[i+1].From
	}
	if versions[i].Record() == NoInput {
		return end
	}
	isAboutRow := h.testForRow(versions[i])
	for later := n; later < min(end, n+maxSampled); later++ {
		if isAboutRow(later) {
			after, _ := slices.BinarySearch(s.prefixes, later+1)
			return s.prefixes[after-1] // the last snapshot before that record
		}
	}
	return end
}

// testForRow returns a function that reports whether an input record is about the row of v.
// For example, the row has the key p-7, which the record of v has in its field sku. Then each record with that sku is about the row.
func (h *history) testForRow(v version) func(record int) bool {
	own, parts := h.inputFields(v.Record()), strings.Split(v.id, ", ")
	maps.DeleteFunc(own, func(_, value string) bool { return !slices.Contains(parts, value) })
	if !h.hasKey() || len(own) < len(parts) {
		// The fields of the record do not name the row, so compare the Kafka keys.
		key := h.rules.Input.input[v.Record()].Key
		return func(record int) bool { return key != nil && bytes.Equal(key, h.rules.Input.input[record].Key) }
	}
	return func(record int) bool {
		other := h.inputFields(record)
		for path, value := range own {
			if other[path] != value {
				return false
			}
		}
		return true
	}
}

// A sinkHash shows the changes that a snapshot leaves out. It does not depend on the order of the rows.
type sinkHash struct{ rows, amounts uint32 }

func (s *Snapshots) hashOf(h *history, run Run) (sum sinkHash) {
	var amounts []Column
	if t, ok := s.ref.expectations[h.sink].(*table); ok && t.values != nil {
		amounts = t.values.amounts
	}
	for _, row := range h.records(run) {
		sum.rows += crc32.ChecksumIEEE([]byte(h.textOf(&row)))
		sum.amounts += crc32.ChecksumIEEE([]byte(joinCells(&row, amounts)))
	}
	return sum
}

// Touches reports whether a record of Singles changes anything in a sink, and whether it changes an amount that is compared in the end.
// That may be so without an Effect: a snapshot leaves out a sum of floats, whose last digits depend on the order of the records.
func (s *Snapshots) Touches(record int, sink string) (anything, amount bool) {
	for _, h := range s.histories {
		if before, after := h.hashes[record], h.hashes[record+1]; h.sink == sink {
			return before.rows != after.rows, before.amounts != after.amounts
		}
	}
	return false, false
}
