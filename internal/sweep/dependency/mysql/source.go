package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// dropTimeout bounds the time to drop one database.
	dropTimeout = time.Minute
	// spareConnections are left for the copies, for the Observer, and for commands such as --setup.
	spareConnections = 6
	// grantForCopies lets a user create and use the copies.
	grantForCopies = "GRANT ALL ON `fencepost\\_%%`.* TO %s"
)

// A Source is a user's database, and the databases that were made from it.
//
// Their names are fencepost_ID_N, where N is 0 for the copy. While the Source is open it holds the named lock fencepost_ID.
// That tells other sweeps that these databases are in use.
type Source struct {
	target
	url      address.Address
	pool     *sql.DB
	id       string
	identity string // of the server
	free     int    // connections
	grants   grants
	borders  borders
	touched  *database.Touched

	marking sync.Mutex // guards lock, after open
	lock    conn

	reading  sync.Mutex // guards the next four
	schema   *schema    // nil before the first copy
	template string
	lost     []string          // see Clone.lost; of the template
	large    map[string]string // the fingerprints of the template's large tables; nil before the first clone

	count  atomic.Int64
	copies database.Copies
}

// open connects to the server of a URL, and checks that its database can be copied.
func open(ctx context.Context, c database.Config) (database.Database, error) {
	t, err := parseTarget(c.URL)
	if err != nil {
		return nil, err
	}
	s := &Source{target: t, url: c.URL, id: database.NewID(), touched: c.Touched, template: t.database}
	s.borders = borders{original: t.database, dependencies: c.Dependencies, areOpen: c.AllowsForeignWrites, xids: new(xids), hasAccount: s.hasAccount}
	if s.pool, err = newPool(t); err != nil {
		return nil, err
	}
	if s.lock, err = s.connect(ctx); err == nil {
		err = s.inspect(ctx)
	}
	if err == nil {
		return s, nil
	}
	s.Close()
	if code(err) == protocol.ER_MUST_CHANGE_PASSWORD { // MariaDB accepts an expired password, and then no statement
		return nil, s.explainConnect(err)
	}
	return nil, err
}

func (s *Source) Name() string         { return s.database }
func (s *Source) FreeConnections() int { return s.free }

func (s *Source) Host() (string, uint16) { return cmp.Or(s.socket, s.host), s.port }

const inspectQuery = `
SELECT version(), current_user(), @@lower_case_table_names, get_lock(?, 0),
	least(@@max_connections, if(@@max_user_connections > 0, @@max_user_connections, @@max_connections)) - (SELECT count(*) FROM information_schema.processlist)`

func (s *Source) inspect(ctx context.Context) error {
	row, err := s.lock.row(ctx, inspectQuery, s.id)
	if err != nil {
		return err
	}
	lines, err := s.lock.column(ctx, "SHOW GRANTS")
	if err != nil {
		return err
	}
	s.identity = fmt.Sprint(s.Host())
	if identity, err := s.lock.row(ctx, identityQuery); err == nil { // another product with MySQL's protocol may lack the variables
		s.identity = identity[0]
	}
	s.grants = parseGrants(lines)
	s.borders.foldsCase, s.borders.isReadOnly = row[2] != "0", !s.grants.mayChange(s.database)
	s.free, _ = strconv.Atoi(row[4])
	s.free -= spareConnections

	first, _, _ := strings.Cut(row[0], ".")
	if major, _ := strconv.Atoi(first); major < 8 {
		return fmt.Errorf("the server has version %s: want MySQL 8 or later, or MariaDB", row[0])
	}
	at := max(0, strings.LastIndex(row[1], "@"))
	account := quote(row[1][:at]) + "@" + quote(strings.TrimPrefix(row[1][at:], "@"))
	if len(s.grants.missing(s.id+"_0", "CREATE", "DROP", "ALTER", "INSERT", "SELECT")) > 0 {
		return fmt.Errorf("user %q may not create the copies: "+grantForCopies, s.user, account)
	}
	// The server hides triggers from a user without TRIGGER, and the copy would lack them silently.
	if missing := s.grants.missing(s.database, "SELECT", "TRIGGER"); len(missing) > 0 {
		return fmt.Errorf("user %q may not read all of database %q: GRANT SELECT, SHOW VIEW, TRIGGER ON %s.* TO %s", s.user, s.database, quote(s.database), account)
	}
	return nil
}

const unmarkedQuery = `
SELECT schema_name FROM information_schema.schemata WHERE schema_name REGEXP '^` + database.IDPattern + `_[0-9]+$'
	AND is_free_lock(substring_index(schema_name, '_', 2)) ORDER BY 1`

func (s *Source) Unmarked(ctx context.Context) ([]string, error) {
	s.marking.Lock()
	defer s.marking.Unlock()
	if isCluster, _ := s.lock.column(ctx, clusterQuery); len(isCluster) > 0 {
		return nil, nil // the nodes share their databases, and not their locks
	}
	return s.lock.column(ctx, unmarkedQuery)
}

