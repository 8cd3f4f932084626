package compare

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/readback"
)

// values expects the values in a table to be as without faults.
type values struct {
	index    *Index
	records  inputWords
	numbers  func() []map[string]float64 // of each of the first input records, by field
	identity []Column                    // that tell the rows apart; with none, all rows are one group
	amounts  []Column
	states   []Column // that are not numeric; see isState
	texts    []Column // that are not numeric, and neither identity nor state
	statuses statuses // among the texts
	versions []Column // among the amounts, see findVersions
	changed  []string // the groups that the input changes
	early    groups   // before the input
	want     groups
}

// groups has the rows of a table by their identity.
type groups struct {
	ids  []string // in the order of the rows
	rows map[string][]*Record
}

func groupRows(rows []Record, identity []Column) groups {
	g := groups{rows: make(map[string][]*Record, len(rows))}
	for i := range rows {
		id := joinCells(&rows[i], identity)
		if g.rows[id] == nil {
			g.ids = append(g.ids, id)
		}
		g.rows[id] = append(g.rows[id], &rows[i])
	}
	return g
}

// sum adds the values of a column in a group. NULL and NaN count as 0.
func (g groups) sum(id string, c Column) *big.Rat {
	sum := new(big.Rat)
	for _, row := range g.rows[id] {
		if n, ok := parseNumber(string(cell(row, c.Name))); ok {
			sum.Add(sum, n)
		}
	}
	return sum
}

// maxExponent is the length of the longest exponent of a number, with its sign. That of a double has three digits.
const maxExponent = 4

func parseNumber(s string) (*big.Rat, bool) {
	if _, exponent, _ := strings.Cut(strings.ToLower(s), "e"); len(exponent) > maxExponent || decimal().FindString(s) != s {
		return nil, false
	}
	return new(big.Rat).SetString(s)
}

// text returns the value of a column in a group of one row.
func (g groups) text(id string, c Column) (value []byte, ok bool) {
	if rows := g.rows[id]; len(rows) == 1 {
		return cell(rows[0], c.Name), true
	}
	return nil, false
}

// sameRows reports whether two groups have the same cells, in the same order of rows. That saves adding up what nothing has changed.
func sameRows(a, b []*Record) bool {
	return slices.EqualFunc(a, b, func(a, b *Record) bool {
		return slices.EqualFunc(a.Headers, b.Headers, func(a, b readback.Header) bool { return bytes.Equal(a.Value, b.Value) })
	})
}

// expectValues finds the columns of a table on which two runs without faults agree, and that are amounts or states.
func (r *Rules) expectValues(columns []Column, early, a, b []Record) *values {
	x, clock := r.Input, r.Clock
	v := &values{index: x, records: x.searched(), identity: identityOf(x, columns, early, a, b)}
	v.numbers = sync.OnceValue(func() (all []map[string]float64) {
		for i := range min(len(x.input), maxSearched) {
			all = append(all, amountsOf(FieldsOf(TopicSink, &x.input[i].Record, clock)))
		}
		return all
	})
	v.early, v.want = groupRows(early, v.identity), groupRows(a, v.identity)
	other := groupRows(b, v.identity)
	v.changed = lists.Filter(v.want.ids, func(id string) bool { return !sameRows(v.early.rows[id], v.want.rows[id]) })
	for _, c := range columns {
		switch {
		case c.Generated || slices.Contains(v.identity, c):
		case !c.Numeric:
			if v.isState(c, other) {
				v.states = append(v.states, c)
			} else {
				v.texts = append(v.texts, c)
			}
		case isConstantCounter(c, early, a, v.isOfRareRecords()): // such as a count of deliveries, which a fault may raise
		case clock.areTimes(v.changesOf(c)): // Unix timestamps
		case v.sumsDiffer(c, other): // such as a running total, which depends on the order of the records
		default:
			v.amounts = append(v.amounts, c)
		}
	}
	v.statuses = r.expectStatuses(v, other)
	v.versions = r.findVersions(v)
	return v
}

