package mysql

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file rejects the statements that change what all databases of a server share, unless the user allows them.

func (e *edits) keepServer(s sqltext.Lexemes) {
	switch {
	case e.areOpen:
	case s.Has(0, "create") && s.HasOneOf(1, "user", "role"):
		e.skipExistingAccounts(s)
	case writesFile(s):
		e.reject("INTO OUTFILE was rejected, because it would write a file on your server; " + foreignRemedy)
	case changesServer(s):
		words := s[0].Text
		if len(s) > 1 && s[1].Kind != sqltext.Constant {
			words += " " + s[1].Text
		}
		e.reject(fmt.Sprintf("%s was rejected, because it would change your server; %s", strings.ToUpper(words), foreignRemedy))
	}
}

// skipExistingAccounts lets CREATE USER and CREATE ROLE pass without an effect if their accounts exist, as a migration expects.
func (e *edits) skipExistingAccounts(s sqltext.Lexemes) {
	for _, account := range e.accounts(s) {
		if !e.hasAccount(account) {
			e.reject(fmt.Sprintf("CREATE %s %s was rejected, because the account would stay on your server. "+
				"Create it once yourself, and the statement passes if the URL's user has SELECT on mysql.*; %s", strings.ToUpper(s[1].Text), account, foreignRemedy))
			return
		}
	}
	for _, l := range s {
		e.texts[l.Start] = ""
	}
	e.texts[s[0].Start] = "DO 0"
}

// accounts returns those of CREATE USER or CREATE ROLE, quoted for the sweep's own connection.
func (e *edits) accounts(s sqltext.Lexemes) (all []string) {
	quoted := func(l sqltext.Lexeme) string {
		if text, ok := textOf(l, e.escapes); ok {
			return quoteText(text, true)
		}
		return quoteText(nameOf(l), true)
	}
	first := 2
	if s.Has(first, "if", "not", "exists") {
		first += 3
	}
	for i := first; i < len(s); i++ {
		if i > first && !s.Has(i-1, ",") {
			continue
		}
		account := quoted(s[i])
		switch {
		case s.Has(i+1, "@") && i+2 < len(s):
			account += "@" + quoted(s[i+2])
		case i+1 < len(s) && s[i+1].Text[0] == '@': // a host without quotes
			account += "@" + quoteText(s[i+1].Text[1:], true)
		}
		all = append(all, account)
	}
	return all
}

// hasAccount reports whether the URL's user can see an account.
func (s *Source) hasAccount(account string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	c, err := s.connect(ctx)
	if err != nil {
		return false
	}
	defer c.close()
	return c.execute(ctx, "SHOW GRANTS FOR "+account) == nil
}

func writesFile(s sqltext.Lexemes) bool {
	at := max(s.After("into", "outfile"), s.After("into", "dumpfile"))
	return at > 0 && at < len(s) && s[at].Kind == sqltext.Constant // a table may have such a name
}

// serverStatements are the first words of the statements that act on the whole server.
var serverStatements = [][]string{
	{"grant"}, {"revoke"}, {"shutdown"}, {"restart"}, {"install"}, {"uninstall"}, {"clone"}, {"binlog"}, {"purge"}, {"reset"}, {"change"},
	{"set", "default", "role"}, {"lock", "instance"}, {"alter", "instance"}, {"backup", "stage"}, {"cache", "index"},
}

// serverObjects are the first words of the kinds of objects that belong to no database.
var serverObjects = []string{"user", "role", "tablespace", "undo", "logfile", "server", "resource"}

// changesServer reports whether a statement changes something that no clone has.
// KILL and writes to performance_schema pass, so only the user's privileges stop those.
func changesServer(s sqltext.Lexemes) bool {
	kind := 1
	if s.Has(1, "or", "replace") {
		kind = 3
	}
	switch {
	case s.Has(1, ":"): // a label in a routine
		return false
	case slices.ContainsFunc(serverStatements, func(words []string) bool { return s.Has(0, words...) }):
		return true
	case s.Has(0, "set"):
		return setsGlobal(s)
	case s.HasOneOf(0, "start", "stop"): // replication
		return !s.Has(1, "transaction")
	case s.Has(0, "flush"):
		return !isHarmlessFlush(s)
	case s.HasOneOf(0, "create", "alter", "drop", "rename"):
		return s.HasOneOf(kind, serverObjects...) || s.Has(kind, "spatial", "reference") || loadsLibrary(s)
	}
	return false
}

func setsGlobal(s sqltext.Lexemes) bool {
	for i := 1; i < len(s); i++ {
		scope, _, _ := strings.Cut(strings.TrimPrefix(s[i].Text, "@@"), ".")
		if (i == 1 || s.Has(i-1, ",")) && sqltext.IsOneOf(scope, []string{"global", "persist", "persist_only", "password"}) {
			return true
		}
	}
	return false
}

// isHarmlessFlush reports whether a FLUSH only reloads something. Other forms rotate logs, reset counters, or lock all databases.
func isHarmlessFlush(s sqltext.Lexemes) bool {
	locksAll := s.Has(2, "with", "read", "lock")
	return s.HasOneOf(1, "privileges", "tables", "table") && !locksAll
}

func loadsLibrary(s sqltext.Lexemes) bool {
	return s.Has(len(s)-2, "soname") && s[len(s)-1].Kind == sqltext.Constant
}
