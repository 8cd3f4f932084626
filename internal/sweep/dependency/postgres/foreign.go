package postgres

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file keeps writes away from the foreign tables of a clone and from dblink, because both lead to real servers.
//
// A row trigger rejects them. It works with each wrapper and for each role, and it lets an UPDATE of a partitioned table pass
// that changes no row of a foreign partition.

const (
	// rejectedPrefix begins the message of each error that the sweep makes the server raise.
	rejectedPrefix = "fencepost: "
	// foreignRemedy says why a foreign table cannot be written, and what helps.
	foreignRemedy = "because the rows of a foreign table are on a real server, which has no copy. " + allowRemedy
)

// exposedQuery lists the foreign tables that can be written. PostgreSQL 14 and 15 can truncate one, but have no trigger for that.
// The name of the trigger lets it fire after the user's own.
const exposedQuery = `
SELECT * FROM (
	SELECT c.oid::regclass AS rel, c.relnamespace, pg_has_role(c.relowner, 'USAGE') AS is_own, g.tgenabled,
		g.tgenabled IS DISTINCT FROM 'A' AND pg_relation_is_updatable(c.oid, false) <> 0 AS is_writable,
		w.fdwhandler::regproc::text ~ 'postgres_fdw_handler$' AND current_setting('server_version_num')::int >= 140000
			AND NOT coalesce('truncatable=false' = ANY (t.ftoptions), false) AS is_truncatable,
		EXISTS (SELECT FROM unnest(t.ftoptions) o WHERE o ~ '^truncatable=') AS has_option
	FROM pg_foreign_table t JOIN pg_class c ON c.oid = t.ftrelid JOIN pg_foreign_server s ON s.oid = t.ftserver
		JOIN pg_foreign_data_wrapper w ON w.oid = s.srvfdw LEFT JOIN pg_trigger g ON g.tgrelid = c.oid AND g.tgname = 'zz_fencepost'
	WHERE w.fdwhandler <> 0 OFFSET 0
) f WHERE is_writable OR is_truncatable`

// dblinkQuery lists the dblinkFunctions that still reach other servers.
const dblinkQuery = `
SELECT oid, proname, pronamespace, pg_has_role(proowner, 'USAGE') AS is_own FROM pg_proc
WHERE proname IN ('dblink', 'dblink_exec', 'dblink_open', 'dblink_send_query') AND probin ~ 'dblink$'`

// dblinkCallerQuery returns a function that calls one of those. The proxy does not see that call.
const dblinkCallerQuery = `
SELECT oid::regproc FROM pg_proc WHERE probin IS NULL AND prosrc ~* '\mdblink(_exec|_open|_send_query)?\s*\(' AND EXISTS (` + dblinkQuery + `) LIMIT 1`

// protectBlock is PL/pgSQL that protects the foreign tables and replaces dblink, as far as the current role may. A superuser puts the trigger's function in
// pg_catalog, where migration tools do not look.
const protectBlock = `
DECLARE
	f record;
	home regnamespace;
BEGIN
	IF current_setting('fencepost.protecting', true) = 'on' OR NOT EXISTS (SELECT FROM pg_foreign_table) AND NOT EXISTS (` + dblinkQuery + `) THEN
		RETURN;
	END IF;
	PERFORM set_config('fencepost.protecting', 'on', true);
	FOR f IN SELECT * FROM (` + dblinkQuery + `) d WHERE is_own LOOP
		EXECUTE format('CREATE OR REPLACE FUNCTION %s.%I(%s) RETURNS %s LANGUAGE plpgsql AS %L',
			f.pronamespace::regnamespace, f.proname, pg_get_function_arguments(f.oid), pg_get_function_result(f.oid),
			$body$BEGIN RAISE insufficient_privilege USING MESSAGE = '` + rejectedPrefix + whyDblink + `'; END$body$);
	END LOOP;
	FOR f IN ` + exposedQuery + ` LOOP
		BEGIN
			IF f.is_writable AND f.tgenabled IS NULL THEN
				home := (SELECT oid FROM pg_namespace WHERE has_schema_privilege(oid, 'CREATE') AND has_schema_privilege(oid, 'USAGE') AND nspname !~ '^pg_t'
					ORDER BY nspname <> 'pg_catalog', oid <> f.relnamespace, oid LIMIT 1);
				CONTINUE WHEN home IS NULL;
				IF to_regproc(home || '.fencepost_reject_write') IS NULL THEN
					EXECUTE format('CREATE FUNCTION %s.fencepost_reject_write() RETURNS trigger LANGUAGE plpgsql AS %L', home, $body$BEGIN
						RAISE insufficient_privilege USING MESSAGE = format('` + rejectedPrefix + `a write to %I.%I was rejected, ` + foreignRemedy + `', TG_TABLE_SCHEMA, TG_TABLE_NAME);
					END$body$);
				END IF;
				EXECUTE format('CREATE TRIGGER zz_fencepost BEFORE INSERT OR UPDATE OR DELETE ON %s FOR EACH ROW EXECUTE FUNCTION %s.fencepost_reject_write()', f.rel, home);
			END IF;
			IF f.is_own AND f.is_writable THEN
				EXECUTE format('ALTER FOREIGN TABLE %s ENABLE ALWAYS TRIGGER zz_fencepost', f.rel);
			END IF;
			IF f.is_own AND f.is_truncatable THEN
				EXECUTE format('ALTER FOREIGN TABLE %s OPTIONS (%s truncatable ''false'')', f.rel, CASE WHEN f.has_option THEN 'SET' ELSE 'ADD' END);
			END IF;
		EXCEPTION WHEN insufficient_privilege THEN
			NULL;
		END;
	END LOOP;
	PERFORM set_config('fencepost.protecting', 'off', true);
END`

