package postgres

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file gives each run its own replication slots. Their names are unique in the server, so those of a run have a prefix there.

const (
	// prefixPattern matches the prefix of any run.
	prefixPattern = "^fp_[0-9a-f]{8}_"
	// maxName is the length of PostgreSQL's names, and maxSlotName that of a name which has room for the prefix.
	maxName     = 63
	maxSlotName = maxName - len("fp_01234567_")
	// slotTimeout bounds the creation of a slot, which waits for the open transactions of the whole server.
	slotTimeout = 30 * time.Second
	// releaseTimeout is how long the server may take to notice that the reader of a slot is gone, and releaseInterval the time between two looks.
	releaseTimeout, releaseInterval = 5 * time.Second, 10 * time.Millisecond
)

// prefixOf returns the beginning of the names of a clone's slots and prepared transactions.
func prefixOf(clone string) string {
	return fmt.Sprintf("fp_%08x_", crc32.ChecksumIEEE([]byte(clone)))
}

// existing has what the server had before the program of a run started.
type existing struct {
	mu       sync.Mutex
	long     []string // the slots outside the clone whose names are longer than maxSlotName
	inClone  []string // the slots of --setup
	prepared []string // the ids of the clone's prepared transactions

	copying  sync.Mutex
	uncopied map[string]string // the plugin of each slot of the user that the run has not named yet; "" for a physical one
}

// existingQuery lists the slots that have no prefix, with whether a run can get a copy of each, and the clone's prepared transactions.
const existingQuery = `
SELECT CASE database WHEN current_database() THEN 'clone' END, slot_name::text, NOT temporary AND coalesce(database = $1, true), plugin
FROM pg_replication_slots WHERE slot_name !~ '` + prefixPattern + `'
UNION ALL SELECT 'transaction', gid, NULL, NULL FROM pg_prepared_xacts WHERE database = current_database()`

func (c *Clone) readExisting(ctx context.Context, conn *pgconn.PgConn) error {
	rows, err := query(ctx, conn, existingQuery, c.source.Name())
	e := &c.existing
	e.copying.Lock()
	defer e.copying.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.long, e.inClone, e.prepared, e.uncopied = nil, nil, nil, map[string]string{}
	for _, row := range rows {
		kind, name, hasCopy, plugin := row[0], row[1], row[2] == "t", row[3]
		switch {
		case kind == "transaction":
			e.prepared = append(e.prepared, name)
		case kind == "clone":
			e.inClone = append(e.inClone, name)
		case len(name) > maxSlotName:
			e.long = append(e.long, name)
		}
		if hasCopy {
			e.uncopied[name] = plugin
		}
	}
	return err
}

var hasPrefix = text.Regexp(prefixPattern)

// serverName returns the name that a slot of the run has at the server. A name stays if it has the run's prefix, if --setup has created
// that slot in the clone, or if it is too long and no slot outside the clone has it.
// Parallel runs collide at such a long name.
func (c *Clone) serverName(slot string) string {
	c.existing.mu.Lock()
	defer c.existing.mu.Unlock()
	isFree := !hasPrefix().MatchString(slot) && !slices.Contains(c.existing.long, truncate(slot))
	if strings.HasPrefix(slot, c.prefix) || slices.Contains(c.existing.inClone, slot) || len(slot) > maxSlotName && isFree {
		return slot
	}
	return truncate(c.prefix + slot)
}

// truncate shortens a name as the server does.
func truncate(name string) string { return name[:min(len(name), maxName)] }

// slotVariable names the value in the expression of ownSlot. It is long, as the aliases are, because a variable of PL/pgSQL must not have it.
const slotVariable = "fencepost_slot"

// ownSlot returns serverName as the two halves of an SQL expression, for a name that only the server can compute. That name goes between them.
func (c *Clone) ownSlot() (before, after string) {
	c.existing.mu.Lock()
	defer c.existing.mu.Unlock()
	return fmt.Sprintf(`(SELECT CASE WHEN starts_with(%[1]s, '%[2]s')`+
		` OR %[1]s IN (SELECT fencepost_kept.slot_name FROM pg_catalog.pg_replication_slots fencepost_kept WHERE fencepost_kept.database = current_database())`+
		` OR length(%[1]s) > %[3]d AND %[1]s !~ '%[4]s' AND %[1]s <> ALL ('{%[5]s}')`+
		` THEN %[1]s ELSE ('%[2]s' || %[1]s)::name END FROM (SELECT (`,
		slotVariable, c.prefix, maxSlotName, prefixPattern, strings.Join(c.existing.long, ",")), ")::name) fencepost(" + slotVariable + "))"
}