// sumsDiffer reports whether the other run without faults has another sum of a column in any group.
func (v *values) sumsDiffer(c Column, other groups) bool {
	return slices.ContainsFunc(v.want.ids, func(id string) bool {
		return !sameRows(v.want.rows[id], other.rows[id]) && differ(v.want.sum(id, c), other.sum(id, c), c)
	})
}

// isState reports whether the input decides a column's text, as that of a status. other has the rows of the second run without faults,
// which must agree. Each new text must be a word of the input, or be an update without digits, such as paid.
func (v *values) isState(c Column, other groups) (changes bool) {
	for _, id := range v.changed {
		want, isOne := v.want.text(id, c)
		second, _ := other.text(id, c)
		before, isOld := v.early.text(id, c)
		if !isOne || !bytes.Equal(want, second) {
			return false
		} else if bytes.Equal(want, before) {
			continue
		}
		isWord := c.isLink() || len(v.records[strings.ToLower(string(want))]) > 0
		isPlainUpdate := isOld && !hasDigit(want)
		if !isWord && !isPlainUpdate {
			return false
		}
		changes = true
	}
	return changes
}

// isMerged reports whether the identity of a changed row is in several input records, as an account is in each of its payments.
func (v *values) isMerged() bool {
	return len(v.identity) > 0 && slices.ContainsFunc(v.changed, func(id string) bool { return len(v.records.having(strings.Split(id, ", "))) > 1 })
}

// keyOf returns the key columns of a table if they identify the same rows in every run, or nil.
// early has the rows before the input, and a and b those after the two runs without faults.
func keyOf(columns []Column, early, a, b []Record) []Column {
	key := lists.Filter(columns, func(c Column) bool { return c.Key })
	if len(key) == 0 || !sameCells(a, b, key) {
		return nil
	}
	ids := map[string]bool{}
	for i := range a {
		ids[joinCells(&a[i], key)] = true
	}
	if len(ids) < len(a) {
		return nil // a unique column may be NULL in many rows
	}
	isGenerated := slices.ContainsFunc(key, func(c Column) bool { return c.Generated })
	if isGenerated && !sameCells(early, a, key) {
		return nil // the input adds rows, and an INSERT that fails uses up an id
	}
	return key
}

// identityOf returns the key of a table, or else the columns whose values are words of the input.
func identityOf(x *Index, columns []Column, early, a, b []Record) []Column {
	if key := keyOf(columns, early, a, b); key != nil {
		return key
	}
	return lists.Filter(columns, func(c Column) bool {
		if c.isLink() {
			return c.mayNameRow()
		}
		hasWord := func(row Record) bool { return x.HasWord(string(cell(&row, c.Name))) }
		return !c.Numeric && slices.ContainsFunc(a, hasWord) && sameCells(a, b, []Column{c})
	})
}

// isOfRareRecords reports whether a table has few rows only because few input records add one.
func (v *values) isOfRareRecords() bool {
	if len(v.early.ids) > 0 || len(v.want.ids) == 0 {
		return false // the rows do not all come from the input, or there are none
	}
	if len(v.identity) == 0 || v.isMerged() {
		return false // many records may write one row, such as that of an account
	}
	recordsWithoutRow := v.index.Len() - len(v.want.ids)
	return recordsWithoutRow >= minConstantRows
}

// minConstantRows is the number of rows from which equal integers are no amounts, unless the rows are those of a rare handler.
const minConstantRows = 3

