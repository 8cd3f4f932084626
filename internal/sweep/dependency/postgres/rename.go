package postgres

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file rewrites the SQL that names or lists slots and prepared transactions. The server adds the run's prefix to the argument
// of a function, so a constant, a parameter and a computed name are all the same.

// slotFunctions has the number of first arguments that are slots, for each function of PostgreSQL that takes one.
var slotFunctions = map[string]int{
	"pg_create_physical_replication_slot": 1, "pg_create_logical_replication_slot": 1, "pg_drop_replication_slot": 1,
	"pg_copy_physical_replication_slot": 2, "pg_copy_logical_replication_slot": 2, "pg_replication_slot_advance": 1,
	"pg_logical_slot_get_changes": 1, "pg_logical_slot_get_binary_changes": 1, "pg_logical_slot_peek_changes": 1, "pg_logical_slot_peek_binary_changes": 1,
	"pg_stat_reset_replication_slot": 1,
}

// nameColumns has the column with the prefix, for each view that lists slots or prepared transactions.
var nameColumns = map[string]string{"pg_replication_slots": "slot_name", "pg_stat_replication_slots": "slot_name", "pg_prepared_xacts": "gid"}

// nameParts has a part of the name of each of those functions and views, and of each command that names a slot.
var nameParts = []string{"replication_slot", "pg_logical_slot_", "start_replication", "pg_prepared_xacts"}

// mayNeedRenaming is cheap, because each query goes through it.
func mayNeedRenaming(sql string) bool {
	lower := strings.ToLower(sql)
	return slices.ContainsFunc(nameParts, func(part string) bool { return strings.Contains(lower, part) })
}

func lexemes(sql string) (s sqltext.Lexemes) {
	at := 0
	for kind, token := range Dialect.Tokens(sql) {
		if kind != sqltext.Blank {
			s = append(s, sqltext.Lexeme{Kind: kind, Text: token, Start: at})
		}
		at += len(token)
	}
	return s
}

// maxNesting is the number of texts within each other that are read as code, such as that of EXECUTE in a function in a DO block.
const maxNesting = 4

// A renaming has the new text for the tokens of one query, or of one body within it.
type renaming struct {
	*Clone
	s     sqltext.Lexemes
	texts []string
}

// rename returns a query that reaches and sees only the slots and the prepared transactions of the run. The depth is 0 outside a body.
func (c *Clone) rename(sql string, depth int) string {
	isRenamed := strings.Contains(sql, "'"+c.prefix+"'") || strings.Contains(sql, "'^"+c.prefix+"'")
	if !mayNeedRenaming(sql) || isRenamed || depth > maxNesting {
		return sql
	}
	r := renaming{Clone: c, s: lexemes(sql)}
	for _, l := range r.s {
		r.texts = append(r.texts, l.Text)
	}
	var calls []int
	hasCode, isGrant, hasView := depth > 0, false, false
	for i, l := range r.s {
		switch name := nameOf(l); {
		case l.Text == ";":
			hasCode, isGrant, hasView = depth > 0, false, false
		case isGrant || r.s.HasOneOf(i, "grant", "revoke"):
			isGrant = true
		case r.s.Has(i, "do") && (i == 0 || r.s.Has(i-1, ";")), r.s.HasOneOf(i-1, "create", "replace") && r.s.HasOneOf(i, "function", "procedure"):
			hasCode = true
		case l.Kind == sqltext.Constant && hasCode:
			r.texts[i] = c.renameInConstant(l.Text, depth+1)
		case slotFunctions[name] > 0 && r.s.Has(i+1, "(") && !r.s.HasOneOf(r.startOfName(i)-1, "function", "routine"):
			calls = append(calls, i)
		case nameColumns[name] != "":
			hasView = true
			r.replaceView(i)
		case hasView && r.s.Has(i-1, "=") && nameOf(r.s[max(0, i-2)]) == "database" && (l.Kind == sqltext.Constant || l.Text[0] == '$'):
			r.texts[i] = fmt.Sprintf("(CASE %[1]s::name WHEN %s THEN current_database() ELSE %[1]s::name END)", l.Text, dollarQuote(c.source.Name()))
		}
	}
	for _, i := range slices.Backward(calls) { // an argument may have a call
		r.wrapArguments(i)
	}
	var out strings.Builder
	copied := 0
	for i, l := range r.s {
		out.WriteString(sql[copied:l.Start] + r.texts[i])
		copied = l.End()
	}
	return out.String() + sql[copied:]
}

