package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file keeps statements in the clone, because one connection reaches every database of its server.

// borders are those of one clone.
type borders struct {
	original, clone string
	siblings        []namePair
	dependencies    []string // the databases that the user has named, with a copy or without
	foldsCase       bool     // of their names
	isReadOnly      bool     // the server lets the user only read the original
	usesOriginal    bool     // the connection has chosen its database by the name of an original
	packages        []string // of the clone, in MariaDB
	xids            *xids
	hasAccount      func(account string) bool // asks the server
	areOpen         bool                      // other databases and the server may be changed
}

func (b borders) isSame(x, y string) bool { return x == y || b.foldsCase && strings.EqualFold(x, y) }

// isClosed reports whether a database must not be changed. The catalog cannot be.
func (b borders) isClosed(name string) bool {
	_, hasClone := b.cloneOf(name)
	return !b.areOpen && !hasClone && !sqltext.IsOneOf(name, catalog)
}

const (
	foreignRemedy = "--allow-foreign-writes lets each run do that"
	// maxNesting is the depth to which a PREPARE is read in the text of another.
	maxNesting = 4
)

func (b borders) whyClosed(name string) string {
	if slices.Contains(b.dependencies, name) {
		return fmt.Sprintf("a statement that may change database %q was rejected, because its --dependency has no copy on this server; give it a URL without a placeholder", name)
	}
	return fmt.Sprintf("a statement that may change database %q was rejected, because only the database of the URL has a copy; %s", name, foreignRemedy)
}

// An edits is a query whose tokens are being replaced.
type edits struct {
	borders
	escapes bool
	depth   int
	texts   map[int]string  // by the start of a token
	names   map[string]bool // see mentions
	why     string
	undo    undo
}

// confine returns a query that names the clone in place of the original. If it would change anything else, confine returns why it is
// rejected. The query then fails only when it gets there, so it can still define a routine.
func (b borders) confine(sql string, escapes bool) (confined, why string) {
	return (&edits{borders: b, escapes: escapes}).apply(sql)
}

func (e *edits) apply(sql string) (confined, why string) {
	all := lexemes(sql, e.escapes)
	e.texts, e.names = map[int]string{}, map[string]bool{}
	for rest := all; len(rest) > 0; {
		end := rest.After(";")
		if end < 0 {
			end = len(rest) + 1
		}
		settings, s := rest[:end-1].CutSettings()
		e.redirect(settings)
		e.redirect(s)
		e.redirectCatalog(s)
		e.separateLocks(s)
		e.separateXIDs(s)
		e.confinePrepared(s)
		e.keepServer(s)
		rest = rest[min(end, len(rest)):]
	}
	if len(e.texts) == 0 {
		return sql, e.why
	}
	return sql[:all[0].Start] + all.Replace(sql, e.textOf) + sql[all[len(all)-1].End():], e.why
}

func (e *edits) textOf(l sqltext.Lexeme) string {
	if text, ok := e.texts[l.Start]; ok {
		return text
	}
	return l.Text
}

// replace replaces a token with a text that has the clone's name. A column that the server names after its expression gets the token back.
func (e *edits) replace(l sqltext.Lexeme, text string) {
	e.texts[l.Start] = text
	if !slices.Contains(e.undo.inNames, text) {
		e.undo.inNames = append(e.undo.inNames, text, l.Text)
	}
}

func (e *edits) reject(why string) { e.why = cmp.Or(e.why, why) }

// redirect replaces the names of databases. A rejected name becomes that of no database, which the server's error then quotes.
func (e *edits) redirect(s sqltext.Lexemes) {
	for _, m := range mentions(s, e.names) {
		name := nameOf(s[m.at])
		switch clone, hasClone := e.cloneOf(name); {
		case hasClone:
			e.replace(s[m.at], quote(clone))
			e.noteName(s, name)
		case m.isRoutine && sqltext.IsOneOf(name, e.packages): // billing.total() has the same form for a package and a database
		case m.use == changed && e.isClosed(name):
			e.reject(e.whyClosed(name))
			e.texts[s[m.at].Start] = quote("fencepost rejects writes to a database without a copy")
		}
	}
}

var lockFunctions = []string{"get_lock", "release_lock", "is_free_lock", "is_used_lock"}

// separateLocks gives each clone its own named locks. They belong to the server, so parallel runs would wait for each other.
func (e *edits) separateLocks(s sqltext.Lexemes) {
	for i := range s {
		if !s.HasOneOf(i, lockFunctions...) || !s.Has(i+1, "(") {
			continue
		}
		if end := argumentEnd(s, i+2); end < len(s) { // a name may have 64 characters
			clone := quoteText(e.clone, e.escapes)
			e.replace(s[i+1], "(sha2(concat("+clone+", ")
			e.replace(s[end], ", "+clone+"), 256)"+s[end].Text)
		}
	}
}

// argumentEnd returns the index of the comma or the parenthesis that ends an argument, or the length of the statement.
func argumentEnd(s sqltext.Lexemes, i int) int {
	for depth := 0; i < len(s); i++ {
		switch {
		case depth == 0 && s.HasOneOf(i, ",", ")"):
			return i
		case s.Has(i, "("):
			depth++
		case s.Has(i, ")"):
			depth--
		}
	}
	return i
}

// confinePrepared confines the text of PREPARE and EXECUTE IMMEDIATE. A computed text cannot be read, so only the server can guard against it.
func (e *edits) confinePrepared(s sqltext.Lexemes) {
	at := s.After("execute", "immediate")
	if i := s.After("prepare"); i > 0 && s.Has(i+1, "from") {
		at = i + 2
	}
	if at < 0 || at == len(s) {
		return
	}
	text, isText := textOf(s[at], e.escapes)
	switch isWhole := at+1 == len(s) || s.Has(at+1, "using"); {
	case isText && isWhole && e.depth < maxNesting:
		confined, why := (&edits{borders: e.borders, escapes: e.escapes, depth: e.depth + 1}).apply(text)
		e.reject(why)
		if confined != text {
			e.texts[s[at].Start] = quoteText(confined, e.escapes)
		}
	case !e.isReadOnly && !e.areOpen:
		e.reject("a computed statement was rejected, because it might name your database: let the URL's user only read that, and the program log in as that user")
		for _, l := range s[at:] {
			e.texts[l.Start] = ""
		}
		e.texts[s[at].Start] = "'DO `fencepost rejects a computed statement`'"
	}
}
