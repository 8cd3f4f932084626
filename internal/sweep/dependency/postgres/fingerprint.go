package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// fingerprintQuery has nothing that autovacuum changes, apart from the size. TRUNCATE changes relfilenode.
const fingerprintQuery = `
SELECT CASE WHEN n.nspname = 'public' THEN c.relname ELSE n.nspname || '.' || c.relname END,
	format('%I.%I', n.nspname, c.relname),
	concat_ws(' ', c.relfilenode, c.relrowsecurity,
		ARRAY(SELECT xmin::text FROM pg_policy WHERE polrelid = c.oid ORDER BY oid),
		ARRAY(SELECT enumlabel FROM pg_enum JOIN pg_attribute ON atttypid = enumtypid WHERE attrelid = c.oid ORDER BY 1),
		ARRAY(SELECT xmin::text FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
		ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = c.oid ORDER BY 1),
		ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = c.oid ORDER BY 1),
		ARRAY(SELECT oid FROM pg_trigger WHERE tgrelid = c.oid ORDER BY 1)),
	pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid) + pg_stat_get_tuples_deleted(c.oid),
	pg_relation_size(c.oid) <= $1 AND c.relispopulated
		AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND NOT row_security_active(c.oid)
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'm') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'`

// Fingerprint reads the versions of a small table's rows. For other tables it has only the server's count of writes,
// which comes late, and includes those that were rolled back.
func (s *Source) Fingerprint(ctx context.Context) (map[string]string, error) {
	conn, err := s.connect(ctx, s.Name())
	if err != nil {
		return nil, errors.New(reason(err))
	}
	defer disconnect(conn)
	// With many tables, the server would take longer to compile the query than to run it.
	if err := execute(ctx, conn, "SET jit = off; SET lock_timeout = '1s'"); err != nil {
		return nil, err
	}
	tables, err := query(ctx, conn, fingerprintQuery, strconv.Itoa(database.LargeBytes))
	if err != nil {
		return nil, err
	}
	all := make(map[string]string, len(tables))
	for _, t := range tables {
		name, quoted, definition, writes, mayScan := t[0], t[1], t[2], t[3], t[4] == "t"
		// A table that was large stays so, because autovacuum may shrink it without any write.
		if _, wasUnscanned := s.unscanned.Load(name); wasUnscanned || !mayScan {
			s.unscanned.Store(name, true)
			all[name] = definition + " " + writes
			continue
		}
		rows, err := query(ctx, conn, "SELECT count(*), sum(xmin::text::bigint) FROM ONLY "+quoted)
		if err != nil {
			return nil, err
		}
		all[name] = fmt.Sprint(definition, rows)
	}
	return all, nil
}
