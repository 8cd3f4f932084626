package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// connectTimeout bounds the first connection, for a server that accepts it and says nothing.
	connectTimeout = 10 * time.Second
	// dropTimeout bounds the time to drop one database.
	dropTimeout = time.Minute
	// dropAttempts allows for an autovacuum worker, which only a superuser may end.
	dropAttempts = 3
	// spareConnections are left for the copies, for the Observer, and for commands such as --setup.
	spareConnections = 6
)

// A Source is a user's database, and the databases that were made from it.
//
// Their names are fencepost_ID_N, where N is 0 for the copy. While the Source is open it has a connection with the
// application name fencepost_ID. That tells other sweeps that these databases are in use.
type Source struct {
	config              *pgconn.Config
	url                 address.Address
	allowsForeignWrites bool
	id                  string
	access              []property // the owner and the grants
	settings            []property
	free                int // connections
	slots               slotLimit
	touched             *database.Touched
	shared              map[string]string // see RememberShared
	watched             string            // the database whose properties are among them, or ""
	unscanned           sync.Map          // the names of the tables whose rows Fingerprint does not read

	creating sync.Mutex // guards the next six
	conn     *pgconn.PgConn
	template string
	count    int
	large    *largeTables // nil before the first clone
	readers  readerNames  // the same
	uncopied []string     // the names of properties

	dropping sync.Mutex // is locked while a database is dropped
	copies   database.Copies
}

// open connects to the server of a URL, and checks that its database can be copied.
func open(ctx context.Context, c database.Config) (database.Database, error) {
	config, err := parseConfig(libpqURL(c.URL, slices.Concat(secureParams, ownParams)))
	if err != nil {
		return nil, err
	}
	s := &Source{config: config, url: c.URL, id: database.NewID(), template: config.Database, touched: c.Touched, allowsForeignWrites: c.AllowsForeignWrites}
	config.RuntimeParams["application_name"] = s.id
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if s.conn, err = s.connectOutside(ctx); err != nil {
		return nil, s.explainConnect(err)
	}
	s.pin(s.conn)
	if err := s.inspect(ctx); err != nil {
		disconnect(s.conn)
		return nil, err
	}
	return s, nil
}

func (s *Source) Name() string { return s.config.Database }

func (s *Source) Host() (string, uint16) { return s.config.Host, s.config.Port }

func (s *Source) FreeConnections() int { return s.free }

const inspectQuery = `
SELECT current_setting('server_version_num'), r.rolsuper OR r.rolcreatedb, d.datistemplate OR pg_has_role(d.datdba, 'USAGE'),
	least(current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int,
		CASE WHEN NOT r.rolsuper THEN nullif(r.rolconnlimit, -1) END) - (SELECT count(datid) FROM pg_stat_activity)
FROM pg_roles r LEFT JOIN pg_database d ON d.datname = $1 WHERE r.rolname = current_user`

func (s *Source) inspect(ctx context.Context) error {
	db, user := s.config.Database, s.config.User
	rows, err := query(ctx, s.conn, inspectQuery, db)
	if err == nil {
		err = s.readProperties(ctx)
	}
	if err != nil || len(rows) != 1 {
		return fmt.Errorf("cannot read the server's catalog: %v", err)
	}
	version, _ := strconv.Atoi(rows[0][0])
	mayCreate, mayCopy := rows[0][1], rows[0][2]
	s.free, _ = strconv.Atoi(rows[0][3])
	s.free -= spareConnections
	switch {
	case version < 130000:
		return fmt.Errorf("the server is PostgreSQL %d: want 13 or later", version/10000)
	case mayCopy == "":
		return fmt.Errorf("database %q does not exist", db)
	case mayCreate != "t":
		return fmt.Errorf("user %q may not create databases, and each run needs a copy of %q: ALTER ROLE %s CREATEDB", user, db, quote(user))
	case mayCopy != "t":
		return fmt.Errorf("user %q may not copy database %q: connect as its owner, or ALTER DATABASE %s IS_TEMPLATE true", user, db, quote(db))
	}
	return nil
}