// isConstantCounter reports whether a column has one integer in all rows, which the input has raised by at most 1. A counter of deliveries
// has that without faults. A greater change is an amount, also if it is the same in all rows.
func isConstantCounter(c Column, early, rows []Record, isRare bool) bool {
	if !c.Integer {
		return false
	}
	if len(rows) < minConstantRows && !isRare {
		return false // so few amounts may be equal by chance
	}
	differs := func(row Record) bool { return string(cell(&row, c.Name)) != string(cell(&rows[0], c.Name)) }
	if slices.ContainsFunc(rows, differs) {
		return false
	}
	value := func(row *Record) int64 {
		n, _ := strconv.ParseInt(string(cell(row, c.Name)), 10, 64) // 0 for NULL
		return n
	}
	change := value(&rows[0])
	if len(early) > 0 {
		change -= value(&early[0])
	}
	return change == 0 || change == 1
}

// changesOf returns the numbers that a column has in the rows that the input changes, before and after it.
func (v *values) changesOf(c Column) (all []float64) {
	for _, id := range v.changed {
		for _, row := range slices.Concat(v.early.rows[id], v.want.rows[id]) {
			all = append(all, numbers(cell(row, c.Name))...)
		}
	}
	return all
}

// roundingError is the relative difference up to which two sums of fractions are equal, because the order of additions changes a float.
const roundingError = 1e-12

// differ reports whether two sums of a column differ: integers at all, and fractions by more than roundingError.
func differ(a, b *big.Rat, c Column) bool {
	if c.Integer || a.Sign() == 0 {
		return a.Cmp(b) != 0
	}
	ratio, _ := new(big.Rat).Quo(b, a).Float64()
	return ratio < 1-roundingError || ratio > 1+roundingError
}

func (v *values) names() (names []string) {
	for _, c := range slices.Concat(v.amounts, v.states) {
		names = append(names, c.Name)
	}
	return names
}

// compare names the first wrong value of each group. It skips a group with more or fewer rows, which the words or the count report.
func (v *values) compare(rows []Record, d differences) {
	run := groupRows(rows, v.identity)
	for _, id := range v.want.ids {
		if len(run.rows[id]) != len(v.want.rows[id]) || sameRows(run.rows[id], v.want.rows[id]) {
			continue
		}
		if s, isWrong := v.wrongValue(id, run); isWrong {
			d.name(WrongValue, s)
		}
	}
}

func (v *values) wrongValue(id string, run groups) (Subject, bool) {
	var version Subject // a wrong status says more
	for _, c := range v.amounts {
		want, got := v.want.sum(id, c), run.sum(id, c)
		if !differ(want, got, c) {
			continue
		}
		if !slices.Contains(v.versions, c) {
			return v.wrongAmount(id, c, want, got), true
		}
		version = v.wrongAmount(id, c, want, got)
		version.IsVersion = true
	}
	for _, c := range v.states {
		want, _ := v.want.text(id, c)
		if got, _ := run.text(id, c); !bytes.Equal(want, got) {
			return v.wrongState(id, c, want, got), true
		}
	}
	for _, c := range v.statuses.columns {
		want, _ := v.want.text(id, c)
		if got, _ := run.text(id, c); v.statuses.isWrong(id, want, got) {
			s := v.wrongState(id, c, want, got)
			s.IsStatus = true
			return s, true
		}
	}
	return version, version.IsVersion
}

// subject describes a wrong value. Its Detail follows the name of the column, as in: of "cem" is 900, and 1250 without faults.
func (v *values) subject(id string, c Column, want, got string) Subject {
	of := " of " + readable([]byte(id))
	if len(v.identity) == 0 && len(v.want.rows[id]) > 1 {
		of = ", summed up,"
	} else if len(v.identity) == 0 {
		of = ""
	}
	both := fmt.Sprintf(" is %s, and %s without faults", got, want)
	s := Subject{Name: id, Input: NoInput, Field: c.Name, Got: got, Want: want, Row: of, Values: both, Detail: of + both}
	if c.IsReference() {
		s.Role = Pointer
	}
	return s
}

