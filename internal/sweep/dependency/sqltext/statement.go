package sqltext

import (
	"slices"
	"strings"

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

	Constants  string           // separated by spaces
	Txn        database.TxnPart // "" unless it begins or ends a transaction
	LeavesOpen bool             // a transaction that it has begun
}

// A Dialect knows the statements of one kind of server. Its functions get the words of a statement in lower case, at least one.
type Dialect struct {
	Lexer
	IsChore func(words []string) bool // see Statement.Shape
	Writes  func(words []string) bool
	Part    func(words []string) database.TxnPart // "" unless it begins or ends a transaction
}

var values = []string{"null", "true", "false", "default"}

// Read reads the text of a query, which may have several statements.
func (d Dialect) Read(sql string) (s Statement) {
	statements, text, constants := d.split(sql)
	var shape []string
	for _, words := range statements {
		if d.IsChore(words) {
			continue
		}
		s.Writes = s.Writes || d.Writes(words)
		if part := d.Part(words); part != "" {
			s.Ends, s.LeavesOpen = len(statements) == 1 && !part.IsOpen(), part.IsOpen()
			if s.Txn == "" || s.Txn.IsOpen() {
				s.Txn = part
			}
		}
		for _, w := range words {
			if len(shape) < maxShapeWords && isShapeWord(w) && !slices.Contains(shape, w) {
				shape = append(shape, w)
			}
		}
	}
	s.Shape, s.Text, s.Constants = strings.Join(shape, " "), text, constants
	return s
}

// isShapeWord leaves out values, and names that a driver numbers, such as those of savepoints.
func isShapeWord(w string) bool {
	return !strings.ContainsAny(w, "0123456789") && !slices.Contains(values, w)
}

// HasAny reports whether one of some words is wanted.
func HasAny(words, wanted []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, w) })
}

// split returns the words of each statement in lower case, the text without constants and comments, and the constants.
func (d Dialect) split(sql string) (statements [][]string, text, constants string) {
	var out, found strings.Builder
	var words []string
	space := false
	for kind, token := range d.Tokens(sql) {
		switch {
		case kind == Blank:
			space = out.Len() > 0
			continue
		case kind == Constant:
			if left := maxConstants - found.Len(); left > 0 {
				found.WriteString(token[:min(len(token), left)] + " ")
			}
			token = "?"
		case kind == Word:
			words = append(words, strings.ToLower(strings.Trim(token, "\"`")))
		case token == ";" && len(words) > 0:
			statements, words = append(statements, words), nil
		}
		if out.Len() < MaxText {
			if space {
				out.WriteByte(' ')
			}
			out.WriteString(token[:min(len(token), MaxText)])
		}
		space = false
	}
	if len(words) > 0 {
		statements = append(statements, words)
	}
	return statements, strings.TrimRight(out.String(), "; "), found.String()
}

// A History has what the shape of a statement needs of the earlier ones on its connection.
type History struct {
	previous string // the shape of the last statement
	wrote    bool   // since the last COMMIT or ROLLBACK
}

// Next returns the request for a statement that has a shape.
func (h *History) Next(s Statement, part database.TxnPart, carries database.Carries) database.Request {
	r := database.Request{Shape: s.Shape, Text: s.Text, Writes: s.Writes, Txn: part, Carries: carries}
	if s.Ends { // the COMMIT of a handler is not that of a relay which polls
		r.Shape, r.Writes = r.Shape+" after "+h.previous, r.Writes && h.wrote
	}
	h.previous, h.wrote = s.Shape, !s.Ends && (h.wrote || r.Writes)
	return r
}
