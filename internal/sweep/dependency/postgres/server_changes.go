package postgres

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file keeps a run from changing what all databases of its server share, such as roles and files, unless the user allows that.
// Only the user's privileges stop the statements of a stored function, and pg_terminate_backend, which also reaches the sessions of others.

// allowRemedy ends the message of each rejection that the flag lifts.
const allowRemedy = "--allow-foreign-writes allows it"

func whyShared(what string) string {
	return what + " was rejected, because it would change your server. Run it once yourself, and let the program skip it; " + allowRemedy
}

// keepServer returns a replacement for a statement that might change the server, or "". Migrations often make sure that a role or
// a membership exists, so such a statement passes if it changes nothing.
func (c *Clone) keepServer(sql string, s sqltext.Lexemes) string {
	isOfRole := s.HasOneOf(1, "role", "user", "group") && len(s) > 2 && !isUserMapping(s)
	isMembership := s.HasOneOf(0, "grant", "revoke") && s.After("on") < 0
	switch {
	case s.Has(0, "create") && isOfRole:
		return createRole(nameOf(s[2]))
	case s.Has(0, "create", "database") && len(s) > 2:
		return createDatabase(nameOf(s[2]))
	case s.Has(0, "alter") && isOfRole && s.Has(3, "set"): // the role's sessions in this run are all in the clone
		return sql[s[0].Start:s[3].Start] + " IN DATABASE " + quote(c.name) + " " + sql[s[3].Start:s[len(s)-1].End()]
	case s.Has(0, "alter") && isOfRole && !s.Has(3, "in", "database"):
		return rejection(whyShared("ALTER ROLE"))
	case s.Has(0, "drop") && isOfRole:
		return c.rejectIfShared(sql[s[0].Start:s[len(s)-1].End()], "DROP ROLE")
	case isMembership:
		return c.rejectIfShared(sql[s[0].Start:s[len(s)-1].End()], strings.ToUpper(s[0].Text)+" of a role")
	}
	if what := serverStatement(s); what != "" {
		return rejection(whyShared(what))
	}
	if s.HasOneOf(0, queryWords...) {
		return rejectServerQuery(s)
	}
	return ""
}

// isUserMapping reports whether a statement is about the login for a foreign server, which belongs to the clone.
func isUserMapping(s sqltext.Lexemes) bool {
	return s.Has(1, "user", "mapping") && s.HasOneOf(3, "for", "if")
}

func createRole(name string) string {
	why := fmt.Sprintf("CREATE ROLE %s was rejected, because the role would stay on your server. Create it once yourself, and the statement passes; %s", quote(name), allowRemedy)
	return block(fmt.Sprintf("BEGIN IF NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = %s::name) THEN %s; END IF; END", dollarQuote(name), raise(why)))
}

// createDatabase keeps the server's error for a database that exists, because tools such as Rails ignore that one.
func createDatabase(name string) string {
	return block(fmt.Sprintf("BEGIN IF EXISTS (SELECT FROM pg_catalog.pg_database WHERE datname = %s::name) THEN RAISE duplicate_database USING MESSAGE = %s; END IF; %s; END",
		dollarQuote(name), dollarQuote(`database "`+name+`" already exists`), raise(whyShared("CREATE DATABASE"))))
}

// sharedState is an expression that differs after this session has changed a role, or a property of a database that is no copy.
// It counts the session's own writes to the roles, because those show a new password, and not what other sessions do meanwhile.
const sharedState = `concat(
	(SELECT sum(pg_stat_get_xact_tuples_inserted(t) + pg_stat_get_xact_tuples_updated(t) + pg_stat_get_xact_tuples_deleted(t))
		FROM unnest('{pg_catalog.pg_authid, pg_catalog.pg_auth_members}'::regclass[]) t),
	ARRAY(SELECT concat(datdba, datacl, datconnlimit, datallowconn, datistemplate) FROM pg_catalog.pg_database WHERE datname = %[1]s),
	ARRAY(SELECT s::text FROM pg_catalog.pg_db_role_setting s
		WHERE setdatabase = 0 OR setdatabase IN (SELECT oid FROM pg_catalog.pg_database WHERE datname = %[1]s) ORDER BY 1))`