// slotCommands are the commands of the replication protocol whose second word is a slot.
var slotCommands = []string{"create_replication_slot", "alter_replication_slot", "read_replication_slot", "drop_replication_slot"}

// useOwnSlots returns a query or a command of the replication protocol with the run's slots.
func (c *Clone) useOwnSlots(sql string) (string, error) {
	if err := c.copySlots(sql); err != nil {
		return "", err
	}
	s, at := lexemes(sql), 1
	if s.Has(0, "start_replication", "slot") {
		at = 2
	} else if !s.HasOneOf(0, slotCommands...) {
		return c.rename(sql, 0), nil
	}
	if at == len(s) {
		return sql, nil
	}
	return sql[:s[at].Start] + quote(c.serverName(nameOf(s[at]))) + sql[s[at].End():], nil
}

// copySlots gives the run a slot for each of the user's that a request names for the first time. The others get none, because a server has few slots.
func (c *Clone) copySlots(request string) error {
	e := &c.existing
	e.copying.Lock()
	defer e.copying.Unlock()
	words := strings.FieldsFunc(request, func(r rune) bool { return r >= 0x80 || !sqltext.IsWordByte(byte(r)) })
	for _, name := range slices.Sorted(maps.Keys(e.uncopied)) {
		if !sqltext.IsOneOf(name, words) {
			continue
		}
		err := c.createSlot(c.serverName(name), e.uncopied[name])
		if err != nil && code(err) != noPrivilege && code(err) != duplicateObject { // the program may have a user who can create it
			return fmt.Errorf("cannot copy replication slot %q: %s", name, reason(err))
		}
		delete(e.uncopied, name)
	}
	return nil
}

// lateSlots returns the user's logical slots of which the run has no copy yet.
func (e *existing) lateSlots() (names []string) {
	e.copying.Lock()
	defer e.copying.Unlock()
	for name, plugin := range e.uncopied {
		if plugin != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// createSlot has its own connection, because it may wait.
func (c *Clone) createSlot(name, plugin string) error {
	ctx, cancel := context.WithTimeout(context.Background(), slotTimeout)
	defer cancel()
	conn, err := c.source.connect(ctx, c.name)
	if err != nil {
		return err
	}
	defer disconnect(conn)
	if plugin == "" {
		_, err = query(ctx, conn, "SELECT pg_create_physical_replication_slot($1, true)", name)
	} else {
		_, err = query(ctx, conn, "SELECT pg_create_logical_replication_slot($1, $2)", name, plugin)
	}
	return err
}

// slotsQuery lists the slots of a clone, with the process that reads each.
const slotsQuery = `SELECT slot_name, active_pid FROM pg_replication_slots WHERE database = $1 OR starts_with(slot_name, $2)`

// dropSlots drops the slots of a clone. It tries all of them, and returns the first error.
func dropSlots(ctx context.Context, outside *pgconn.PgConn, clone string) (first error) {
	slots, err := query(ctx, outside, slotsQuery, clone, prefixOf(clone))
	for deadline := time.Now().Add(releaseTimeout); err == nil && time.Now().Before(deadline); {
		i := slices.IndexFunc(slots, func(slot []string) bool { return slot[1] != "" })
		if i < 0 {
			break
		}
		query(ctx, outside, "SELECT pg_terminate_backend($1)", slots[i][1]) // a reader of another user ends with its connection
		time.Sleep(releaseInterval)
		slots, err = query(ctx, outside, slotsQuery, clone, prefixOf(clone))
	}
	for _, slot := range slots {
		if _, err := query(ctx, outside, "SELECT pg_drop_replication_slot($1)", slot[0]); err != nil && code(err) != undefinedObject {
			first = cmp.Or(first, fmt.Errorf("cannot drop replication slot %s: %s", slot[0], reason(err)))
		}
	}
	return cmp.Or(err, first)
}