const protectStatement = "DO $protect$" + protectBlock + "$protect$"

// watchStatement protects the foreign tables again after any user's change of the schema. Only a superuser may create an
// event trigger. As a member of an extension it stays out of pg_dump, with which some migration tools write the schema to a file.
const watchStatement = `DO $watch$ BEGIN
	IF current_setting('is_superuser') = 'on' AND to_regproc('pg_catalog.fencepost_protect') IS NULL THEN
		SET LOCAL session_replication_role = replica; -- the user's event triggers do not fire
		CREATE FUNCTION pg_catalog.fencepost_protect() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
			AS $protect$` + protectBlock + `$protect$;
		CREATE EVENT TRIGGER fencepost_protect ON ddl_command_end EXECUTE FUNCTION pg_catalog.fencepost_protect();
		ALTER EVENT TRIGGER fencepost_protect ENABLE ALWAYS;
		ALTER EXTENSION plpgsql ADD EVENT TRIGGER fencepost_protect;
	END IF;
END $watch$`

// leakQuery returns the first tables that are still exposed, and how many there are.
const leakQuery = `SELECT rel, count(*) OVER () FROM (` + exposedQuery + `) e ORDER BY rel::text LIMIT 10`

// unprotectedQuery returns the tables without the trigger that the user can write: foreign ones, and those that have them as partitions.
// The search path of the program is not known, so a name without a schema is taken for the table in public, or for the only one.
const unprotectedQuery = `
SELECT DISTINCT n.nspname, c.relname, n.nspname = 'public' OR NOT EXISTS (SELECT FROM pg_class o WHERE o.relname = c.relname AND o.oid <> c.oid)
FROM (` + exposedQuery + `) e, LATERAL (SELECT e.rel UNION SELECT relid FROM pg_partition_ancestors(e.rel)) t
	JOIN pg_class c ON c.oid = t.rel JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE is_writable AND tgenabled IS DISTINCT FROM 'O' AND has_table_privilege(c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE')`

// Protect leads the clone's functions to the run's slots, and makes the foreign tables reject writes. Where the URL's user may not do
// that, confineQuery rejects the statements that name such a table.
func (c *Clone) Protect(ctx context.Context) error {
	return c.with(ctx, func(conn *pgconn.PgConn) error {
		if err := cmp.Or(c.readExisting(ctx, conn), c.renameInStored(ctx, conn)); err != nil && code(err) != noPrivilege {
			return cmp.Or(context.Cause(ctx), fmt.Errorf("cannot give the run its own replication slots: %s", reason(err)))
		}
		if c.source.allowsForeignWrites {
			return nil
		}
		rows, err := protect(ctx, conn)
		if err != nil {
			return cmp.Or(context.Cause(ctx), fmt.Errorf("cannot keep writes away from foreign tables: %s; --allow-foreign-writes goes on without that", reason(err)))
		}
		var tables []unprotected
		for _, row := range rows {
			tables = append(tables, unprotected{schema: row[0], name: row[1], isVisible: row[2] == "t"})
		}
		c.unprotected.Store(tables)
		return checkDblink(ctx, conn)
	})
}

// checkDblink returns an error if a function of the clone can write through dblink, which only the extension's owner can replace.
func checkDblink(ctx context.Context, conn *pgconn.PgConn) error {
	rows, err := query(ctx, conn, dblinkCallerQuery)
	if err != nil || len(rows) == 0 {
		return err
	}
	return fmt.Errorf("function %s calls dblink, and so may write to a real server in each run. With a superuser in the URL, the sweep rejects those calls; %s",
		text.Printable(rows[0][0]), allowRemedy)
}

// protect returns the rows of unprotectedQuery. A user without foreign tables needs no right to use PL/pgSQL.
func protect(ctx context.Context, conn *pgconn.PgConn) ([][]string, error) {
	rows, err := query(ctx, conn, "SELECT 1 WHERE current_setting('is_superuser') = 'on' OR EXISTS (SELECT FROM pg_foreign_table)")
	if len(rows) == 0 {
		return nil, err
	}
	if err := execute(ctx, conn, watchStatement+";"+protectStatement); err != nil {
		return nil, err
	}
	return query(ctx, conn, unprotectedQuery)
}

// Leaks returns a sentence for each way by which a write can leave the clone in spite of Protect.
func (c *Clone) Leaks(ctx context.Context) (leaks []string) {
	if c.source.allowsForeignWrites {
		return nil
	}
	c.with(ctx, func(conn *pgconn.PgConn) error { // the server of a run may have stopped
		rows, err := query(ctx, conn, dblinkQuery)
		if len(rows) > 0 {
			leaks = append(leaks, "the database has the extension dblink. What a function or a view writes with it reaches a real server in each run, and is not compared")
		}
		if err != nil {
			return err
		}
		rows, err = query(ctx, conn, leakQuery)
		if len(rows) > 0 {
			leaks = append(leaks, exposedText(rows))
		}
		return err
	})
	return leaks
}

// exposedText warns of the rows of leakQuery.
func exposedText(rows [][]string) string {
	var names []string
	for _, row := range rows {
		names = append(names, row[0])
	}
	all, _ := strconv.Atoi(rows[0][1])
	names = text.AppendMore(names, all-len(rows))
	return "the sweep cannot stop every write to foreign table " + text.JoinAnd(names) + ", whose rows are on a real server: a view, a trigger or a function may reach them. " +
		"It goes by the name in a statement, so write the schema before another table with that name. A superuser in the URL avoids both"
}