const unmarkedQuery = `
SELECT datname FROM pg_database d WHERE datname ~ '^` + database.IDPattern + `_[0-9]+$' AND pg_has_role(datdba, 'USAGE')
	AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = left(d.datname, 22)) ORDER BY 1`

func (s *Source) Unmarked(ctx context.Context) (names []string, err error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	rows, err := query(ctx, s.conn, unmarkedQuery)
	for _, row := range rows {
		names = append(names, row[0])
	}
	return names, err
}

func (s *Source) Mark(ctx context.Context) error {
	s.creating.Lock()
	defer s.creating.Unlock()
	return s.reconnectLocked(ctx)
}

// reconnectLocked replaces a connection that the server has closed.
func (s *Source) reconnectLocked(ctx context.Context) (err error) {
	if execute(ctx, s.conn, ";") == nil || ctx.Err() != nil {
		return nil
	}
	var conn *pgconn.PgConn
	if s.template == s.config.Database {
		conn, err = s.connectOutside(ctx) // the user's command may want to drop that database
	} else {
		conn, err = s.connect(ctx, s.template)
	}
	if err != nil {
		return fmt.Errorf("the connection to the server is lost: %w", s.explainConnect(err))
	}
	disconnect(s.conn)
	s.conn = conn
	return nil
}

func (s *Source) DropLeftover(ctx context.Context, name string) error { return s.drop(ctx, name) }

func (s *Source) DropCommand(names []string) string {
	login := fmt.Sprintf("-h %s -p %d -U %s", text.ShellWord(s.config.Host), s.config.Port, text.ShellWord(s.config.User))
	return fmt.Sprintf("for d in %s; do dropdb --force %s $d; done", strings.Join(names, " "), login)
}

func (s *Source) Copy(ctx context.Context) error {
	s.creating.Lock()
	defer s.creating.Unlock()
	name, err := s.createLocked(ctx, s.template)
	if err != nil {
		return err
	}
	if err := s.applyLocked(ctx, name, s.access); err != nil {
		return err
	}
	// The connection moves into the copy, where it is in nobody's way.
	conn, err := s.connect(ctx, name)
	if err != nil {
		return fmt.Errorf("cannot connect to the copy of database %q: %s", s.config.Database, reason(err))
	}
	disconnect(s.conn)
	s.conn, s.template = conn, name
	return nil
}

func (s *Source) createLocked(ctx context.Context, template string) (name string, err error) {
	if err := s.reconnectLocked(ctx); err != nil {
		return "", err
	}
	name = fmt.Sprintf("%s_%d", s.id, s.count)
	s.count++
	err = execute(ctx, s.conn, fmt.Sprintf("CREATE DATABASE %s TEMPLATE %s", quote(name), quote(template)))
	if code(err) != duplicateDatabase && code(err) != objectInUse { // after other errors it may exist
		s.copies.Add(name)
	}
	switch {
	case err == nil:
		return name, nil
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case code(err) == objectInUse:
		return "", fmt.Errorf("cannot copy database %q while others are connected to it: close their connections%s", template, connectedTo(ctx, s.conn, template))
	}
	return "", fmt.Errorf("cannot copy database %q: %s", template, reason(err))
}

func (s *Source) Clone(ctx context.Context) (database.Clone, error) {
	if err := s.awaitSlots(ctx); err != nil {
		return nil, err
	}
	clone, err := s.clone(ctx)
	if err != nil {
		s.slots.leave(0)
	}
	return clone, err
}

