package postgres

import (
	"context"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// readerNames has the names of the functions that change no table. All others count as writes, including those that a run creates.
type readerNames map[string]bool

// readersQuery lists the built-in functions, and those that are STABLE or IMMUTABLE.
const readersQuery = `SELECT proname FROM pg_proc GROUP BY 1 HAVING bool_and(pronamespace = 'pg_catalog'::regnamespace OR provolatile <> 'v')`

func (s *Source) listReaders(ctx context.Context, database string) (readerNames, error) {
	conn, err := s.connect(ctx, database)
	if err != nil {
		return nil, err
	}
	defer disconnect(conn)
	rows, err := query(ctx, conn, readersQuery)
	if err != nil {
		return nil, err
	}
	readers := make(readerNames, len(rows))
	for _, row := range rows {
		readers[row[0]] = true
	}
	return readers, nil
}

var (
	// likeFunctions may precede a parenthesis in FROM, but are syntax and not in pg_proc.
	likeFunctions = []string{"xmltable", "json_table", "cast", "coalesce", "nullif", "greatest", "least", "trim"}
	// outsideFrom begin the other clauses of a query.
	outsideFrom = []string{"select", "values", "where", "group", "having", "window", "order", "limit", "offset", "fetch", "for", "union", "intersect", "except"}
)

// A position is where a token is in its query, within one pair of parentheses.
type position byte

const (
	inExpression position = iota // here FROM is no clause, as in extract(epoch FROM now())
	inQuery                      // in a clause other than FROM
	beforeItem                   // of FROM: a table, a function or a subquery
	afterName                    // of an item
	inItem                       // in its alias or its join condition
)

// next returns the position after a token that is no parenthesis. A word is in lower case, unless it has quotes.
func (p position) next(previous, token string) position {
	switch {
	case p == beforeItem && previous == ".":
		return afterName
	case previous == ".": // a column may have the name of a keyword
		return p
	case slices.Contains(outsideFrom, token), p == beforeItem && token == "with":
		return inQuery
	case token == "from" && p != inExpression && previous != "distinct":
		return beforeItem
	case p == inExpression || p == inQuery:
		return p
	case token == "," || token == "join" || token == "lateral" || token == "only", p == afterName && token == ".":
		return beforeItem
	case p == beforeItem:
		return afterName
	}
	return inItem
}

// callsWriter reports whether a FROM clause calls a function that may write, as JDBC does for {call book(?)}.
// A function among the columns, as in SELECT book(id) FROM orders, counts as a read, and so gets no fault of a write.
func (r readerNames) callsWriter(sql string) bool {
	var outer []position
	at, previous := inExpression, ""
	for kind, token := range Dialect.Tokens(sql) {
		if kind == sqltext.Word && token[0] != '"' {
			token = strings.ToLower(token)
		}
		switch {
		case kind == sqltext.Blank:
			continue
		case token == "(" && at == afterName && !r[strings.Trim(previous, `"`)] && !slices.Contains(likeFunctions, previous):
			return true
		case token == "(" && at == beforeItem: // a subquery, a join or ROWS FROM
			outer = append(outer, inItem)
		case token == "(" || token == "[":
			outer, at = append(outer, at.next(previous, token)), inExpression
		case (token == ")" || token == "]") && len(outer) > 0:
			at, outer = outer[len(outer)-1], outer[:len(outer)-1]
		case token == ";":
			at = inExpression
		default:
			at = at.next(previous, token)
		}
		previous = token
	}
	return false
}
