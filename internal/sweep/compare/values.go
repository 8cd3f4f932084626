package compare

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// values expects the amounts in a table to be as without faults.
type values struct {
	index    *Index
	identity []Column // that tell the rows apart; with none, all rows are one group
	amounts  []Column
	early    groups // before the input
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
	if _, exponent, _ := strings.Cut(strings.ToLower(s), "e"); len(exponent) > maxExponent || decimal.FindString(s) != s {
		return nil, false
	}
	return new(big.Rat).SetString(s)
}

// expectValues finds the amounts of a table: the numeric columns on which two runs without faults agree.
func expectValues(x *Index, columns []Column, early, a, b []Record) *values {
	v := &values{index: x, identity: identityOf(x, columns, a, b)}
	v.early, v.want = groupRows(early, v.identity), groupRows(a, v.identity)
	other := groupRows(b, v.identity)
	for _, c := range columns {
		if !c.Numeric || slices.Contains(v.identity, c) || isConstantCounter(c, a) || isTime(c, a) {
			continue
		}
		if !slices.ContainsFunc(v.want.ids, func(id string) bool { return differ(v.want.sum(id, c), other.sum(id, c), c) }) {
			v.amounts = append(v.amounts, c)
		}
	}
	return v
}

// identityOf returns the key of a table if both runs have the same keys, and otherwise the columns whose values are words of the input.
func identityOf(x *Index, columns []Column, a, b []Record) []Column {
	key := slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return !c.Key })
	if len(key) > 0 && sameCells(a, b, key) {
		return key
	}
	return slices.DeleteFunc(slices.Clone(columns), func(c Column) bool {
		hasWord := slices.ContainsFunc(a, func(row Record) bool { return x.HasWord(string(cell(&row, c.Name))) })
		return c.Numeric || !hasWord || !sameCells(a, b, []Column{c})
	})
}

// minConstantRows is the number of rows from which equal integers are no amounts.
const minConstantRows = 3

// isConstantCounter reports whether a column has one integer in all rows, as a counter of deliveries has without faults.
func isConstantCounter(c Column, rows []Record) bool {
	differs := func(row Record) bool { return string(cell(&row, c.Name)) != string(cell(&rows[0], c.Name)) }
	return c.Integer && len(rows) >= minConstantRows && !slices.ContainsFunc(rows, differs)
}

// The Unix times, in seconds, of the years 2017 to 2096.
const (
	earliestTime = 1.5e9
	latestTime   = 4e9
)

// isTime reports whether all values of a column are Unix times in seconds or milliseconds. Two runs at once may agree on those.
func isTime(c Column, rows []Record) bool {
	return !slices.ContainsFunc(rows, func(row Record) bool {
		n := numbers(cell(&row, c.Name))
		return len(n) > 0 && !(earliestTime <= n[0] && n[0] <= latestTime) && !(earliestTime*1000 <= n[0] && n[0] <= latestTime*1000)
	})
}

// roundingError is the relative difference up to which two sums of fractions are equal, because the order of additions changes a float.
const roundingError = 1e-12

func differ(a, b *big.Rat, c Column) bool {
	if c.Integer || a.Sign() == 0 {
		return a.Cmp(b) != 0
	}
	ratio, _ := new(big.Rat).Quo(b, a).Float64()
	return ratio < 1-roundingError || ratio > 1+roundingError
}

func (v *values) names() (names []string) {
	for _, c := range v.amounts {
		names = append(names, c.Name)
	}
	return names
}

// compare names the first wrong amount of each group. It skips a group with more or fewer rows, which the words or the count report.
func (v *values) compare(rows []Record, d differences) {
	run := groupRows(rows, v.identity)
	for _, id := range v.want.ids {
		if len(run.rows[id]) != len(v.want.rows[id]) {
			continue
		}
		for _, c := range v.amounts {
			if want, got := v.want.sum(id, c), run.sum(id, c); differ(want, got, c) {
				d.name(WrongValue, v.subject(id, c, want, got))
				break
			}
		}
	}
}

func (v *values) subject(id string, c Column, want, got *big.Rat) Subject {
	of := " of " + readable([]byte(id))
	if len(v.identity) == 0 && len(v.want.rows[id]) > 1 {
		of = ", summed up,"
	} else if len(v.identity) == 0 {
		of = ""
	}
	s := Subject{Name: id, Input: NoInput, Column: c.Name, Detail: fmt.Sprintf("%s is %s, and %s without faults", of, format(got), format(want))}
	excess, change := new(big.Rat).Sub(got, want), new(big.Rat).Sub(want, v.early.sum(id, c))
	if s.Input = v.inputWith(id, new(big.Rat).Abs(excess)); s.Input != NoInput && change.Sign() != 0 {
		if s.Means = Lost; excess.Sign() == change.Sign() {
			s.Means = Duplicated
		}
	}
	return s
}

// maxDecimals is the number of digits after the point that a finding shows.
const maxDecimals = 9

func format(n *big.Rat) string {
	return strings.TrimSuffix(strings.TrimRight(n.FloatString(maxDecimals), "0"), ".")
}

// maxSearched is the number of input records in which an amount is looked for. Faults hit the first ones.
const maxSearched = 1000

// inputWith returns the only input record that has a number and the words of an identity, or NoInput.
func (v *values) inputWith(id string, amount *big.Rat) (input int) {
	input = NoInput
	for i := range min(len(v.index.input), maxSearched) {
		has := func(word string) (found bool) {
			eachField(&v.index.input[i].Record, func(_ int, field []byte) { found = found || hasWord(field, word) })
			return found
		}
		hasAmount := false
		eachWord(v.index.input[i].Value, func(word []byte) {
			n, ok := parseNumber(string(word))
			hasAmount = hasAmount || ok && n.Cmp(amount) == 0
		})
		if !hasAmount || len(v.identity) > 0 && !slices.ContainsFunc(strings.Split(id, ", "), has) {
			continue
		}
		if input != NoInput {
			return NoInput
		}
		input = i
	}
	return input
}
