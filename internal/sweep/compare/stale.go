package compare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file compares a run with a snapshot. A row is stale if it is as in an earlier snapshot, and the record after that one is the lost one.

// A Stale is what the snapshots say about a Subject.
type Stale struct {
	Span         // the records among which the lost one is
	Last  Span   // the last records so far that write the row
	Row   string // the key, or ""
	Older int    // the record whose version the row has, or NoInput
	Until int    // the longest prefix in which no record touches the row again
	Lacks bool   // something that the record writes is missing
	Keeps bool   // something that it replaces or deletes is still there

	IsBack bool // the row was deleted, and then written again; the record is the one whose version it has, if that is known
}

// IsLostDelete reports whether nothing is wrong but a row that should be gone.
func (s *Stale) IsLostDelete() bool { return s.Keeps && !s.Lacks }

// A Prefix is the part of the input that a run has got. The snapshots must have it.
type Prefix struct {
	Records int
	Aimed   int // the record that came alone and met the fault, or NoInput
}

// Compare returns one difference for each record and overwritten sink. isKnown is false if a row is as in no snapshot. Such a state proves
// nothing: the row may have the status FAILED, which explains the others.
func (s *Snapshots) Compare(run Run, at Prefix) (all []Difference, isKnown bool) {
	for _, h := range s.judged(overwritten) {
		own, isKnown := s.compare(h, run, at)
		if !isKnown {
			return nil, false
		}
		all = append(all, own...)
	}
	return all, true
}

// LostIn names the records whose rows an appended sink lacks. Words cannot do that if records share them, as the events of one order do.
// It returns nil unless each difference is the loss of a single record.
func (s *Snapshots) LostIn(sink string, run Run, at Prefix) []Difference {
	for _, h := range s.judged(appended) {
		if h.sink != sink {
			continue
		}
		all, _ := s.compare(h, run, at)
		if lists.Every(all, func(d Difference) bool { return d.Kind == Lost && d.Input != NoInput }) {
			return all
		}
	}
	return nil
}

// Back returns the rows that the input deletes, and that are in a later look at a run although they were not in an earlier one.
func (s *Snapshots) Back(earlier, later Run) (all []Difference) {
	for _, h := range s.judged(overwritten) {
		before, after := h.read(earlier), h.read(later)
		for _, id := range slices.Sorted(maps.Keys(after)) {
			c := rowComparison{history: h, id: id, versions: h.rows[id], got: after[id]}
			deleted, hasExisted := c.after(func(v version) bool { return v.count > 0 })
			if !hasExisted || c.want().count > 0 || before[id].count > 0 {
				continue
			}
			blamed := deleted
			if next, ok := c.after(func(v version) bool { return v.equal(c.got) }); ok && next > 1 { // no record has written the first version
				blamed = next - 1
			}
			d := c.blame(Unexpected, blamed)
			d.Stale.Keeps, d.Stale.IsBack = true, true
			all = append(all, d)
		}
	}
	return all
}

// compare compares each row of one sink with its snapshot after the prefix. isKnown is false if a row is as in no snapshot.
func (s *Snapshots) compare(h *history, run Run, at Prefix) (all []Difference, isKnown bool) {
	rows := h.read(run)
	for id := range rows {
		if h.rows[id] == nil {
			return nil, false
		}
	}
	for id, versions := range h.rows {
		past := versionsIn(versions, at.Records)
		c := rowComparison{history: h, id: id, versions: past, got: rows[id], aimed: at.Aimed}
		own, isKnown := c.differences()
		if !isKnown {
			return nil, false
		}
		for _, d := range own {
			d.Stale.Until = s.until(h, versions, len(past)-1, at.Records)
		}
		all = append(all, own...)
	}
	return mergeByRecord(all), true
}

// versionsIn returns the versions that a prefix makes.
func versionsIn(versions []version, records int) []version {
	return versions[:sort.Search(len(versions), func(i int) bool { return versions[i].To > records })]
}

// mergeByRecord makes one difference of those with the same records and kind, because a lost record may leave several rows and fields stale.
func mergeByRecord(all []Difference) (merged []Difference) {
	slices.SortFunc(all, func(a, b Difference) int {
		return cmp.Or(a.Stale.From-b.Stale.From, a.Stale.To-b.Stale.To, cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Stale.Row, b.Stale.Row), cmp.Compare(a.Field, b.Field))
	})
	for _, d := range all {
		last := len(merged) - 1
		if last < 0 || merged[last].Stale.Span != d.Stale.Span || merged[last].Kind != d.Kind {
			merged = append(merged, d)
			continue
		}
		s := merged[last].Stale
		s.Older, s.Until = max(s.Older, d.Stale.Older), min(s.Until, d.Stale.Until)
		s.Lacks, s.Keeps = s.Lacks || d.Stale.Lacks, s.Keeps || d.Stale.Keeps
	}
	return merged
}

