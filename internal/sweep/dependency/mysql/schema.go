package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// This file copies a database. MySQL has no statement for that, so each object is created from the text that SHOW CREATE returns.

// A schema has the definitions of the user's database.
type schema struct {
	options  string // of CREATE DATABASE
	tables   []object
	views    []object
	programs []object // routines, and then triggers in the order in which they fire
	uncopied []string // phrases
}

// An object is a table, a sequence, a view, a routine or a trigger.
type object struct {
	kind, name, definition string
	columns                string // of a table, those that store a value
	mode                   string // the sql_mode of a routine or a trigger
	collation              string // of the connection that has created a view, a routine or a trigger. Its texts have that collation
}

func (o object) String() string { return fmt.Sprintf("the %s %q", strings.ToLower(o.kind), o.name) }

func (o object) setCollation() string {
	return "SET collation_connection = " + quoteText(o.collation, true)
}

// objectsQuery lists the kind, the name and the engine of each object.
const objectsQuery = `
SELECT kind, name, engine FROM (
	SELECT if(table_type = 'VIEW', 'VIEW', 'TABLE') kind, CAST(table_name AS BINARY) name, upper(engine) engine, 0 position
	FROM information_schema.tables WHERE table_schema = ?
	UNION ALL SELECT routine_type, CAST(routine_name AS BINARY), '', 1 FROM information_schema.routines WHERE routine_schema = ?
	UNION ALL SELECT 'TRIGGER', CAST(trigger_name AS BINARY), '', 2 + action_order FROM information_schema.triggers WHERE trigger_schema = ?
	UNION ALL SELECT 'EVENT', CAST(event_name AS BINARY), '', 0 FROM information_schema.events WHERE event_schema = ?
) o ORDER BY position, kind, name`

// remoteEngines keep the rows of a table elsewhere, so a copy of its definition would write to the real ones.
var remoteEngines = []string{"FEDERATED", "CONNECT", "SPIDER", "MRG_MYISAM"}

func (s *Source) readSchemaLocked(ctx context.Context) error {
	if s.schema != nil {
		return nil
	}
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	row, err := c.row(ctx, "SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = ?", s.database)
	if errors.Is(err, sql.ErrNoRows) { // the program may create it
		s.schema = &schema{uncopied: []string{"all tables, because it does not exist"}}
		return nil
	} else if err != nil {
		return err
	}
	read := &schema{options: "COLLATE " + quote(row[0])}
	if err := read.addObjects(ctx, c, s.database); err != nil {
		return err
	}
	if !s.seesRoutines(ctx, c) {
		read.uncopied = append(read.uncopied, "its routines, if it has any (they are hidden from the user: "+grantForRoutines+")")
	}
	s.schema = read
	return nil
}

const grantForRoutines = "GRANT SHOW_ROUTINE ON *.* in MySQL, or GRANT SELECT ON mysql.proc in MariaDB"

// seesRoutines reports whether the catalog lists the database's routines for the user. One privilege for routines is enough.
func (s *Source) seesRoutines(ctx context.Context, c conn) bool {
	has := func(privilege string) bool { return len(s.grants.missing(s.database, privilege)) == 0 }
	readsAllDatabases := len(s.grants.missing("", "SELECT")) == 0
	return slices.ContainsFunc([]string{"SHOW_ROUTINE", "SHOW CREATE ROUTINE", "CREATE ROUTINE", "ALTER ROUTINE", "EXECUTE"}, has) ||
		readsAllDatabases || c.execute(ctx, "SELECT 1 FROM mysql.proc LIMIT 0") == nil
}

func (s *schema) addObjects(ctx context.Context, c conn, db string) error {
	rows, err := c.query(ctx, objectsQuery, db, db, db, db)
	if err != nil {
		return err
	}
	relations, err := listRelations(ctx, c, db)
	if err != nil {
		return err
	}
	for _, row := range rows {
		o := object{kind: row[0], name: row[1]}
		if i := slices.IndexFunc(relations, func(r relation) bool { return r.Name == o.name }); i >= 0 {
			o.columns = strings.Join(relations[i].stored, ", ")
		}
		if o.kind == "EVENT" {
			s.uncopied = append(s.uncopied, o.String()+" (no event is copied)")
		} else if slices.Contains(remoteEngines, row[2]) {
			s.uncopied = append(s.uncopied, o.String()+" (its rows are elsewhere)")
		} else if err := s.add(ctx, c, db, o); err != nil {
			return fmt.Errorf("%v: %w", o, err)
		}
	}
	return nil
}

func (s *schema) add(ctx context.Context, c conn, db string, o object) error {
	row, err := c.row(ctx, fmt.Sprintf("SHOW CREATE %s %s", o.kind, quote(db, o.name)))
	if err != nil {
		return err
	}
	switch o.kind {
	case "TABLE":
		o.definition = row[1]
		s.tables = append(s.tables, o)
	case "VIEW":
		o.definition, o.collation = withoutDefiner(row[1]), row[3]
		s.views = append(s.views, o)
	default:
		if row[2] == "" {
			return errors.New("its text is hidden from the user: " + grantForRoutines)
		}
		o.mode, o.definition, o.collation = row[1], withoutDefiner(row[2]), row[4]
		s.programs = append(s.programs, o)
	}
	return nil
}

