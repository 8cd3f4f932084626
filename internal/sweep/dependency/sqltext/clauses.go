package sqltext

// A clause is a keyword, such as FROM, with the nodes up to the next one.
type clause struct {
	keyword string
	body    nodes
}

// clausesOf splits a statement that begins with its verb. The verb is the keyword of the first clause.
func clausesOf(all nodes) (clauses []clause) {
	keyword, start := all[0].word, 1
	for i := 1; i < len(all); i++ {
		if beginsClause(all, i, keyword) {
			clauses = append(clauses, clause{keyword, all[start:i]})
			keyword, start = all[i].word, i+1
		}
	}
	return append(clauses, clause{keyword, all[start:]})
}

// beginsClause reports whether the node at an index ends the current clause.
func beginsClause(all nodes, i int, current string) bool {
	verb, previous, next := all[0], all.get(i-1), all.get(i+1)
	if previous.is("as", "=", ",") || next.is("=", ",") {
		return false // a keyword that is not reserved may be a column, as returning is in MySQL
	}
	switch all[i].word {
	case "select", "where", "having", "limit", "returning", "union":
		return true
	case "from":
		return !previous.is("distinct")
	case "set":
		return !verb.is("select") && !previous.is("character")
	case "group", "order":
		return next.is("by")
	case "window":
		return all.get(i + 2).is("as")
	case "table": // short for SELECT * FROM
		return true
	case "for":
		return next.is("update", "share", "no", "key")
	case "on":
		return next.is("conflict", "duplicate")
	case "update":
		return current == "on" && previous.is("key")
	case "using":
		return current == "merge" || verb.is("delete") && current == "from" && all.index("join", "using") == i
	case "when":
		return verb.is("merge") && all[i+1:].skip("not").get(0).is("matched")
	case "then":
		return current == "when" && next.is("insert", "update", "delete", "do")
	}
	return false
}