// A rowComparison compares one row of a run with its versions so far, of which it should have the last.
type rowComparison struct {
	*history
	id       string
	versions []version
	got      rowState
	aimed    int
}

func (c *rowComparison) want() rowState { return c.versions[len(c.versions)-1].rowState }

// differences blames each stale field on the record that should have replaced its value. isKnown is false if the snapshots cannot explain the row.
func (c *rowComparison) differences() (all []Difference, isKnown bool) {
	if c.got.count != c.want().count {
		return c.ofCount()
	}
	for _, path := range c.differingPaths(c.got, c.want()) {
		if c.sums[path] {
			all = append(all, c.ofSum(path)...)
			continue
		}
		lost, ok := c.after(func(v version) bool { return v.fields[path] == c.got.fields[path] })
		if !ok || c.mayFollowFromRepeat(path, lost) {
			return nil, false
		}
		all = append(all, c.blameField(Lost, lost, path))
	}
	return all, true
}

// after returns the index of the version after the last one that matches. The wanted version must not match.
func (c *rowComparison) after(matches func(version) bool) (index int, ok bool) {
	for i, v := range slices.Backward(c.versions) {
		if matches(v) {
			return i + 1, true
		}
	}
	return 0, false
}

// aimedVersion returns the version of the record that has met the fault. ok is false if that record does not write the row.
func (c *rowComparison) aimedVersion() (index int, ok bool) {
	index = slices.IndexFunc(c.versions, func(v version) bool { return v.isOnly(c.aimed) })
	return index, index >= 0
}

// blame returns a difference that names the records which write c.versions[index].
func (c *rowComparison) blame(kind Kind, index int) Difference {
	span := c.versions[index].Span
	stale := &Stale{Span: span, Last: c.versions[len(c.versions)-1].Span, Older: c.versions[index-1].Record()}
	d := Difference{kind, c.sink, Subject{Input: span.Record(), Stale: stale}}
	if c.hasKey() {
		d.Stale.Row = c.id
	}
	d.Name = fmt.Sprintf("records %d to %d", span.From+1, span.To)
	if d.Input != NoInput {
		d.Name = c.rules.Input.Name(d.Input)
	}
	return d
}

// blameField is blame for one field. After a loss, the field lacks the new value and keeps the old one.
func (c *rowComparison) blameField(kind Kind, index int, path string) Difference {
	d := c.blame(kind, index)
	d.Field, d.Got, d.Want = path, c.got.fields[path], c.want().fields[path]
	d.Stale.Lacks, d.Stale.Keeps = kind == Lost, kind == Lost
	return d
}

// ofCount explains a row that is missing, or that should not be there.
func (c *rowComparison) ofCount() (all []Difference, isKnown bool) {
	surplus := c.got.count - c.want().count
	lost, ok := c.after(func(v version) bool { return v.count == c.got.count })
	if c.got.count > 0 && c.want().count > 0 {
		// Only the number of equal rows differs. They do not show whose they are, so suspect the record that has met the fault.
		aimed, isAimed := c.aimedVersion()
		if !isAimed {
			return nil, false
		}
		added := c.versions[aimed].count - c.versions[aimed-1].count
		switch {
		case surplus == -added:
			lost, ok = aimed, true
		case surplus == added && !ok: // no earlier version has that many rows
			return []Difference{c.blame(Duplicated, aimed)}, true
		}
	}
	if !ok {
		return nil, false
	}
	if surplus > 0 && c.isHousekeeping(c.versions[lost].Span) {
		return nil, true
	}
	d := c.blame(Lost, lost)
	d.Stale.Lacks, d.Stale.Keeps = surplus < 0, surplus > 0
	if next, ok := c.after(func(v version) bool { return v.equal(c.got) }); ok { // a late retry brings back any version of a deleted row
		d.Stale.Older = c.versions[next-1].Record()
	}
	return []Difference{d}, true
}

