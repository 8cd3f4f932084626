package sqltext

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

const (
	// maxShapeWords is the number of different words that tell statements apart.
	maxShapeWords = 32
	// MaxText is the number of bytes of a statement's text that are returned.
	MaxText = 1024
	// maxConstants is the number of bytes of a statement's constants that are returned.
	maxConstants = 64 << 10
)

// A Statement is what the text of a query says.
type Statement struct {
	// Shape is the same whatever the values, and however many rows the query lists. It is "" for the queries with which
	// drivers and pools set up and check a connection, because these come at no fixed moment.
	Shape  string
	Text   string // has ? for each constant, and no comments
	Writes bool
	Ends   bool // it is only COMMIT or ROLLBACK
	SQL    *access.Summary

	Constants  string           // separated by spaces
	Txn        database.TxnPart // "" unless it begins or ends a transaction
	LeavesOpen bool             // a transaction that it has begun
}

// A Dialect knows the statements of one kind of server. Its functions get the words of a statement in lower case, at least one.
// Writes and Part look for keywords, so they get "" for a quoted or qualified name.
type Dialect struct {
	Lexer
	IsChore func(words []string) bool // see Statement.Shape
	Writes  func(words []string) bool
	Part    func(words []string) database.TxnPart // "" unless it begins or ends a transaction
}

var values = []string{"null", "true", "false", "default"}

// Read reads the text of a query, which may have several statements.
func (d Dialect) Read(sql string) (s Statement) {
	var shape []string
	count := 0
	s.SQL = &access.Summary{}
	s.Text, s.Constants = d.split(sql, func(tokens Lexemes) {
		words, keywords := wordsOf(tokens)
		if len(words) == 0 {
			return
		}
		count++
		if d.IsChore(words) {
			return
		}
		s.addSummary(tokens)
		s.Writes = s.Writes || d.Writes(keywords)
		if part := d.Part(keywords); part != "" {
			s.LeavesOpen = part.IsOpen()
			if s.Txn == "" || s.Txn.IsOpen() {
				s.Txn = part
			}
		}
		for _, w := range words {
			if len(shape) < maxShapeWords && isShapeWord(w) && !slices.Contains(shape, w) {
				shape = append(shape, w)
			}
		}
	})
	s.Shape = strings.Join(shape, " ")
	s.Ends = count == 1 && s.Txn != "" && !s.LeavesOpen
	return s
}

func (s *Statement) addSummary(tokens Lexemes) {
	if len(s.SQL.Statements) == maxStatements {
		s.SQL.Statements[maxStatements-1].IsOpaque = true
		return
	}
	s.SQL.Statements = append(s.SQL.Statements, summarize(tokens))
}

// wordsOf returns the words of a statement in lower case. keywords has "" for those that can only be names, as in COPY mail ("to") FROM STDIN.
func wordsOf(s Lexemes) (words, keywords []string) {
	for i, l := range s {
		if l.Kind != Word {
			continue
		}
		word := plainName(l.Text)
		words = append(words, word)
		if isQuoted(l.Text) || s.Has(i-1, ".") {
			word = ""
		}
		keywords = append(keywords, word)
	}
	return words, keywords
}

// isShapeWord leaves out values, and names that a driver numbers, such as those of savepoints.
func isShapeWord(w string) bool {
	return !strings.ContainsAny(w, "0123456789") && !slices.Contains(values, w)
}

// HasAny reports whether one of some words is wanted.
func HasAny(words, wanted []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, w) })
}

// split passes the tokens of each statement to a function, and after maxTokens only its words. It returns Statement.Text and Statement.Constants.
func (d Dialect) split(sql string, each func(Lexemes)) (text, constants string) {
	var out shortText
	var found strings.Builder
	var tokens Lexemes
	at := 0
	for kind, token := range d.Tokens(sql) {
		l := Lexeme{Kind: kind, Text: token, Start: at}
		at = l.End()
		if kind == Blank {
			continue
		}
		out.add(l)
		if left := maxConstants - found.Len(); kind == Constant && left > 0 {
			found.WriteString(token[:min(len(token), left)] + " ")
		}
		if token == ";" {
			each(tokens)
			tokens = tokens[:0]
		} else if len(tokens) < maxTokens || kind == Word && !IsOneOf(token, values) {
			tokens = append(tokens, l)
		}
		if tokens.Has(len(tokens)-1, "for") {
			_, tokens = tokens.CutSettings()
		}
	}
	each(tokens)
	return strings.TrimRight(out.String(), "; "), found.String()
}

// A shortText has the first tokens of a query, with ? for each constant.
type shortText struct {
	strings.Builder
	end int // of the last token in the query
}

func (t *shortText) add(l Lexeme) {
	if t.Len() >= MaxText {
		return
	}
	if t.Len() > 0 && l.Start > t.end {
		t.WriteByte(' ')
	}
	t.end = l.End()
	if l.Kind == Constant {
		l.Text = "?"
	}
	t.WriteString(l.Text[:min(len(l.Text), MaxText)])
}

// A History has what the shape of a statement needs of the earlier ones on its connection.
type History struct {
	previous string // the shape of the last statement
	wrote    bool   // since the last COMMIT or ROLLBACK
}

// Next returns the request for a statement that has a shape.
func (h *History) Next(s Statement, part database.TxnPart, carries database.Carries) database.Request {
	r := database.Request{Shape: s.Shape, Text: s.Text, SQL: s.SQL, Writes: s.Writes, Txn: part, Carries: carries}
	if s.Ends { // the COMMIT of a handler is not that of a relay which polls
		r.Shape, r.Writes = r.Shape+" after "+h.previous, r.Writes && h.wrote
	}
	h.previous, h.wrote = s.Shape, !s.Ends && (h.wrote || r.Writes)
	return r
}