// namesOf returns the parts of a row's identity that are words of the input. There may be none, as for the shop's own account.
func (v *values) namesOf(id string) []string {
	return slices.DeleteFunc(strings.Split(id, ", "), func(word string) bool { return len(v.records.having([]string{word})) == 0 })
}

// rowWord returns a word outside the identity by which the input names a row, or "".
// For example, a row of stock has the id 1 and the item bolt, and orders have only the item.
func (v *values) rowWord(id string) string {
	for _, c := range v.texts {
		word, _ := v.want.text(id, c)
		if len(v.records[strings.ToLower(string(word))]) == 0 {
			continue
		}
		sharesWord := func(other string) bool {
			text, _ := v.want.text(other, c)
			return other != id && bytes.Equal(text, word)
		}
		if !slices.ContainsFunc(v.changed, sharesWord) {
			return string(word)
		}
	}
	return ""
}

// inputWith returns the only input record that has the words of an identity and more words, or NoInput.
func (v *values) inputWith(id string, more ...string) int {
	inputs := v.records.having(append(v.namesOf(id), more...))
	if len(inputs) != 1 {
		return NoInput
	}
	return inputs[0]
}

func (v *values) wrongAmount(id string, c Column, want, got *big.Rat) Subject {
	s := v.subject(id, c, format(want), format(got))
	if !c.IsReference() {
		s.Excess = got.Cmp(want)
	}
	return s
}

// maxExplained is the number of wrong values in a table that are explained by the input.
const maxExplained = 100

// explain sets what the wrong values of a finding mean. dead has the records that the run has outside the usual flow.
func (v *values) explain(f *Finding, dead *SideOutputs) {
	holders := map[int]Holder{}
	holderOf := func(input int) Holder {
		if _, ok := holders[input]; !ok {
			holders[input] = dead.Holder(input)
		}
		return holders[input]
	}
	for i := range f.Subjects[:min(len(f.Subjects), maxExplained)] {
		s := &f.Subjects[i]
		if s.Excess == 0 { // a state, and no amount
			s.Holder = weakestHolder(v.records.having(v.namesOf(s.Name)), holderOf)
			continue
		}
		got, _ := parseNumber(s.Got)
		want, _ := parseNumber(s.Want)
		excess := got.Sub(got, want)
		change := new(big.Rat).Sub(want, v.early.sum(s.Name, Column{Name: s.Field})) // by the whole input, without faults
		s.Overshoots, s.RowWord = excess.Sign() == change.Sign(), v.rowWord(s.Name)
		// If the balance of cem is off by 437, look for the only record with both cem and 437.
		s.Input = v.inputWith(s.Name, format(new(big.Rat).Abs(excess)))
		switch {
		case s.Input == NoInput || change.Sign() == 0:
		case s.Overshoots:
			s.Means = Duplicated
		default:
			s.Means = Lost
		}
		v.explainAmount(s, excess, change, holderOf)
	}
}

// wrongState describes a wrong text. If the row still has its text from before the input, and only one record names the row, that record is lost.
func (v *values) wrongState(id string, c Column, want, got []byte) Subject {
	show := func(value []byte) string {
		if value == nil {
			return "NULL"
		}
		return readable(value)
	}
	s := v.subject(id, c, show(want), show(got))
	s.Got, s.Want = string(got), string(want)
	if before, isOld := v.early.text(id, c); isOld && bytes.Equal(before, got) {
		s.Input = v.inputWith(id)
		if s.Input != NoInput {
			s.Means = Lost
		}
	} else if c.isLink() {
		s.Input = v.inputWith(id)
		s.IsOwn = s.Input != NoInput
	}
	return s
}

// maxDecimals is the number of digits after the point that a finding shows.
const maxDecimals = 9

func format(n *big.Rat) string {
	return strings.TrimSuffix(strings.TrimRight(n.FloatString(maxDecimals), "0"), ".")
}

// maxSearched is the number of input records in which the values of a table are looked for. Faults hit the first ones.
const maxSearched = 1000