// isHousekeeping reports whether some records add rows, and delete this one although it has no word of theirs. An inbox that keeps
// only its last marks does that, and may ignore an error there.
func (c *rowComparison) isHousekeeping(span Span) bool {
	if c.mentions(span, c.id) {
		return false
	}
	for _, versions := range c.rows {
		if slices.ContainsFunc(versions, func(v version) bool { return v.Span == span && v.count > 0 }) {
			return true
		}
	}
	return false
}

// ofSum explains a sum that lacks the step of the aimed record, or has it twice. It ignores any other difference, which the end of the run shows.
func (c *rowComparison) ofSum(path string) []Difference {
	aimed, ok := c.aimedVersion()
	if !ok {
		return nil
	}
	for _, isSum := range c.sums {
		if !isSum {
			return nil // beside a field that is replaced, a sum may only count writes, as a version column does
		}
	}
	step, _ := stepOf(path, c.versions[aimed-1].rowState, c.versions[aimed].rowState)
	switch surplus, _ := stepOf(path, c.want(), c.got); {
	case step == 0:
	case isClose(step, -surplus):
		return []Difference{c.blameField(Lost, aimed, path)}
	case isClose(step, surplus):
		return []Difference{c.blameField(Duplicated, aimed, path)}
	}
	return nil
}

// mayFollowFromRepeat reports whether a repeat of c.versions[index], and not its loss, may have left the old value at path.
// For example, a second write of the same price sets the column price_has_changed back to false.
func (c *rowComparison) mayFollowFromRepeat(path string, index int) bool {
	v := c.versions[index]
	isApplied := func(other string) bool { return !c.sums[other] && c.got.fields[other] == v.fields[other] }
	written := c.differingPaths(c.versions[index-1].rowState, v.rowState)
	if !slices.ContainsFunc(written, isApplied) {
		return false // the row has nothing of the version
	}
	return !c.mentions(v.Span, v.fields[path]) // a repeat would copy a value of the record again
}

// Confirms reports whether control agrees with the snapshot after n records, wherever run differs from that snapshot.
// control is a run without faults that got only those records. If it differs, too, the fault is not the cause.
func (s *Snapshots) Confirms(run, control Run, n int) bool {
	for _, h := range s.judged(overwritten) {
		got, other := h.read(run), h.read(control)
		for id, versions := range h.rows {
			past := versionsIn(versions, n)
			want := past[len(past)-1].rowState
			if got[id].count != want.count && other[id].count != want.count {
				return false
			}
			for _, path := range h.differingPaths(got[id], want) {
				if other[id].fields[path] != want.fields[path] {
					return false
				}
			}
		}
	}
	return true
}

// IsSum reports whether records only add to a field.
func (s *Snapshots) IsSum(sink, path string) bool {
	return slices.ContainsFunc(s.histories, func(h *history) bool { return h.sink == sink && h.sums[path] })
}

// Findings groups the differences of a run with n records. A lost record is moved or waits if a sink outside the usual flow has it.
// With trustsAny, any new output there may be about it: an update also does nothing if the insert before it is a dead letter.
func (s *Snapshots) Findings(all []Difference, run Run, n int, trustsAny bool) (findings []Finding) {
	usual := func(sink string) int { return s.sizes[n][sink] }
	isTransit := func(sink string) bool {
		return s.ref.isTransit(sink) && !slices.ContainsFunc(s.judged(overwritten), func(h *history) bool { return h.sink == sink })
	}
	waiting, _ := s.ref.sideOutputsBeyond(usual, run, isTransit)
	dead, _ := s.ref.sideOutputsBeyond(usual, run, s.ref.MayTakeDeadLetters)
	holderIn := func(side *SideOutputs, input int) Holder {
		if input == NoInput {
			return side.anyInput()
		}
		if h := side.Holder(input); h.Has > HasNothing || !trustsAny {
			return h
		}
		return side.Any()
	}
	for _, d := range all {
		if d.Kind == Lost {
			d.Holder = holderIn(dead, d.Input)
			if d.Holder.Has >= HasValue {
				d.Kind = Moved
			} else if h := holderIn(waiting, d.Input); h.Has > HasNothing {
				d.Kind, d.Holder = Waiting, h
			}
		}
		i := slices.IndexFunc(findings, func(f Finding) bool { return f.Kind == d.Kind && f.Sink == d.Sink })
		if i < 0 {
			i, findings = len(findings), append(findings, Finding{})
		}
		findings[i].Add(d)
	}
	sortFindings(findings)
	return findings
}
