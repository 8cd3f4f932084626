package logs

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// This file chooses the entries that a finding quotes.

// The limits of a Quote.
const (
	maxLines   = 5
	maxEntries = 10
	maxQuote   = 2 * maxEntry // bytes of all entries
)

// earliness is how many seconds before its fault an entry still counts, because the sweep notes some faults after it has caused them.
const earliness = 0.1

// Usual is what a program prints without faults. The zero value has nothing.
type Usual struct {
	shapes map[shape]bool
	full   [levels]bool
}

// Add adds the logs of some runs without faults.
func (u *Usual) Add(logs ...Log) {
	if u.shapes == nil {
		u.shapes = map[shape]bool{}
	}
	for _, l := range logs {
		for _, e := range l.Entries {
			u.shapes[shapeOf(e)] = true
		}
		for level, isFull := range l.Full {
			u.full[level] = u.full[level] || isFull
		}
	}
}

// mayHave reports whether a run without faults has a shape, or may have had it among the entries that were dropped.
func (u *Usual) mayHave(s shape) bool { return u.shapes[s] || u.full[s.level] }

// A Quote is what is new in a log after a fault.
type Quote struct {
	Lines   []string `json:"lines" text:"user"`   // that say most, for a terminal
	Entries []Entry  `json:"entries" text:"user"` // whole, in their order
}

// A Focus says which entries explain a finding.
type Focus struct {
	Fault       float64                 // its time in the timeline
	NamesRecord func(entry string) bool // reports whether an entry names the finding's record
	// NoRecovery is set if the program has failed or hung. Then only its errors say more than the end of its output, and the last say most.
	NoRecovery bool
}

// A candidate is a new entry.
type candidate struct {
	Entry
	index       int // in the Log
	level       level
	namesRecord bool
	distance    float64 // in seconds; the smaller, the better
	lines       []string
}

// Quote returns the best of the entries after the fault that no run without faults has, or nil if there is none.
func (l Log) Quote(usual *Usual, f Focus) *Quote {
	var chosen []candidate
	seen, size, room := map[uint64]bool{}, 0, maxLines
	for _, c := range l.candidates(usual, f) {
		if len(chosen) == maxEntries {
			break
		}
		lines := summary(c.Text)
		if lines == nil {
			continue
		}
		// Two traces of one error are repeats, although their outer frames differ.
		gist := shapeOf(Entry{Process: c.Process, Text: strings.Join(lines, "\n")}).hash
		if seen[gist] || size+len(c.Text) > maxQuote {
			continue
		}
		seen[gist], size = true, size+len(c.Text)
		// After a restart or a rebalance, a client reports its progress in many new lines. They explain nothing beside a warning.
		isChatter := c.level == routine && !c.namesRecord && len(chosen) > 0 && chosen[0].level != routine
		if len(lines) <= room && !isChatter {
			c.lines, room = lines, room-len(lines)
		}
		chosen = append(chosen, c)
	}
	if len(chosen) == 0 {
		return nil
	}
	slices.SortFunc(chosen, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.Seconds, b.Seconds), a.index-b.index) })
	q := &Quote{}
	for _, c := range chosen {
		q.Entries = append(q.Entries, c.Entry)
		for _, line := range c.lines {
			if c.Process != "" {
				line = c.Process + " | " + line
			}
			q.Lines = append(q.Lines, line)
		}
	}
	return q
}

// HasNew reports whether an entry from some time on matches, and no run without faults has it.
func (l Log) HasNew(usual *Usual, since float64, matches func(entry string) bool) bool {
	return slices.ContainsFunc(l.candidates(usual, Focus{Fault: since, NamesRecord: matches}), func(c candidate) bool { return c.namesRecord })
}

// candidates returns the new entries, the best first.
func (l Log) candidates(usual *Usual, f Focus) (all []candidate) {
	for i, e := range l.Entries {
		if e.Seconds < f.Fault-earliness {
			continue
		}
		s := shapeOf(e)
		if usual.mayHave(s) || f.NoRecovery && s.level != failure {
			continue
		}
		c := candidate{Entry: e, index: i, level: s.level, namesRecord: f.NamesRecord(e.Text), distance: math.Abs(e.Seconds - f.Fault)}
		if f.NoRecovery {
			c.distance = -e.Seconds
		}
		all = append(all, c)
	}
	const (
		ofRecord = iota
		ofAny
	)
	subject := func(c candidate) int {
		if c.namesRecord {
			return ofRecord
		}
		return ofAny
	}
	slices.SortStableFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.level, b.level), subject(a)-subject(b), cmp.Compare(a.distance, b.distance))
	})
	return all
}
