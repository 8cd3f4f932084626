package sqltext

import "slices"

// This file finds the tables of SELECT, INSERT, UPDATE, DELETE and MERGE, and what the statement does with each.

// A reference is one occurrence of a table in a statement.
type reference struct {
	node
	alias            string
	inserts, deletes bool
	sets             []string
}

func (t *reference) isOnlyRead() bool { return !t.inserts && !t.deletes && t.sets == nil }

// A reader collects the tables and columns of one statement, with all its subqueries.
type reader struct {
	tables        []*reference
	ctes          map[string]bool
	tests, ranges []string
	replaces      []string
	callsFunction bool // in FROM
	lacksTarget   bool // the join of a DELETE lacks a table that it deletes from
	isOpaque      bool
}

var (
	rowVerbs = []string{"select", "insert", "replace", "update", "delete", "merge"}
	// modifiers may come between a verb and its table.
	modifiers = []string{"low_priority", "high_priority", "delayed", "quick", "ignore", "into"}
)

// maxTargets is the number of tables that an UPDATE or a DELETE may join. MySQL allows 61.
const maxTargets = 64

// read returns the reader of a statement, and its verb.
func read(s Lexemes) (r *reader, verb string) {
	tree, ok := treeOf(s[:min(len(s), maxTokens)])
	r = &reader{ctes: map[string]bool{}, isOpaque: !ok || len(s) >= maxTokens}
	return r, r.statement(tree)
}

// OnlyRead returns the indexes of the tokens that begin the name of a table which a statement of MySQL is known not to change.
func OnlyRead(s Lexemes) map[int]bool {
	r, verb := read(s)
	if r.isOpaque || r.lacksTarget {
		return nil
	}
	if verb == "update" && s.After("returning") > 0 {
		return nil // in MySQL that may be a column, with further assignments after it
	}
	indexes := map[int]bool{}
	for _, t := range r.tables {
		indexes[t.at] = t.isOnlyRead()
	}
	return indexes
}

// statement reads a statement or a subquery, and returns its verb.
func (r *reader) statement(all nodes) (verb string) {
	if all.get(0).is("with") {
		all = r.with(all[1:])
	}
	switch first := all.get(0); {
	case first.is("(", "values", "table"): // as in (SELECT ...) UNION SELECT ...
		r.clauses(clausesOf(append(nodes{{word: "select"}}, all...)))
		return "select"
	case first.is(rowVerbs...):
		r.clauses(clausesOf(all))
	}
	return all.get(0).word
}

// with reads the common table expressions, and returns the statement after them.
func (r *reader) with(all nodes) nodes {
	isRecursive := all.get(0).is("recursive")
	all = all.skip("recursive")
	for all.get(0).isName() {
		name := all[0].name()
		all = all[all.index("as"):].skip("as", "not", "materialized")
		if !all.get(0).is("(") {
			break
		}
		r.ctes[name] = isRecursive // otherwise the name is still that of a table in its own body
		r.statement(all[0].inner)
		r.ctes[name] = true
		if !all.get(1).is(",") {
			return all[1:]
		}
		all = all[2:]
	}
	r.isOpaque = true
	return nil
}

func (r *reader) clauses(all []clause) {
	targets, rest := r.targets(all)
	if all[0].keyword != "select" && (len(targets) == 0 || len(targets) > maxTargets) {
		r.isOpaque = true
		return
	}
	for _, c := range rest {
		switch c.keyword {
		case "from", "using", "table":
			r.list(c.body, false)
		case "set", "update": // the second is ON DUPLICATE KEY UPDATE
			r.assignments(c.body, targets)
		case "where", "having":
			r.condition(c.body)
		case "when":
			r.condition(c.body[c.body.index("and"):])
		case "then":
			targets[0].inserts = targets[0].inserts || c.body.get(0).is("insert")
			targets[0].deletes = targets[0].deletes || c.body.get(0).is("delete")
			r.subqueries(c.body)
		default:
			r.subqueries(c.body)
		}
	}
	if all[0].keyword == "update" && !slices.ContainsFunc(targets, func(t *reference) bool { return t.sets != nil }) {
		r.isOpaque = true
	}
}