func (s *schema) packages() (names []string) {
	for _, o := range s.programs {
		if o.kind == "PACKAGE" {
			names = append(names, o.name)
		}
	}
	return names
}

// withoutDefiner lets an object belong to the user who creates it. Another definer needs a privilege, and might write to the user's database.
func withoutDefiner(definition string) string {
	s := lexemes(definition, true)
	at := s.After("definer", "=")
	if at < 0 {
		return definition
	}
	end := at + 1
	if s.Has(end, "@") {
		end += 2
	}
	return definition[:s[at-2].Start] + definition[s[min(end, len(s)-1)].Start:]
}

// build creates the clone with the rows of the template.
func (c *Clone) build(ctx context.Context) error {
	schema := c.source.schema
	// With READ COMMITTED, an INSERT locks none of the rows that it selects.
	to, err := c.source.connect(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
	if err != nil {
		return err
	}
	defer to.close()
	c.source.copies.Add(c.name)
	// If this were interrupted, the database might appear after it has been dropped.
	creating, cancel := context.WithTimeout(context.WithoutCancel(ctx), dropTimeout)
	defer cancel()
	if err := to.execute(creating, "CREATE DATABASE "+quote(c.name)+" "+schema.options); err != nil {
		return err
	}
	if err := to.useCopy(ctx, c.name); err != nil {
		return err
	}
	c.uncopied = slices.Concat(schema.uncopied, c.source.lost)
	if _, err := createInAnyOrder(ctx, schema.tables, func(o object) error { return c.createTable(ctx, to, o) }); err != nil {
		return err
	}
	for _, o := range schema.programs {
		if err := c.createProgram(ctx, to, o); err != nil {
			return fmt.Errorf("%v: %w", o, err)
		}
	}
	if err := to.execute(ctx, settings); err != nil {
		return err
	}
	invalid, err := createInAnyOrder(ctx, schema.views, func(o object) error { return c.createView(ctx, to, o) })
	if code(err) == 0 || slices.Contains(deniedCodes, code(err)) {
		return err
	}
	for _, o := range invalid { // a view outlives the tables that it names
		c.uncopied = append(c.uncopied, o.String()+" (it is invalid)")
	}
	return nil
}

// createInAnyOrder tries objects again while others succeed, because they may need those. It returns the objects that are left.
func createInAnyOrder(ctx context.Context, objects []object, create func(object) error) (left []object, err error) {
	for _, o := range objects {
		if e := create(o); e != nil {
			left, err = append(left, o), fmt.Errorf("%v: %w", o, e)
		}
	}
	if len(left) == 0 || len(left) == len(objects) || ctx.Err() != nil {
		return left, err
	}
	return createInAnyOrder(ctx, left, create)
}

func (c *Clone) createTable(ctx context.Context, to conn, o object) error {
	definition, _ := c.borders.Load().confine(o.definition, true)
	if err := to.execute(ctx, definition); err != nil && code(err) != protocol.ER_TABLE_EXISTS_ERROR {
		return err
	}
	err := to.execute(ctx, fmt.Sprintf("INSERT INTO %s (%s) SELECT %[2]s FROM %s", quote(c.name, o.name), o.columns, quote(c.source.template, o.name)))
	if err != nil || !strings.Contains(definition, "?") {
		return err
	}
	warnings, err := to.query(ctx, "SHOW WARNINGS")
	if slices.ContainsFunc(warnings, func(row []string) bool { return row[1] == strconv.Itoa(protocol.WARN_DATA_TRUNCATED) }) {
		c.lost = append(c.lost, fmt.Sprintf("values of %v (SHOW CREATE TABLE prints ? for an emoji in an ENUM or a SET)", o))
	}
	return err
}

func (c *Clone) createProgram(ctx context.Context, to conn, o object) error {
	definition, why := c.borders.Load().confine(o.definition, o.escapes())
	if why != "" {
		c.uncopied = append(c.uncopied, fmt.Sprintf("a statement of %v (%s)", o, why))
	}
	return to.execute(ctx, "SET sql_mode = "+quoteText(o.mode, true), o.setCollation(), definition)
}

// createView makes a view of another database read-only.
func (c *Clone) createView(ctx context.Context, to conn, o object) error {
	definition, why := c.borders.Load().confine(o.definition, true)
	if why != "" {
		open := *c.borders.Load()
		open.areOpen = true
		definition, _ = open.confine(o.definition, true)
		_, rest, _ := strings.Cut(strings.TrimPrefix(definition, "CREATE "), " ") // after its own algorithm
		definition = "CREATE ALGORITHM=TEMPTABLE " + rest
	}
	return to.execute(ctx, o.setCollation(), definition)
}
