package mysql

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file shows the clone to a program that asks the catalog for the original. A migration would otherwise see the original's tables.
// The results get the name by which the program has asked, because it may compare the two.

// redirectCatalog replaces the name in conditions such as table_schema = 'shop', and finds the parameters that may have it.
// It misses a name in a variable, as in table_schema = @db. Such a program needs {NAME.database}.
func (e *edits) redirectCatalog(s sqltext.Lexemes) {
	listsDatabases := s.Has(0, "show") && s.HasOneOf(1, "databases", "schemas")
	asksForOwn := s.Has(0, "show") && !listsDatabases || s.After("database", "(", ")") > 0 || s.After("schema", "(", ")") > 0
	if e.usesOriginal && asksForOwn {
		e.undo.showsOriginal = true
	}
	isCatalog := func(l sqltext.Lexeme) bool { return strings.EqualFold(nameOf(l), "information_schema") }
	if !listsDatabases && !slices.ContainsFunc(s, isCatalog) {
		return
	}
	parameter, followsSchema := 0, false
	for i, l := range s {
		if isColumn(s, i) {
			followsSchema = isSchemaColumn(l)
		}
		isSchema := listsDatabases || followsSchema || s.Has(i+1, "=") && isSchemaColumn(lastName(s, i+2))
		name, isText := textOf(l, e.escapes)
		if clone, matches := e.matchOriginal(name); isText && isSchema && matches {
			e.texts[l.Start], e.undo.showsOriginal = quoteText(clone, e.escapes), true
		}
		if l.Text != "?" {
			continue
		}
		if isSchema {
			e.undo.schemaParameters = append(e.undo.schemaParameters, parameter)
		}
		parameter++
	}
}

// noteName records the name by which a statement calls the clone.
func (e *edits) noteName(s sqltext.Lexemes, name string) {
	isOriginal := e.isOriginal(name)
	if s.Has(0, "use") {
		e.usesOriginal = isOriginal
	} else if s.Has(0, "show") && isOriginal {
		e.undo.showsOriginal = true
	}
}

// matchOriginal reports whether a text is the name of an original, also as a pattern of LIKE, and returns its clone.
func (b borders) matchOriginal(text string) (clone string, matches bool) {
	name := strings.ReplaceAll(text, `\_`, "_")
	clone, _ = b.cloneOf(name)
	return clone, b.isOriginal(name)
}

// isColumn reports whether the token at an index is a word that cannot be between a column and the value that it is compared with.
func isColumn(s sqltext.Lexemes, i int) bool {
	isQuoted := strings.HasPrefix(s[i].Text, `"`) && isSchemaColumn(s[i]) // with ANSI_QUOTES
	isOperator := s.HasOneOf(i, "in", "like", "not", "binary", "null") || s.Has(i+1, "(") && !s.HasOneOf(i, "and", "or")
	return isQuoted || s[i].Kind == sqltext.Word && !isOperator
}

// isSchemaColumn reports whether a token is a column of the catalog with the name of a database, such as table_schema or schema_name.
func isSchemaColumn(l sqltext.Lexeme) bool {
	name := strings.ToLower(nameOf(l))
	return name == "schema_name" || strings.HasSuffix(name, "_schema")
}

// lastName returns the last part of the qualified name that begins at an index, or the statement's last token.
func lastName(s sqltext.Lexemes, i int) sqltext.Lexeme {
	for s.Has(i+1, ".") {
		i += 2
	}
	return s[min(i, len(s)-1)]
}