// clusterQuery returns a row on a node of Galera, or of a group with several primaries.
const clusterQuery = `
SHOW GLOBAL VARIABLES WHERE variable_name = 'wsrep_on' AND value = 'ON' OR variable_name = 'group_replication_single_primary_mode' AND value = 'OFF'`

func (s *Source) Mark(ctx context.Context) error {
	s.marking.Lock()
	defer s.marking.Unlock()
	const mark = "SELECT is_used_lock(?) = connection_id() OR get_lock(?, 0)"
	if _, err := s.lock.row(ctx, mark, s.id, s.id); err == nil {
		return nil
	}
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	s.lock.close()
	s.lock = c
	_, err = c.row(ctx, mark, s.id, s.id)
	return err
}

// leftoverTimeout is shorter than dropTimeout, because the start of each sweep waits for it while a leftover stays locked.
const leftoverTimeout = 15 * time.Second

func (s *Source) DropLeftover(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, leftoverTimeout)
	defer cancel()
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	for _, rollback := range strandedRollbacks(ctx, c, name) {
		c.execute(ctx, rollback) // another sweep may have been faster; otherwise the drop fails
	}
	return s.drop(ctx, name)
}

func (s *Source) DropCommand(names []string) string {
	where := fmt.Sprintf("--protocol tcp -h %s -P %d", text.ShellWord(s.host), s.port)
	if s.socket != "" {
		where = "-S " + text.ShellWord(s.socket)
	}
	var statements []string
	for _, name := range names {
		statements = append(statements, "drop database "+name)
	}
	return fmt.Sprintf("mysql %s -u %s -p -e '%s'", where, text.ShellWord(s.user), strings.Join(statements, "; "))
}

func (s *Source) Copy(ctx context.Context) error {
	s.reading.Lock()
	defer s.reading.Unlock()
	if err := s.readSchemaLocked(ctx); err != nil {
		return s.explainCopy(ctx, err)
	}
	copied, err := s.create(ctx)
	if err == nil {
		s.template, s.lost = copied.name, copied.lost
	}
	return err
}

func (s *Source) Clone(ctx context.Context) (database.Clone, error) {
	if err := s.prepare(ctx); err != nil {
		return nil, s.explainCopy(ctx, err)
	}
	return s.create(ctx)
}

// prepare reads what all clones share.
func (s *Source) prepare(ctx context.Context) (err error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	if err = s.readSchemaLocked(ctx); err == nil && s.large == nil {
		s.large, err = s.findLarge(ctx)
	}
	return err
}

// create makes a database from the schema and the rows of the template.
func (s *Source) create(ctx context.Context) (*Clone, error) {
	c := &Clone{name: fmt.Sprintf("%s_%d", s.id, s.count.Add(1)-1), source: s}
	own := s.borders
	own.clone, own.packages = c.name, s.schema.packages()
	c.borders.Store(&own)
	if err := c.build(ctx); err != nil {
		return nil, s.explainCopy(ctx, err)
	}
	return c, nil
}

func (s *Source) explainCopy(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case code(err) == protocol.ER_BINLOG_CREATE_ROUTINE_NEED_SUPER:
		return fmt.Errorf("user %q may not create triggers and functions: SET GLOBAL log_bin_trust_function_creators = 1", s.user)
	case slices.Contains(deniedCodes, code(err)):
		return fmt.Errorf("cannot copy database %q: %w; for the grants, see fencepost docs databases#mysql-and-mariadb", s.database, err)
	}
	return fmt.Errorf("cannot copy database %q: %w", s.database, err)
}

// drop drops a copy. If that fails for one of this Source, Close tries again.
func (s *Source) drop(ctx context.Context, name string) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, dropTimeout)
	defer cancel()
	c, err := s.connect(ctx, shortWaits)
	if err != nil {
		return err
	}
	defer c.close()
	// A prepared transaction cannot be rolled back until the server has ended its session, so the first attempt may miss it.
	for isLocked := true; isLocked; isLocked = isBusy(err) {
		s.unlock(ctx, c, name)
		err = c.execute(ctx, "DROP DATABASE IF EXISTS "+quote(name))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s is still locked after %.0f s, perhaps by a prepared transaction that XA RECOVER lists", name, time.Since(began).Seconds())
	} else if err != nil {
		return err
	}
	s.borders.xids.forget(name)
	s.copies.Remove(name)
	return nil
}

// unlock ends the statements and the prepared transactions in a database, because both keep their locks after their client has left.
func (s *Source) unlock(ctx context.Context, c conn, name string) {
	sessions, _ := c.column(ctx, "SELECT id FROM information_schema.processlist WHERE db = ?", name)
	for _, id := range sessions {
		c.execute(ctx, "KILL "+id) // fails if it has ended, or is another user's
	}
	for _, rollback := range s.borders.xids.rollbacks(name) {
		c.execute(ctx, rollback)
	}
}

func (s *Source) Close() (err error) {
	defer s.pool.Close()
	defer s.lock.close()
	for _, name := range s.copies.Names() {
		if err = cmp.Or(s.drop(context.Background(), name), err); database.IsDown(err) {
			break
		}
	}
	return s.copies.DropError(err, s)
}
