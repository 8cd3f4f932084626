package postgres

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A Clone is the database of one run.
type Clone struct {
	name        string
	prefix      string // of its slots and prepared transactions
	existing    existing
	readers     readerNames
	uncopied    []string // what the user's database has and the clone lacks, such as "the setting app.tenant"
	source      *Source
	large       *largeTables
	unprotected atomic.Value // a []unprotected, since Protect

	mu   sync.Mutex
	conn *pgconn.PgConn
}

func (c *Clone) Name() string { return c.name }

func (c *Clone) Uncopied() string {
	var parts []string
	if len(c.uncopied) > 0 {
		parts = append(parts, database.ListNames(c.uncopied)+", which the URL's user cannot copy. A superuser can")
	}
	if slots := c.existing.lateSlots(); len(slots) > 0 {
		parts = append(parts, "replication slot "+database.ListNames(slots)+" until a statement names it. The slot then has no earlier changes")
	}
	return strings.Join(parts, ". They also lack ")
}

// with calls f with the connection to the clone.
func (c *Clone) with(ctx context.Context, f func(*pgconn.PgConn) error) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == nil || c.conn.IsClosed() || execute(ctx, c.conn, ";") != nil {
		disconnect(c.conn)
		if c.conn, err = c.source.connect(ctx, c.name); err != nil {
			return errors.New(reason(err))
		}
	}
	if err = f(c.conn); err != nil {
		disconnect(c.conn) // ends its transaction
	}
	return err
}

func (c *Clone) Disconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	disconnect(c.conn)
}

func (c *Clone) Drop() {
	c.Disconnect()
	c.source.release(c.name) // at once, because other runs may need its slots
	c.source.drop(context.Background(), c.name)
}

const raiseQuery = `
SELECT setval(id, next + 999 * increment_by) FROM (
	SELECT format('%I.%I', schemaname, sequencename) AS id, coalesce(last_value + increment_by, start_value) AS next, increment_by, max_value
	FROM pg_sequences WHERE schemaname !~ '^pg_' AND increment_by BETWEEN 1 AND 1000000
		AND coalesce(last_value, start_value) < max_value::numeric - 1000000 AND has_schema_privilege(schemaname, 'USAGE') OFFSET 0
) s WHERE has_sequence_privilege(id, 'UPDATE')`

// RaiseSequences makes each sequence skip 1000 values, unless it is near its end.
func (c *Clone) RaiseSequences(ctx context.Context) error {
	return c.with(ctx, func(conn *pgconn.PgConn) error {
		if err := execute(ctx, conn, raiseQuery); err != nil {
			return fmt.Errorf("cannot raise the sequences: %s", reason(err))
		}
		return nil
	})
}

func (c *Clone) Replace(ctx context.Context, r database.Replacement) (rows int, err error) {
	err = c.with(ctx, func(conn *pgconn.PgConn) error {
		relations, err := listRelations(ctx, conn)
		i := slices.IndexFunc(relations, func(t relation) bool { return t.Name == r.Table })
		if err != nil || i < 0 {
			return err
		}
		if err := execute(ctx, conn, "BEGIN; SET LOCAL lock_timeout = '1s'"); err != nil {
			return err
		}
		changed, err := query(ctx, conn, fmt.Sprintf("UPDATE %s SET %s = $2 WHERE %[2]s = $1 RETURNING %[2]s = $2", relations[i].from, quote(r.Column)), r.Old, r.New)
		if err != nil {
			return errors.New(reason(err))
		}
		if slices.ContainsFunc(changed, func(row []string) bool { return row[0] != "t" }) {
			return database.ErrOverwritten
		}
		rows = len(changed)
		return execute(ctx, conn, "COMMIT")
	})
	return rows, err
}

// Without row_security a policy is an error, and does not hide rows.
const beginSnapshot = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL lock_timeout = '200ms'; SET LOCAL row_security = off`

// columnsQuery lists the columns of the tables, and whether the user has any privilege on the table. A partition is a part of its table.
const columnsQuery = `
WITH generated AS (
	SELECT adrelid AS rel, adnum AS num, adbin::text ~ ':funcid 1574 ' AS serial FROM pg_attrdef WHERE adbin::text ~ '{FUNCEXPR'
	UNION ALL SELECT attrelid, attnum, true FROM pg_attribute WHERE attidentity <> ''
), keys AS (
	SELECT DISTINCT ON (indrelid) indrelid AS rel, (indkey::int2[])[:indnkeyatts - 1] AS nums FROM pg_index
	WHERE indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL AND indrelid >= 16384
	ORDER BY indrelid, EXISTS (SELECT FROM generated WHERE rel = indrelid AND num = ANY (indkey)), indisprimary DESC, indexrelid
), targets AS (
	SELECT DISTINCT ON (conrelid, num) conrelid AS rel, num, nspname, relname, attname
	FROM pg_constraint f CROSS JOIN unnest(conkey, confkey) AS pair (num, target) JOIN pg_class c ON c.oid = confrelid
		JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = confrelid AND attnum = target
	WHERE contype = 'f' AND NOT relispartition ORDER BY conrelid, num, cardinality(conkey), conname
)
SELECT n.nspname, c.relname, c.relkind, a.attname,
	EXISTS (SELECT FROM generated WHERE rel = c.oid AND num = a.attnum AND serial), a.attnum = ANY (k.nums), a.atttypid = 'pg_catalog.money'::regtype,
	has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT, INSERT, UPDATE, DELETE'),
	EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indnkeyatts = 1 AND indkey[0] = a.attnum), t.nspname, t.relname, t.attname
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace LEFT JOIN keys k ON k.rel = c.oid
	JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
	LEFT JOIN targets t ON t.rel = c.oid AND t.num = a.attnum
WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
	AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
ORDER BY n.nspname, c.relname, a.attnum`

func (c *Clone) Tables(ctx context.Context, skip func(table string) bool) (tables []database.Table, err error) {
	err = c.with(ctx, func(conn *pgconn.PgConn) error {
		tables, err = readTables(ctx, conn, skip, func(t relation) (bool, error) { return c.isUntouched(ctx, conn, t) })
		return err
	})
	if code(err) == lockNotAvailable {
		err = database.ErrLocked
	} else if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = database.ErrSlow
	}
	if err != nil {
		return nil, err
	}
	return tables, nil
}

// readTables reads one snapshot. It does not read the rows of a table that isUntouched selects.
func readTables(ctx context.Context, conn *pgconn.PgConn, skip func(table string) bool, isUntouched func(relation) (bool, error)) (tables []database.Table, err error) {
	if err := execute(ctx, conn, beginSnapshot); err != nil {
		return nil, err
	}
	relations, err := listRelations(ctx, conn)
	if err != nil {
		return nil, err
	}
	var size database.Size
	for _, r := range relations {
		if skip != nil && skip(r.Name) {
			continue
		}
		table := r.Table
		if table.Unreadable { // no error, because it may belong to another service
			tables = append(tables, table)
			continue
		}
		table.Untouched, err = isUntouched(r)
		if err == nil && !table.Untouched {
			err = readRows(ctx, conn, &table, r.selectAll(), &size)
		}
		switch {
		case code(err) == lockNotAvailable:
			return nil, fmt.Errorf("%w: %q", database.ErrLocked, table.Name)
		case err != nil && ctx.Err() != nil:
			return nil, err
		case isRowSecurity(err):
			return nil, fmt.Errorf("cannot read table %q, because row-level security would hide rows: "+
				"put a superuser or a role with BYPASSRLS in the URL, or leave the table out with --ignore", table.Name)
		case err != nil:
			return nil, fmt.Errorf("cannot read table %q: %s; --ignore leaves a table out", table.Name, reason(err))
		}
		tables = append(tables, table)
	}
	return tables, execute(ctx, conn, "ROLLBACK")
}

// isRowSecurity goes by the server's routine, because the code is that of any missing privilege, and the message may be translated.
func isRowSecurity(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Routine == "check_enable_rls"
}

// A relation is a table without rows, and the parts of the statement that reads them.
type relation struct {
	database.Table
	columns, from string
}

func (r relation) selectAll() string {
	return fmt.Sprintf("SELECT %s FROM %s LIMIT %d", r.columns, r.from, database.MaxRows+1)
}

func listRelations(ctx context.Context, conn *pgconn.PgConn) (all []relation, err error) {
	const statement = "columns"
	if conn.CustomData()[statement] == nil { // each look at the tables runs the query, and planning is half of its cost
		if _, err := conn.Prepare(ctx, statement, columnsQuery, nil); err != nil {
			return nil, err
		}
		conn.CustomData()[statement] = true
	}
	columns, err := textRows(conn.ExecPrepared(ctx, statement, nil, nil, nil))
	for err == nil && len(columns) > 0 {
		r := firstRelation(columns)
		all, columns = append(all, r), columns[len(r.Columns):]
	}
	return all, err
}

// firstRelation returns the first table in the rows of columnsQuery.
func firstRelation(columns [][]string) (r relation) {
	schema, name, kind := columns[0][0], columns[0][1], columns[0][2]
	r.Name, r.Unreadable = tableName(schema, name), columns[0][7] != "t"
	separator := ""
	for _, c := range columns {
		if c[0] != schema || c[1] != name {
			break
		}
		column := database.Column{Name: c[3], Generated: c[4] == "t", Key: c[5] == "t", Primary: c[8] == "t"}
		if c[11] != "" {
			column.References = database.Target{Table: tableName(c[9], c[10]), Column: c[11]}
		}
		r.Columns = append(r.Columns, column)
		r.columns, separator = r.columns+separator+quote(c[3]), ", "
		if isMoney := c[6] == "t"; isMoney {
			r.columns += "::numeric"
		}
	}
	if r.from = quote(schema) + "." + quote(name); kind == "r" {
		r.from = "ONLY " + r.from // a table that inherits from it is read by itself
	}
	return r
}

func tableName(schema, name string) string {
	if schema == "public" {
		return name
	}
	return schema + "." + name
}

func readRows(ctx context.Context, conn *pgconn.PgConn, table *database.Table, sql string, size *database.Size) error {
	result := conn.ExecParams(ctx, sql, nil, nil, nil, nil)
	fields := slices.Clone(result.FieldDescriptions()) // for a domain they have the base type
	for i, f := range fields {
		c := &table.Columns[i]
		c.Integer = slices.Contains([]uint32{pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID}, f.DataTypeOID)
		c.Numeric = c.Integer || slices.Contains([]uint32{pgtype.NumericOID, pgtype.Float4OID, pgtype.Float8OID}, f.DataTypeOID)
	}
	for result.NextRow() {
		values := slices.Clone(result.Values())
		for i, value := range values {
			if fields[i].DataTypeOID == pgtype.ByteaOID && len(value) >= len(`\x`) {
				values[i], _ = hex.AppendDecode([]byte{}, value[len(`\x`):])
			}
		}
		if err := size.Add(table, values); err != nil {
			return err
		}
	}
	_, err := result.Close()
	return err
}
