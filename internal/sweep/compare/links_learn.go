package compare

import (
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the foreign keys to follow: those whose target has a key that is in the record or request of the row.
// Any other stays as it is, because a reference to a batch or to a worker may rightly differ after a fault.

type linkSearch struct {
	Links
	tables map[string][]Column
	a, b   Run
	tried  map[tableColumn]bool
}

// FindLinks learns from the outputs before the input, and after two runs without faults. units are the input records or the requests.
func FindLinks(units []Input, tables map[string][]Column, early, a, b Run) Links {
	s := &linkSearch{Links: Links{early: early}, tables: tables, a: a, b: b}
	s.words = sync.OnceValue(func() inputWords { return wordsOf(units) })
	rejected := map[tableColumn]bool{}
	for { // a rejected link may be a part of the key of another, so the search begins again
		s.links, s.tried = map[tableColumn]*link{}, maps.Clone(rejected)
		for _, sink := range slices.Sorted(maps.Keys(tables)) {
			for _, c := range tables[sink] {
				s.try(sink, c)
			}
		}
		before := len(rejected)
		for at, link := range s.links {
			if !s.isDecidedByUnit(at) {
				rejected[at] = true
			}
			link.namesRow = s.mostTelling(at.sink, "") == at.name
		}
		if len(rejected) == before {
			return s.Links
		}
	}
}

// try adds the link of a column, if it is a reference and the input has a key of its targets.
func (s *linkSearch) try(sink string, c Column) {
	at, target := tableColumn{sink, c.Name}, c.References
	if !c.IsReference() || s.tried[at] { // that also ends a cycle
		return
	}
	s.tried[at] = true
	written := s.writtenRows(sink)
	if s.comesFromInput(sink, c, written) {
		return // the records have the id itself
	}
	rowOf := map[string]int{}
	for i := range s.a[target.Sink] {
		rowOf[target.idOf(&s.a[target.Sink][i])] = i
	}
	if len(rowOf) < len(s.a[target.Sink]) {
		return // it is only a part of a foreign key, such as the tenant
	}
	var used []int
	for _, i := range written {
		if row, ok := rowOf[string(cell(&s.a[sink][i], c.Name))]; ok {
			used = append(used, row)
		}
	}
	if key := s.findKey(target.Sink, used); key != nil {
		s.links[at] = &link{Target: target, key: key, varies: !s.agree(sink, c.Name)}
	}
}

// writtenRows returns the indexes of the rows that the input adds or changes in the first run.
func (s *linkSearch) writtenRows(sink string) (rows []int) {
	isOld := map[string]bool{}
	for i := range s.early[sink] {
		isOld[joinCells(&s.early[sink][i], s.tables[sink])] = true
	}
	for i := range s.a[sink] {
		if len(isOld) == 0 || !isOld[joinCells(&s.a[sink][i], s.tables[sink])] {
			rows = append(rows, i)
		}
	}
	return rows
}

// agree reports whether both runs have the same rows, as far as some columns go.
func (s *linkSearch) agree(sink string, columns ...string) bool {
	a, b := s.texts(s.a, sink, columns...), s.texts(s.b, sink, columns...)
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

// variety returns the number of rows that some columns tell apart.
func (s *linkSearch) variety(sink string, columns ...string) int {
	return len(distinctOf(s.texts(s.a, sink, columns...)))
}

// comesFromInput reports whether the runs agree on a column, and the input has each value that some rows have there.
func (s *linkSearch) comesFromInput(sink string, c Column, rows []int) bool {
	if len(rows) == 0 || !s.agree(sink, c.Name) {
		return false
	}
	texts := s.texts(s.a, sink, c.Name)
	var values []string
	for _, i := range rows {
		if texts[i] != "" {
			values = append(values, texts[i])
		}
	}
	return values != nil && lists.Every(distinctOf(values), func(value string) bool { return len(s.words().havingText(value)) > 0 })
}

// tellingColumns returns the columns in which some rows have values of the input, those that tell most rows apart first.
func (s *linkSearch) tellingColumns(sink string, rows []int) (names []string) {
	ranks := map[string][]int{}
	for _, c := range s.tables[sink] {
		if naming.IsBookkeeping(c.Name) || !s.comesFromInput(sink, c, rows) {
			continue
		}
		variety, isLink := s.variety(sink, c.Name), s.links[tableColumn{sink, c.Name}] != nil
		isUnique := variety == len(s.a[sink])
		isNumber := c.Numeric && !isLink
		if isNumber && (!isUnique || variety == 1) {
			continue // the input may have the size of a batch by chance
		}
		if variety == 1 && !isUnique {
			continue // a constant
		}
		names, ranks[c.Name] = append(names, c.Name), []int{variety, trustIn(c, isLink)}
	}
	slices.SortStableFunc(names, func(x, y string) int { return slices.Compare(ranks[y], ranks[x]) })
	return names
}

// trustIn ranks columns that tell equally many rows apart.
func trustIn(c Column, isLink bool) int {
	const number, reference, plainText, key = 0, 1, 2, 3
	switch {
	case c.Key:
		return key
	case isLink:
		return reference
	case c.Numeric:
		return number
	}
	return plainText
}

// findKey returns the columns that stand for some rows of a table, or nil.
func (s *linkSearch) findKey(sink string, rows []int) []string {
	if key := s.shortestKey(sink, rows); key != nil && s.variety(sink, key...) == len(s.a[sink]) {
		return key
	}
	for _, c := range s.tables[sink] { // a line is known by its order and its product
		s.try(sink, c)
	}
	return s.shortestKey(sink, rows)
}

// shortestKey takes no more columns than it needs, so that another status of an order does not change its lines.
func (s *linkSearch) shortestKey(sink string, rows []int) (key []string) {
	most := 0
	for _, name := range s.tellingColumns(sink, rows) {
		if text.IsSecretField(name, "") {
			continue // a finding would show the value under the name of the reference
		}
		longer := append(slices.Clip(key), name)
		if n := s.variety(sink, longer...); n > most {
			key, most = longer, n
		}
	}
	return key
}

// mostTelling returns the column, apart from one, that shows best which unit has written a row, or "".
func (s *linkSearch) mostTelling(sink, except string) string {
	for _, name := range s.tellingColumns(sink, s.writtenRows(sink)) {
		if name != except {
			return name
		}
	}
	return ""
}

// isDecidedByUnit reports whether the unit that writes a row has the key of the row's target.
func (s *linkSearch) isDecidedByUnit(at tableColumn) bool {
	own := s.mostTelling(at.sink, at.name)
	if own == "" { // only the link shows the unit
		return s.agree(at.sink, at.name) && !s.mayBeCursor(at)
	}
	if !s.agree(at.sink, own, at.name) {
		return false
	}
	owners, keys := s.texts(s.a, at.sink, own), s.texts(s.a, at.sink, at.name)
	isUnique, namesTarget := s.variety(at.sink, own) == len(owners), s.unitsWithKey(s.links[at])
	for _, i := range s.writtenRows(at.sink) {
		if keys[i] == "" {
			continue
		}
		withBoth := s.words().havingText(owners[i] + " " + keys[i])
		if len(withBoth) == 0 {
			return false // such as a reference to the order before
		}
		if isUnique && len(lists.Filter(s.words().havingText(owners[i]), namesTarget)) > len(withBoth) {
			return false // several units compete for the row, as for the last order of a customer
		}
	}
	return true
}

// unitsWithKey returns a function that reports whether a unit has the key of any row that a link may point to.
func (s *linkSearch) unitsWithKey(link *link) func(unit int) bool {
	units := map[int]bool{}
	for _, key := range distinctOf(s.texts(s.a, link.Sink, link.key...)) {
		for _, unit := range s.words().havingText(key) {
			units[unit] = true
		}
	}
	return func(unit int) bool { return units[unit] }
}

// mayBeCursor reports whether a table may have a few fixed rows that each unit points elsewhere, such as the last order of each partition.
func (s *linkSearch) mayBeCursor(at tableColumn) bool {
	early, rows := s.early[at.sink], s.a[at.sink]
	if len(rows) >= len(s.a[s.links[at].Sink]) {
		return false
	}
	return len(rows) == 1 || len(rows) <= len(early) || keyOf(s.tables[at.sink], early, rows, s.b[at.sink]) != nil
}
