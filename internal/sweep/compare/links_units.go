package compare

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file asks whether the records or requests decide where a reference points, or leave that to the program or to their order.

// A linkedRow is a row that the input writes, and whose link is not NULL.
type linkedRow struct {
	owner, key string // the value that shows best which unit has written the row, and the key of its target
	units      []int  // that have both
}

// isDecidedByUnit reports whether the unit that writes a row has the key of the row's target, and no other that would do.
func (s *linkSearch) isDecidedByUnit(at tableColumn) bool {
	own := s.mostTelling(at.sink, at.name)
	if own == "" { // only the link shows the unit
		return s.agree(at.sink, at.name) && !s.mayBeCursor(at)
	}
	if !s.agree(at.sink, own, at.name) {
		return false
	}
	owners, keys := s.texts(s.a, at.sink, own), s.texts(s.a, at.sink, at.name)
	var rows []linkedRow
	isSeen := map[[2]string]bool{} // equal rows have the same units, which may be most of the input
	for _, i := range s.writtenRows(at.sink) {
		pair := [2]string{owners[i], keys[i]}
		if keys[i] == "" || isSeen[pair] {
			continue
		}
		isSeen[pair] = true
		units := s.words().havingText(owners[i] + " " + keys[i])
		if len(units) == 0 {
			return false // such as a reference to the order before
		}
		rows = append(rows, linkedRow{owners[i], keys[i], units})
	}
	ownerWords := s.memberWith(rows, func(r linkedRow) string { return r.owner })
	named := s.keysByUnit(s.links[at], s.memberWith(rows, func(r linkedRow) string { return r.key }))
	if isUnique := s.variety(at.sink, own) == len(owners); isUnique && haveRivals(rows, ownerWords, named) {
		return false
	}
	return !haveChoice(rows, ownerWords, named)
}

// haveRivals reports whether several units compete for a row, as for the last order of a customer. named has the keys in each unit.
func haveRivals(rows []linkedRow, ownerWords inputWords, named map[int][]string) bool {
	for _, row := range rows {
		for _, unit := range ownerWords.havingText(row.owner) {
			if named[unit] != nil && !slices.Contains(named[unit], row.key) {
				return true
			}
		}
	}
	return false
}

// haveChoice reports whether a unit names a target to which none of its rows points, as an order does that allows two depots.
func haveChoice(rows []linkedRow, ownerWords inputWords, named map[int][]string) bool {
	used := map[int][]string{} // by unit
	for _, row := range rows {
		for _, unit := range row.units {
			if ownerWords.hasText(unit, row.owner) && slices.Contains(named[unit], row.key) {
				used[unit] = text.AppendNew(used[unit], row.key)
			}
		}
	}
	for unit, keys := range used {
		if len(keys) < len(named[unit]) {
			return true
		}
	}
	return false
}

// keysByUnit returns the keys that each unit has, of all rows that a link may point to.
func (s *linkSearch) keysByUnit(link *link, words inputWords) map[int][]string {
	named := map[int][]string{}
	for _, key := range distinctOf(s.texts(s.a, link.Sink, link.key...)) {
		for _, unit := range words.havingText(key) {
			named[unit] = append(named[unit], key)
		}
	}
	return named
}

// memberWith returns the words of the JSON member from which a value of each row comes, or else all words.
// That tells the order 2 from a quantity of 2, and the payer from the payee.
func (s *linkSearch) memberWith(rows []linkedRow, value func(linkedRow) string) inputWords {
	for _, name := range slices.Sorted(maps.Keys(s.members())) {
		words := s.members()[name]
		hasValue := func(row linkedRow) bool {
			return slices.ContainsFunc(row.units, func(unit int) bool { return words.hasText(unit, value(row)) })
		}
		if lists.Every(rows, hasValue) {
			return words
		}
	}
	return s.words()
}

// wordsByMember returns the words between the name of each JSON member and the next name. A unit may have other text before its JSON, as a request has.
func wordsByMember(units []Input) map[string]inputWords {
	all := map[string]inputWords{}
	for i := range units {
		rest := units[i].Value
		for _, at := range slices.Backward(memberName().FindAllIndex(rest, -1)) {
			name := string(rest[at[0]:at[1]])
			if all[name] == nil {
				all[name] = inputWords{}
			}
			all[name].add(i, rest[at[1]:])
			rest = rest[:at[0]]
		}
	}
	return all
}

// mayBeCursor reports whether a table may have a few fixed rows that each unit points elsewhere, such as the last order of each partition.
func (s *linkSearch) mayBeCursor(at tableColumn) bool {
	early, rows := s.early[at.sink], s.a[at.sink]
	if len(rows) >= len(s.a[s.links[at].Sink]) {
		return false
	}
	return len(rows) == 1 || len(rows) <= len(early) || keyOf(s.tables[at.sink], early, rows, s.b[at.sink]) != nil
}
