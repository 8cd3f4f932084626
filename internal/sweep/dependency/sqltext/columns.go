package sqltext

// This file finds the columns that a statement sets and tests.

// assignments reads the body of SET.
func (r *reader) assignments(all nodes, targets []*reference) {
	for _, item := range all.split(",") {
		if first := item.get(0); first.is("(") { // SET (a, b) = (1, 2)
			for _, column := range first.inner.split(",") {
				r.assign(column.get(0), targets)
			}
		} else {
			r.assign(first, targets)
			if first.isName() && !usesStored(item[1:], first.name(), targets) {
				r.replaces = append(r.replaces, first.name())
			}
		}
	}
	r.subqueries(all)
}

// usesStored reports whether an expression has the value that a column has so far. excluded.n and VALUES(n) are the value to insert.
func usesStored(all nodes, column string, targets []*reference) bool {
	for i, n := range all {
		if n.isName() && n.name() == column && (len(n.parts) == 1 || named(targets, n.parts[len(n.parts)-2]) != nil) {
			return true
		}
		if !all.get(i-1).is("values") && usesStored(n.inner, column, targets) {
			return true
		}
	}
	return false
}

// assign adds a column to its table. Only the server knows which table of a join has a column without a qualifier, so each gets it.
func (r *reader) assign(column node, targets []*reference) {
	if !column.isName() {
		r.isOpaque = true
		return
	}
	if n := len(column.parts); n > 1 {
		if owners := named(targets, column.parts[n-2]); owners != nil {
			targets = owners
		}
	}
	for _, t := range targets {
		t.sets = append(t.sets, column.name())
	}
}

// condition reads the body of WHERE, HAVING or ON.
func (r *reader) condition(all nodes) {
	r.comparisons(all, false)
	r.subqueries(all)
}

// comparisons collects the columns of a condition. inRange says that it is a part of an inequality, as in coalesce(a, b) < now().
func (r *reader) comparisons(all nodes, inRange bool) {
	for _, term := range all.split("and", "or") {
		isRange := inRange || term.index("<", "<=", ">", ">=", "between") < len(term)
		for i, n := range term {
			if !isQuery(n.inner) {
				r.comparisons(n.inner, isRange)
			}
			if !isColumn(term, i) {
				continue
			}
			r.tests = append(r.tests, n.name())
			if isRange {
				r.ranges = append(r.ranges, n.name())
			}
		}
	}
}

var (
	// beforeOperand are the keywords that a column may follow.
	beforeOperand = []string{"on", "not", "between", "like", "ilike", "from", "case", "when", "then", "else", "interval", "binary", "xor"}
	// valueWords are operands, but no columns.
	valueWords = []string{"null", "true", "false", "current_timestamp", "current_date", "localtimestamp"}
)

// isColumn reports whether the node at an index of an expression is a column.
func isColumn(all nodes, i int) bool {
	n, previous, next := all[i], all.get(i-1), all.get(i+1)
	if n.kind != Word || n.is(beforeOperand...) || n.is(valueWords...) {
		return false
	}
	if next.is("(") || next.kind == Constant {
		return false // a function, or a type as in DATE '2030-01-02'
	}
	if previous.kind != Symbol {
		return i == 0 || previous.is(beforeOperand...)
	}
	endsOperand := previous.is("(", "?") || previous.word[0] == '$' // as in INTERVAL ? DAY
	return !endsOperand && !previous.is(":")                        // a type follows ::
}
