package compare

import (
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the foreign keys to follow: those whose target has a key that is in the record or request of the row.
// Any other stays as it is, because a reference to a batch or to a worker may rightly differ after a fault.

type linkSearch struct {
	Links
	tables  map[string][]Column
	a, b    Run
	tried   map[tableColumn]bool
	members func() map[string]inputWords // see wordsByMember
}

// FindLinks learns from the outputs before the input, and after two runs without faults. units are the input records or the requests.
func FindLinks(units []Input, tables map[string][]Column, early, a, b Run) Links {
	s := &linkSearch{Links: Links{early: early}, tables: tables, a: a, b: b}
	s.words = sync.OnceValue(func() inputWords { return wordsOf(units) })
	s.members = sync.OnceValue(func() map[string]inputWords { return wordsByMember(units) })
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
	at := tableColumn{sink, c.Name}
	if !c.IsReference() || s.tried[at] { // that also ends a cycle
		return
	}
	s.tried[at] = true
	written := s.writtenRows(sink)
	if s.comesFromInput(sink, c, written) {
		return // the records have the id itself
	}
	target, rowOf := s.uniqueTarget(c.References)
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

// uniqueTarget returns the column in which the value of a reference picks one row, and the index of each such row.
// A part of a foreign key picks none, but may lead on: the order in (order, position) points to the lines, and from there to the orders.
func (s *linkSearch) uniqueTarget(target Target) (Target, map[string]int) {
	for range len(s.tables) { // that ends a cycle
		rows, rowOf := s.a[target.Sink], map[string]int{}
		for i := range rows {
			rowOf[target.idOf(&rows[i])] = i
		}
		if len(rowOf) == len(rows) {
			return target, rowOf
		}
		target = ColumnNamed(s.tables[target.Sink], target.Column).References
	}
	return Target{}, nil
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