func (s *Source) clone(ctx context.Context) (database.Clone, error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	if s.large == nil {
		s.large = s.findLargeLocked(ctx)
	}
	name, err := s.createLocked(ctx, s.template)
	if err != nil {
		return nil, err
	}
	if err := s.applyLocked(ctx, name, slices.Concat(s.access, s.settings)); err != nil {
		return nil, err
	}
	if s.readers == nil {
		if s.readers, err = s.listReaders(ctx, name); err != nil {
			return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("cannot read the copy of database %q: %s", s.config.Database, reason(err)))
		}
	}
	return &Clone{name: name, prefix: prefixOf(name), readers: s.readers, uncopied: slices.Clone(s.uncopied), source: s, large: s.large}, nil
}

// release ends the prepared transactions and drops the slots of a clone, as far as it can. It does not wait for the drop of another clone.
func (s *Source) release(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), dropTimeout)
	defer cancel()
	var slots [][]string
	if conn, err := s.connectOutside(ctx); err == nil {
		defer disconnect(conn)
		slots, _ = query(ctx, conn, slotsQuery, name, prefixOf(name))
		s.rollBackPrepared(ctx, conn, name)
		dropSlots(ctx, conn, name)
	}
	s.slots.leave(len(slots))
}

// drop drops a copy. If that fails for one of this Source, Close tries again.
func (s *Source) drop(ctx context.Context, name string) error {
	s.dropping.Lock()
	defer s.dropping.Unlock()
	ctx, cancel := context.WithTimeout(ctx, dropTimeout)
	defer cancel()
	conn, err := s.connectOutside(ctx)
	if err != nil {
		return s.explainConnect(err)
	}
	defer disconnect(conn)
	if err := s.rollBackPrepared(ctx, conn, name); err != nil {
		return fmt.Errorf("cannot roll back a prepared transaction: %s", reason(err))
	}
	slotsErr := dropSlots(ctx, conn, name)
	sql := "DROP DATABASE IF EXISTS " + quote(name)
	err = execute(ctx, conn, sql+" WITH (FORCE)")
	if code(err) == wrongObjectType { // the program has made it a template
		if err = execute(ctx, conn, "ALTER DATABASE "+quote(name)+" IS_TEMPLATE false"); err == nil {
			err = execute(ctx, conn, sql+" WITH (FORCE)")
		}
	}
	for n := 1; err != nil && n < dropAttempts; n++ {
		err = execute(ctx, conn, sql) // waits for other connections, and ends autovacuum workers
	}
	if err != nil {
		return errors.New(reason(err))
	}
	if slotsErr != nil { // a user who may not drop a slot has dropped the logical ones with the database
		if err := dropSlots(ctx, conn, name); err != nil {
			return err
		}
	}
	s.copies.Remove(name)
	return nil
}

// preparedQuery returns the two statements that end each prepared transaction of a database. Its owner may have been dropped.
const preparedQuery = `
SELECT format('SET ROLE %I', coalesce(owner, session_user)), format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = $1`

// rollBackPrepared ends the prepared transactions of a database, because even FORCE does not drop it with one.
func (s *Source) rollBackPrepared(ctx context.Context, outside *pgconn.PgConn, db string) error {
	statements, err := query(ctx, outside, preparedQuery, db)
	if err != nil || len(statements) == 0 {
		return err
	}
	conn, err := s.connect(ctx, db)
	if err != nil {
		return err
	}
	defer disconnect(conn)
	for _, statement := range statements {
		execute(ctx, conn, statement[0]) // ROLLBACK then says who may end it
		if err := execute(ctx, conn, statement[1]); err != nil {
			return err
		}
	}
	return nil
}

func (s *Source) Close() (err error) {
	s.creating.Lock()
	defer s.creating.Unlock()
	defer disconnect(s.conn)
	for _, name := range slices.Backward(s.copies.Names()) {
		if name == s.template {
			disconnect(s.conn)
		}
		if e := s.drop(context.Background(), name); e != nil {
			err = e
		}
		if database.IsDown(err) {
			break
		}
	}
	return s.copies.DropError(err, s)
}