// rejectIfShared lets a statement run, and then fail if it has changed sharedState. The failure rolls the change back.
func (c *Clone) rejectIfShared(statement, what string) string {
	state := fmt.Sprintf(sharedState, dollarQuote(c.source.Name()))
	return block(fmt.Sprintf("DECLARE fencepost_state text := %s; BEGIN %s; IF fencepost_state <> %[1]s THEN %[3]s; END IF; END", state, statement, raise(whyShared(what))))
}

// serverStatement names a statement that always acts on the server, or returns "".
func serverStatement(s sqltext.Lexemes) string {
	isDefinition := s.HasOneOf(0, "create", "alter", "drop") && s.HasOneOf(1, "tablespace", "subscription")
	isOfOwner := s.HasOneOf(0, "reassign", "drop") && s.Has(1, "owned") // also of databases, and the grants on them
	if isDefinition || isOfOwner {
		return strings.ToUpper(s[0].Text + " " + s[1].Text)
	}
	for _, kind := range []string{"tablespace", "parameter", "role"} {
		if objectsAt(s, kind) > 0 {
			return strings.ToUpper(s[0].Text + " on " + kind)
		}
	}
	if s.Has(0, "copy") && usesServerFile(s) {
		return "COPY to a file or with a program"
	}
	return ""
}

// usesServerFile reports whether a COPY writes a file of the server, or starts a program there.
func usesServerFile(s sqltext.Lexemes) bool {
	depth := 0
	for i := range s {
		switch {
		case s.Has(i, "("):
			depth++
		case s.Has(i, ")"):
			depth--
		case depth == 0 && s.Has(i, "to"):
			return !s.HasOneOf(i+1, "stdout", "stdin")
		case depth == 0 && s.Has(i, "from"):
			return s.Has(i+1, "program")
		}
	}
	return false
}

var (
	// queryWords begin the statements that may call a function or write a table.
	queryWords = slices.Concat(writingWords, []string{"select", "perform", "values", "call", "declare"})
	// dblinkFunctions send a text to another server. Only that server knows whether the text writes.
	dblinkFunctions = []string{"dblink", "dblink_exec", "dblink_open", "dblink_send_query"}
	serverFunctions = []string{
		"lo_export", "pg_file_write", "pg_file_rename", "pg_file_unlink", "pg_reload_conf", "pg_rotate_logfile", "pg_promote",
		"pg_backup_start", "pg_start_backup", "pg_create_restore_point", "pg_wal_replay_pause", "pg_wal_replay_resume",
		"pg_stat_reset_shared", "pg_stat_reset_slru", "pg_stat_statements_reset",
		"pg_replication_origin_create", "pg_replication_origin_drop", "pg_replication_origin_advance",
	}
	sharedCatalogs = []string{
		"pg_authid", "pg_auth_members", "pg_database", "pg_db_role_setting", "pg_parameter_acl", "pg_replication_origin",
		"pg_shdepend", "pg_shdescription", "pg_shseclabel", "pg_subscription", "pg_tablespace",
	}
)

// mayNameServerObject reports whether a query may have one of those names. It is cheap, because each query goes through it.
func mayNameServerObject(sql string) bool {
	lower := strings.ToLower(sql)
	return strings.Contains(lower, "pg_") || strings.Contains(lower, "dblink") || strings.Contains(lower, "lo_export")
}

const whyDblink = "a call of dblink was rejected, because it may write to a real server, which has no copy; " + allowRemedy

// rejectServerQuery returns a statement that fails if a query calls one of those functions or writes a shared catalog, or else "".
func rejectServerQuery(s sqltext.Lexemes) string {
	for i, l := range s {
		if !s.Has(i+1, "(") || s.Has(i-1, "into") { // INSERT INTO dblink (id) names a table
			continue
		}
		if slices.Contains(dblinkFunctions, nameOf(l)) {
			return earlyRejection(whyDblink)
		}
		if slices.Contains(serverFunctions, nameOf(l)) {
			return earlyRejection(whyShared("a call of " + nameOf(l)))
		}
	}
	for _, at := range targets(s) {
		if s.Has(at, "pg_catalog", ".") && at+2 < len(s) {
			at += 2
		}
		if slices.Contains(sharedCatalogs, nameOf(s[at])) {
			return earlyRejection(whyShared("a write to " + nameOf(s[at])))
		}
	}
	return ""
}