// targets reads the tables that a statement may change, and returns the clauses after them.
func (r *reader) targets(all []clause) (targets []*reference, rest []clause) {
	head := all[0].body.skip(modifiers...)
	switch all[0].keyword {
	case "select":
		return nil, all
	case "update", "merge":
		return r.list(head, true), all[1:]
	case "delete":
		return r.deletion(head, all[1:])
	}
	if !head.get(0).isName() {
		return nil, nil
	}
	t := &reference{node: head[0], inserts: true}
	if head.get(1).is("as") && head.get(2).isName() {
		t.alias = head[2].name()
	}
	r.tables = append(r.tables, t)
	if with := head.index("with"); with < len(head) { // INSERT INTO t WITH c AS (...) SELECT
		r.subqueries(r.with(head[with+1:]))
	} else {
		r.subqueries(head)
	}
	return []*reference{t}, all[1:]
}

// deletion reads DELETE FROM t, DELETE a FROM t a JOIN u, and DELETE FROM a USING t a JOIN u. head has the nodes before FROM.
func (r *reader) deletion(head nodes, all []clause) (targets []*reference, rest []clause) {
	if len(all) == 0 || all[0].keyword != "from" {
		return nil, nil
	}
	hasUsing := len(all) > 1 && all[1].keyword == "using"
	var joined []*reference
	switch {
	case len(head) > 0:
		joined, rest = r.list(all[0].body, true), all[1:]
	case hasUsing:
		head, joined, rest = all[0].body, r.list(all[1].body, false), all[2:]
	default:
		head, rest = all[0].body, all[1:]
	}
	for _, item := range head.split(",") {
		name := item.skip("only").get(0)
		if !name.isName() || len(joined) > maxTargets {
			return nil, nil
		}
		found := named(joined, name.name())
		if found == nil { // PostgreSQL does not repeat the table in USING
			found, r.lacksTarget = r.list(item, true), true
		}
		targets = append(targets, found...)
	}
	for _, t := range targets {
		t.deletes = true
	}
	return targets, rest
}

// named returns the tables that a qualifier may stand for.
func named(all []*reference, qualifier string) (found []*reference) {
	for _, t := range all {
		if t.alias == qualifier || t.alias == "" && t.name() == qualifier {
			found = append(found, t)
		}
	}
	return found
}

// list reads tables with their joins. isTarget says that the first is no common table expression, whatever its name.
func (r *reader) list(all nodes, isTarget bool) (tables []*reference) {
	for i, item := range all.split(",", "join", "straight_join") {
		on := item.index("on")
		r.condition(item[on:])
		item = item[:on].skip("only", "lateral")
		switch first := item.get(0); {
		case first.is("(") && !isQuery(first.inner):
			tables = append(tables, r.list(first.inner, false)...)
		case first.is("("):
			r.subqueries(item)
		case !first.isName():
			r.isOpaque = true
		case item.get(1).is("("):
			r.callsFunction = true
			r.subqueries(item)
		case len(first.parts) == 1 && r.ctes[first.name()] && !(isTarget && i == 0):
		default:
			t := &reference{node: first, alias: aliasIn(item[1:])}
			r.tables = append(r.tables, t)
			tables = append(tables, t)
		}
	}
	return tables
}

// afterTable may follow a table that has no alias.
var afterTable = []string{"inner", "left", "right", "full", "cross", "natural", "using", "use", "force", "ignore", "for"}

// aliasIn returns the alias in the nodes after the name of a table, or "".
func aliasIn(all nodes) string {
	alias := all.skip("partition", "(", "as").get(0)
	if !alias.isName() || alias.is(afterTable...) {
		return ""
	}
	return alias.name()
}

// isQuery reports whether the nodes within parentheses are a query, and not a join or an expression.
func isQuery(all nodes) bool {
	return all.get(0).is("select", "with", "values", "table") || all.get(1).is("union", "intersect", "except")
}

// subqueries reads the queries within the parentheses of an expression.
func (r *reader) subqueries(all nodes) {
	for _, n := range all {
		if isQuery(n.inner) {
			r.statement(n.inner)
		} else {
			r.subqueries(n.inner)
		}
	}
}
