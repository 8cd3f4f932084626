//go:build unix

package dependency

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func wantRows(t *testing.T, url, sql string, want ...string) {
	t.Helper()
	if got, err := servertest.Query(url, sql); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s: rows %q and error %v, want %q", sql, got, err, want)
	}
}

// keepsServer returns a function that closes a Server, and checks that the slots, the prepared transactions and the user's rows are as they are now.
func keepsServer(t *testing.T, pg *servertest.Postgres, url string) func(*Server, ...*Proxy) {
	const state = `SELECT concat_ws(' ', slot_name, database, restart_lsn, confirmed_flush_lsn) FROM pg_replication_slots
		UNION ALL SELECT concat_ws(' ', gid, database) FROM pg_prepared_xacts UNION ALL SELECT a::text FROM accounts a ORDER BY 1`
	before, names := servertest.MustQuery(t, url, state), databases(t, pg)
	return func(s *Server, runs ...*Proxy) {
		t.Helper()
		for _, p := range runs {
			check(t, p.Close())
		}
		check(t, s.Close())
		wantRows(t, url, state, before...)
		if got := databases(t, pg); !slices.Equal(got, names) {
			t.Errorf("the server has the databases %q, want %q", got, names)
		}
	}
}

const slotObjects = `; CREATE PUBLICATION events FOR TABLE accounts; CREATE VIEW lag AS SELECT slot_name, active FROM pg_replication_slots;
	CREATE FUNCTION forget(slot text) RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM pg_drop_replication_slot(slot); END'`

// stream starts to read a slot, and leaves the connection open.
func stream(t *testing.T, url, slot string) *pgx.Conn {
	t.Helper()
	conn := connect(t, url+"&replication=database")
	conn.PgConn().Frontend().Send(&pgproto3.Query{String: "START_REPLICATION SLOT " + slot + " LOGICAL 0/0 (proto_version '1', publication_names 'events')"})
	check(t, conn.PgConn().Frontend().Flush())
	m, err := conn.PgConn().ReceiveMessage(t.Context())
	if _, ok := m.(*pgproto3.CopyBothResponse); !ok {
		t.Fatalf("START_REPLICATION returns %+v and error %v", m, err)
	}
	return conn
}