// unquote returns the text of a constant with single quotes or dollar quotes, and a function that quotes a text in the same way.
func unquote(token string) (text string, requote func(string) string, ok bool) {
	if token[0] == '$' {
		tag := token[:sqltext.Past(token, 1, "$")]
		text, ok = strings.CutSuffix(token[len(tag):], tag)
		return text, dollarQuote, ok
	}
	text, ok = strings.CutSuffix(token[1:], "'")
	requote = func(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
	return strings.ReplaceAll(text, "''", "'"), requote, ok && token[0] == '\''
}

func (c *Clone) renameInConstant(token string, depth int) string {
	if code, requote, ok := unquote(token); ok {
		if renamed := c.rename(code, depth); renamed != code {
			return requote(renamed)
		}
	}
	return token
}

// startOfName returns the index at which a name begins, with the schema pg_catalog if it has that.
func (r renaming) startOfName(at int) int {
	if at >= 2 && r.s.Has(at-1, ".") && nameOf(r.s[at-2]) == "pg_catalog" {
		return at - 2
	}
	return at
}

// replaceView puts the run's rows in place of a view. They come from a function, because that keeps the columns of any version of
// PostgreSQL, and may have an alias or none.
func (r renaming) replaceView(at int) {
	const function = "jsonb_populate_recordset"
	view, start := nameOf(r.s[at]), r.startOfName(at)
	column, isOwn := "fencepost_row."+nameColumns[view], "fencepost_row.database = current_database()"
	if view != "pg_prepared_xacts" {
		before, after := r.ownSlot()
		isOwn = column + " = " + before + column + after
	}
	rows := fmt.Sprintf("%s(NULL::pg_catalog.%s, (SELECT jsonb_agg(to_jsonb(fencepost_row.*) || jsonb_build_object('%s', regexp_replace(%s, '^%s', '')))"+
		" FROM pg_catalog.%[2]s fencepost_row WHERE %[6]s))",
		function, view, nameColumns[view], column, r.prefix, isOwn)
	switch {
	case r.s.Has(at+1, "."): // one of its columns
		r.texts[at] = function
	case r.s.HasOneOf(start-1, "from", "join", "using", ",", "("):
		r.texts[at] = rows
	case r.s.Has(start-1, "table"):
		r.texts[start-1], r.texts[at] = "SELECT * FROM ", rows
	default:
		return
	}
	clear(r.texts[start:at])
}

// maxCallTokens is the number of tokens in which the end of a call is looked for.
const maxCallTokens = 10_000

// wrapArguments makes the server map the slots among the arguments of the call at an index.
func (r renaming) wrapArguments(call int) {
	before, after := r.ownSlot()
	slots, start, depth := slotFunctions[nameOf(r.s[call])], call+2, 0
	for i := start; i < min(len(r.s), call+maxCallTokens); i++ {
		switch {
		case r.s.HasOneOf(i, "(", "["):
			depth++
		case depth > 0 && r.s.HasOneOf(i, ")", "]"):
			depth--
		case depth == 0 && r.s.HasOneOf(i, ",", ")"):
			isSlot := slots > 0
			if r.s.Has(start+1, "=", ">") || r.s.Has(start+1, ":", "=") {
				isSlot = strings.HasSuffix(nameOf(r.s[start]), "slot_name")
				start += 3
			}
			if isSlot && start < i {
				r.texts[start] = before + r.texts[start]
				r.texts[i-1] += after
			}
			if r.s.Has(i, ")") {
				return
			}
			slots, start = slots-1, i+1
		}
	}
	if slots > 0 { // EXECUTE gets the rest of the call from another text
		r.texts[start-1] += "'" + r.prefix + "' || "
	}
}

// maxTransactionID is the number of bytes that PostgreSQL allows in the id of a prepared transaction.
const maxTransactionID = 199

func namesPrepared(s sqltext.Lexemes) bool {
	return len(s) == 3 && (s.Has(0, "prepare", "transaction") || s.Has(0, "commit", "prepared") || s.Has(0, "rollback", "prepared"))
}

// ownTransaction returns the constant with the id of a prepared transaction, with the run's prefix. An id can stay without it,
// because the server ends only the transactions of the session's database.
func (c *Clone) ownTransaction(token string) string {
	c.existing.mu.Lock()
	defer c.existing.mu.Unlock()
	quoted := strings.TrimLeft(token, "eE")
	if quoted == "" {
		return token
	}
	id, requote, ok := unquote(quoted)
	if !ok || len(c.prefix+id) > maxTransactionID || slices.Contains(c.existing.prepared, id) {
		return token
	}
	if quoted != token { // its backslashes must stay as they are
		return token[:2] + c.prefix + token[2:]
	}
	return requote(c.prefix + id)
}

// storedQuery returns the statement that replaces each of the user's functions and views whose text matches $1.
const storedQuery = `
SELECT pg_get_functiondef(p.oid) FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid >= 16384 AND lanname IN ('sql', 'plpgsql')
	AND CASE WHEN prosrc = '' THEN pg_get_functiondef(p.oid) ELSE prosrc END ~* $1
UNION ALL
SELECT format('CREATE OR REPLACE VIEW %s %s AS %s', oid::regclass, 'WITH (' || array_to_string(reloptions, ',') || ')', pg_get_viewdef(oid))
FROM pg_class WHERE CASE WHEN oid >= 16384 AND relkind = 'v' THEN pg_get_viewdef(oid) ~* $1 END`

// renameInStored rewrites the functions and views of the clone, so that they use the same slots as the program's own statements.
func (c *Clone) renameInStored(ctx context.Context, conn *pgconn.PgConn) error {
	rows, err := query(ctx, conn, storedQuery, strings.Join(nameParts, "|"))
	for _, row := range rows {
		if readsChanges := strings.Contains(strings.ToLower(row[0]), "pg_logical_slot_"); readsChanges {
			// The program may only send SELECT changes(), which names no slot.
			c.copySlots(row[0]) // it may also never call the function
		}
		if renamed := c.rename(row[0], 0); renamed != row[0] {
			execute(ctx, conn, "SET LOCAL check_function_bodies = off; "+renamed) // one of another owner stays, and SharedChanges names a slot that it drops
		}
	}
	return err
}

// withoutPrefix returns the body of a server's message with names as the program knows them, or nil if it has no prefix.
func (c *Clone) withoutPrefix(kind byte, body []byte) []byte {
	prefix := []byte(c.prefix)
	if kind != msgError && kind != msgRow || !bytes.Contains(body, prefix) {
		return nil
	}
	if kind == msgError {
		return bytes.ReplaceAll(body, prefix, nil)
	}
	var row pgproto3.DataRow
	if row.Decode(body) != nil {
		return nil
	}
	for i, value := range row.Values {
		if bytes.HasPrefix(bytes.TrimPrefix(value, []byte("(")), prefix) { // a name, or a record that begins with one
			row.Values[i] = bytes.Replace(value, prefix, nil, 1)
		}
	}
	message, err := row.Encode(nil)
	if err != nil {
		return nil
	}
	return message[headerSize:]
}
