package compare

import (
	"bytes"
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

// EffectsOf returns the effects of one of the Singles.
func (s *Snapshots) EffectsOf(record int) (all []Effect) {
	for _, h := range s.histories {
		e, isChanged := Effect{h.sink, s.ref.rules.Input.Len(), NoInput}, false
		for _, versions := range h.rows {
			i := slices.IndexFunc(versions, func(v version) bool { return v.isOnly(record) })
			isChanged = isChanged || i >= 0
			if i < 0 || h.usage != overwritten {
				continue
			}
			e.Until = min(e.Until, s.until(h, versions, i, record+1))
			if newer := h.overwriterOf(versions, i); newer != NoInput && (e.Overwriter == NoInput || newer < e.Overwriter) {
				e.Overwriter = newer
			}
		}
		if isChanged {
			all = append(all, e)
		}
	}
	return all
}

// overwriterOf returns Effect.Overwriter for the version with an index. An update of other members of a document does not overwrite it.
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

// until returns the longest prefix, from n records on, in which no further record writes the row with a version. A record that is about
// the row counts although no snapshot shows a change, because storing the same values again repairs a loss, too.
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
			return s.prefixes[after-1]
		}
	}
	return end
}

// testForRow returns a test for the records that have the key of a row in the same fields as the record of a version. For a row
// without a key, it goes by the keys of the records.
func (h *history) testForRow(v version) func(record int) bool {
	own, parts := h.inputFields(v.Record()), strings.Split(v.id, ", ")
	maps.DeleteFunc(own, func(_, value string) bool { return !slices.Contains(parts, value) })
	if !h.hasKey() || len(own) < len(parts) {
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