func testSlots(t *testing.T, pg *servertest.Postgres) {
	const list = "SELECT slot_name FROM pg_replication_slots ORDER BY 1"
	shop := path.Base(pg.NewDatabase(t, accounts+slotObjects))
	url, long := pg.URL(servertest.Admin, shop), strings.Repeat("x", 62)
	servertest.MustQuery(t, url, "SELECT pg_create_logical_replication_slot('relay', 'pgoutput'), pg_create_physical_replication_slot('standby', true), "+
		"pg_create_physical_replication_slot('"+long+"1', true)")
	t.Cleanup(func() {
		servertest.MustQuery(t, url, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
	})

	t.Run("parallel runs", func(t *testing.T) {
		end, server := keepsServer(t, pg, url), open(t, "DB="+url, Options{})
		runs := []*Proxy{start(t, server, Run{}), start(t, server, Run{})}
		for _, p := range runs {
			db := p.Vars(1)["DB"]
			wantRows(t, db, list)
			conn := connect(t, strings.Replace(db, p.Vars(1)["DB.database"], shop, 1))
			// find has the query of Debezium, and pgx prepares it only once.
			find := func(database string) (active []bool) {
				rows, _ := conn.Query(t.Context(), "select active from pg_replication_slots where slot_name = $1 and database = $2 and plugin = $3", "debezium", database, "pgoutput")
				active, err := pgx.CollectRows(rows, pgx.RowTo[bool])
				check(t, err)
				return active
			}
			if got := find(shop); len(got) > 0 {
				t.Errorf("a new run has the slots %v", got)
			}
			const create = `CREATE_REPLICATION_SLOT "debezium"  LOGICAL pgoutput`
			wantRows(t, db+"&replication=database", create, "debezium")
			_, err := servertest.Query(db+"&replication=database", create)
			wantErrorWith(t, "a second slot", err, `replication slot "debezium" already exists`)
			stream(t, db, "Debezium")
			if got := fmt.Sprint(find(shop), find(p.Vars(1)["DB.database"]), find("other")); got != "[true] [true] []" {
				t.Errorf("by the two names of the database and by another, the slot is %s", got)
			}
			wantRows(t, db, "SELECT slot_name FROM pg_create_physical_replication_slot(immediately_reserve => true, slot_name => 'wal')", "wal")
			wantRows(t, db, "SELECT pg_create_physical_replication_slot('spare')", "(spare,)")
			wantRows(t, db, list, "debezium", "spare", "wal")
		}
		wantOutside(t, server)
		end(server, runs...)
	})

	t.Run("the user's slots", func(t *testing.T) {
		end, server := keepsServer(t, pg, url), open(t, "DB="+url, Options{})
		p := start(t, server, Run{})
		db := p.Vars(1)["DB"]
		conn := connect(t, db)
		_, err := servertest.Query(db, "SELECT pg_drop_replication_slot('re' || 'lay')")
		wantErrorWith(t, "a computed name", err, `replication slot "relay" does not exist`)
		check(t, exec(conn, "SELECT pg_replication_slot_advance($1, pg_current_wal_lsn())", "standby"))
		check(t, exec(conn, "SELECT pg_drop_replication_slot($1)", long+"1"))
		_, err = servertest.Query(db+"&replication=database", "DROP_REPLICATION_SLOT "+long+"1_truncated")
		wantErrorWith(t, "a long name", err, "does not exist")
		check(t, exec(conn, "SELECT pg_drop_replication_slot($1)", "standby"))
		for _, sql := range []string{
			"SELECT slot_name FROM pg_replication_slots WHERE slot_name = 'relay' AND database = current_database()",
			`SELECT s.slot_name FROM "pg_catalog"."pg_replication_slots" s JOIN pg_database d ON d.oid = s.datoid`,
			"SELECT pg_catalog.pg_replication_slots.slot_name FROM (SELECT 1) one, PG_CATALOG.pg_replication_slots",
			"TABLE pg_replication_slots", "SELECT * FROM lag WHERE slot_name = 'relay'",
		} {
			wantRows(t, db, sql, "relay")
		}
		for protocol, send := range protocols {
			for _, sql := range []string{
				"SELECT pg_catalog.PG_DROP_REPLICATION_SLOT ( /* the slot */ 'relay' )",
				"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
				"SELECT pg_drop_replication_slot(concat('re', (ARRAY['x', 'lay'])[2]))",
				"SELECT pg_drop_replication_slot((pg_copy_logical_replication_slot('relay', 'twin')).slot_name), forget('relay')",
				"DO $$ DECLARE v record; s record; BEGIN FOR v IN SELECT slot_name FROM pg_replication_slots LOOP PERFORM pg_drop_replication_slot(v.slot_name); END LOOP; END $$",
				"DO $$ BEGIN EXECUTE format('SELECT pg_drop_replication_slot(%L)', 'relay'); END $$",
				"DO $$ BEGIN EXECUTE 'SELECT pg_drop_replication_slot(''' || 'relay' || ''')'; END $$",
			} {
				if err := send(conn, t, sql); err != nil {
					t.Fatalf("%s, %s: %v", protocol, sql, err)
				}
				wantRows(t, db, list)
				check(t, exec(conn, "SELECT FROM pg_create_logical_replication_slot($1, $2)", "relay", "pgoutput"))
			}
		}
		wantRows(t, db+"&replication=database", "DROP_REPLICATION_SLOT relay WAIT")
		wantRows(t, db, list)
		wantRows(t, db, "GRANT EXECUTE ON FUNCTION pg_drop_replication_slot(name), pg_replication_slot_advance(name, pg_lsn) TO billing; WITH t(function) AS (SELECT 'FROM pg_replication_slots') TABLE t", "FROM pg_replication_slots")
		wantOutside(t, server)
		end(server, p)
	})

	t.Run("slots that no statement names", func(t *testing.T) {
		url := pg.URL(servertest.Admin, path.Base(pg.NewDatabase(t, accounts+`;
			CREATE FUNCTION changes() RETURNS SETOF text LANGUAGE sql AS $$SELECT data FROM pg_logical_slot_get_changes('polled', NULL, NULL)$$`)))
		servertest.MustQuery(t, url, "SELECT pg_create_logical_replication_slot(unnest('{polled,late}'::name[]), 'test_decoding')")
		var notice string
		end, server := keepsServer(t, pg, url), open(t, "DB="+url, Options{Notice: func(s string) { notice += s }})
		p := start(t, server, Run{})
		wantRows(t, p.Vars(1)["DB"], "DELETE FROM accounts")
		wantRows(t, p.Vars(1)["DB"], "SELECT count(*) FROM changes() c WHERE c ~ 'DELETE'", "1")
		if !strings.Contains(notice, "lack replication slot late until") {
			t.Errorf("notice %q, want the other slot", notice)
		}
		end(server, p)
	})

	t.Run("a slot of --setup, and a long name", func(t *testing.T) {
		end, server := keepsServer(t, pg, url), open(t, "DB="+url, Options{})
		p := start(t, server, Run{})
		servertest.MustQuery(t, p.Vars(0)["DB"], "SELECT pg_create_logical_replication_slot('of_setup', 'pgoutput')")
		check(t, p.Protect(t.Context()))
		db := p.Vars(1)["DB"]
		stream(t, db, "of_setup")
		wantRows(t, db+"&replication=database", "CREATE_REPLICATION_SLOT "+long+"2 LOGICAL pgoutput", long+"2")
		wantRows(t, db, "SELECT slot_name FROM lag ORDER BY 1", "of_setup", long+"2")
		wantRows(t, db, "SELECT forget('"+long+"2')", "")
		end(server, p)
	})

	t.Run("a URL's user without REPLICATION", func(t *testing.T) {
		end, server := keepsServer(t, pg, url), open(t, "DB="+pg.URL(servertest.User, shop), Options{})
		p := start(t, server, Run{})
		db := strings.Replace(p.Vars(1)["DB"], servertest.User, servertest.Admin, 1)
		wantRows(t, db+"&replication=database", "CREATE_REPLICATION_SLOT relay LOGICAL pgoutput", "relay")
		stream(t, db, "relay")
		end(server, p)
	})

	t.Run("a drop past the proxy", func(t *testing.T) {
		server := open(t, "DB="+url, Options{})
		servertest.MustQuery(t, start(t, server, Run{}).Vars(0)["DB"], "SELECT pg_drop_replication_slot('relay')")
		wantOutside(t, server, "replication slot relay was removed")
	})
}

func testPrepared(t *testing.T, pg *servertest.Postgres) {
	const list = "SELECT gid FROM pg_prepared_xacts ORDER BY 1"
	url, long := pg.NewDatabase(t, accounts), strings.Repeat("x", 199)
	servertest.MustQuery(t, url, "BEGIN; PREPARE TRANSACTION 'order-1'")
	t.Cleanup(func() { servertest.MustQuery(t, url, "ROLLBACK PREPARED 'order-1'") })
	other := pg.NewDatabase(t, accounts) // one with a prepared transaction cannot be copied
	end, server := keepsServer(t, pg, other), open(t, "DB="+other, Options{})
	runs := []*Proxy{start(t, server, Run{}), start(t, server, Run{})}
	for i, p := range runs {
		setup, db := fmt.Sprint("setup-", i), p.Vars(1)["DB"]
		servertest.MustQuery(t, p.Vars(0)["DB"], "BEGIN; PREPARE TRANSACTION '"+setup+"'")
		check(t, p.Protect(t.Context()))
		conn := connect(t, db)
		for _, send := range protocols {
			check(t, exec(conn, "BEGIN; UPDATE accounts SET balance = balance + 1"))
			check(t, send(conn, t, "prepare transaction 'it''s'"))
			wantRows(t, db, list, "it's", setup)
			check(t, send(conn, t, "COMMIT PREPARED $$it's$$;"))
		}
		check(t, exec(conn, "BEGIN; PREPARE TRANSACTION '"+long+"'"))
		check(t, exec(conn, "BEGIN; DELETE FROM accounts; PREPARE TRANSACTION E'order-1'"))
		wantRows(t, db, list, "order-1", setup, long)
		wantRows(t, db, "ROLLBACK PREPARED '"+long+"'")
		wantRows(t, db, "COMMIT PREPARED '"+setup+"'")
		wantRows(t, db, "SELECT balance FROM accounts", "2")
	}
	end(server, runs...)
}
