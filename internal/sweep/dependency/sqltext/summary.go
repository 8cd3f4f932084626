package sqltext

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
)

// What is beyond these limits counts as opaque.
const (
	maxTokens     = 100_000 // of one statement
	maxStatements = 1000    // of one query
)

// summarize returns the tables and columns of one statement.
func summarize(s Lexemes) access.Statement {
	r, verb := read(s)
	out := r.summary()
	out.Verb = strings.Clone(verb)
	switch {
	case s.HasOneOf(0, "insert", "replace") && len(r.tables) > 0:
		out.Brief = textOf(s[:r.tables[0].end])
	case s.Has(0, "truncate"), s.Has(0, "drop", "table"):
		out.Brief, out.Empties = textOf(s), listedTables(s[1:])
		return out
	case s.Has(0, "drop", "schema"):
		out.Brief, out.DropsSchema = textOf(s), true
	case s.HasOneOf(0, "call", "do", "execute"):
		out.IsOpaque = true
	case s.HasOneOf(0, "create", "alter", "grant", "revoke"): // their UPDATE does not run, as in ON UPDATE CASCADE
	case !slices.Contains(rowVerbs, verb) && s.After("update") > 0: // as in MariaDB's IF ... THEN UPDATE
		out.IsOpaque = true
	}
	knowsTables := slices.Contains(rowVerbs, verb) && len(r.tables) > 0 && !r.callsFunction
	if out.IsOpaque || !knowsTables {
		out.Words = namesIn(s[1:])
	}
	return out
}

func (r *reader) summary() access.Statement {
	var reads, inserts, deletes []string
	sets := map[string][]string{}
	for _, t := range r.tables {
		name := access.Key(t.name())
		if t.isOnlyRead() {
			reads = append(reads, name)
		}
		if t.inserts {
			inserts = append(inserts, name)
		}
		if t.deletes {
			deletes = append(deletes, name)
		}
		if t.sets != nil {
			sets[name] = append(sets[name], t.sets...)
		}
	}
	out := access.Statement{
		Reads: distinct(reads), Inserts: distinct(inserts), Deletes: distinct(deletes), Replaces: distinct(r.replaces),
		Tests: distinct(r.tests), Ranges: distinct(r.ranges), IsOpaque: r.isOpaque,
	}
	if len(sets) > 0 {
		out.Sets = map[string][]string{}
	}
	for name, columns := range sets {
		out.Sets[strings.Clone(name)] = distinct(columns)
	}
	return out
}

// listedTables returns the tables after DROP or TRUNCATE.
func listedTables(s Lexemes) (names []string) {
	tree, _ := treeOf(s)
	for _, item := range tree.split(",") {
		if table := item.skip("table", "if", "exists", "only").get(0); table.isName() {
			names = append(names, access.Key(table.name()))
		}
	}
	return distinct(names)
}

func namesIn(s Lexemes) (names []string) {
	for _, l := range s {
		if l.Kind == Word {
			names = append(names, plainName(l.Text))
		}
	}
	return distinct(names)
}

// distinct returns each name once, in order. It copies them, because a part of a query would keep all of it in memory.
func distinct(names []string) (copies []string) {
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		copies = append(copies, strings.Clone(name))
	}
	return copies
}

func textOf(s Lexemes) string {
	var text shortText
	for _, l := range s {
		text.add(l)
	}
	return text.String()
}
