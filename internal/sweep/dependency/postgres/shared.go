package postgres

import (
	"context"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// This file notices changes of what all databases of a server share. No clone can hold these, and a function can make them
// without a statement that the proxy sees.

// sharedQuery returns a name and a value for each role, and for each property and each replication slot of the user's database.
const sharedQuery = `
SELECT format('role %I', rolname), concat(r, array(SELECT roleid FROM pg_auth_members WHERE member = r.oid ORDER BY 1)) FROM pg_roles r
UNION ALL
SELECT format('the owner, a grant or a limit of database %I', datname), concat_ws(' ', datdba, datacl, datconnlimit, datallowconn, datistemplate)
FROM pg_database WHERE datname = $1
UNION ALL
SELECT format('replication slot %I', slot_name), plugin FROM pg_replication_slots
WHERE NOT temporary AND coalesce(database, $1) = nullif($1, '') AND slot_name !~ '` + prefixPattern + `'
UNION ALL
SELECT format('the setting %s of %s', split_part(c, '=', 1), coalesce('database ' || quote_ident(datname), 'all databases'))
	|| coalesce(' for role ' || nullif(setrole, 0)::regrole, ''), c
FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) c WHERE datname = $1 OR setdatabase = 0 AND setrole = 0`

// systemQuery returns the same for ALTER SYSTEM. Only a superuser may run it.
const systemQuery = `SELECT format('the setting %s of the server', name), setting FROM pg_file_settings WHERE sourcefile ~ 'postgresql\.auto\.conf$'`

func (s *Source) readShared(ctx context.Context, conn *pgconn.PgConn) (map[string]string, error) {
	rows, err := query(ctx, conn, sharedQuery, s.watched)
	if err != nil {
		return nil, err
	}
	system, err := query(ctx, conn, systemQuery)
	if err != nil && code(err) != noPrivilege {
		return nil, err
	}
	values := map[string]string{}
	for _, row := range slices.Concat(rows, system) {
		values[row[0]] = row[1]
	}
	return values, nil
}

func (s *Source) RememberShared(ctx context.Context, isOfRun bool) (err error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	if !isOfRun {
		s.watched = s.config.Database
	}
	s.shared, err = s.readShared(ctx, s.conn)
	return err
}

func (s *Source) SharedChanges(ctx context.Context) (changes []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := s.connectOutside(ctx)
	if err != nil {
		return nil, s.explainConnect(err)
	}
	defer disconnect(conn)
	now, err := s.readShared(ctx, conn)
	if err != nil {
		return nil, err
	}
	all := maps.Clone(now)
	maps.Copy(all, s.shared)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		before, existed := s.shared[name]
		switch value, exists := now[name]; {
		case !existed:
			changes = append(changes, name+" was created")
		case !exists:
			changes = append(changes, name+" was removed")
		case value != before:
			changes = append(changes, name+" was changed")
		}
	}
	return changes, nil
}
