package phrase

import "slices"

// A Clause is a part of an explanation, with the facts by which a report may leave it out.
type Clause struct {
	Text     string
	IsMoment bool   // it only says what the fault of the cell was
	Ignores  string // the pattern that it offers for --ignore, or ""
}

// OfferIgnore returns a clause such as: if that may differ, use --ignore ledger.
func OfferIgnore(condition, name string) Clause {
	return Clause{Text: condition + ", use " + IgnoreFlag(name), Ignores: IgnorePattern(name)}
}

// Clauses are an explanation. None of them is empty.
type Clauses []Clause

// Say returns an explanation with one plain clause for each text that is not empty.
func Say(texts ...string) (all Clauses) {
	for _, s := range texts {
		all = all.With(Clause{Text: s})
	}
	return all
}

// With returns a copy with more clauses at its end.
func (c Clauses) With(more ...Clause) Clauses {
	return slices.DeleteFunc(slices.Concat(c, more), func(one Clause) bool { return one.Text == "" })
}

// BeginWithMoment reports whether the first clause only says what the fault was.
func (c Clauses) BeginWithMoment() bool { return len(c) > 0 && c[0].IsMoment }

func (c Clauses) String() string {
	texts := make([]string, len(c))
	for i := range c {
		texts[i] = c[i].Text
	}
	return JoinClauses(texts...)
}
