package mysql

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// A relation is a table or a sequence without its rows.
type relation struct {
	database.Table
	kind     relationKind
	selected []string // an expression for each column
	stored   []string // the names of the columns that the server does not compute
	uuids    []int    // the columns of 16 bytes
	counter  string   // the column with AUTO_INCREMENT, if it has room for more ids
}

type relationKind int

const (
	table         relationKind = iota
	sequence                   // of MariaDB
	sequenceTable              // takes the place of one in MySQL: it has the next id, and at most the name of the sequence
)

// nextValue is the column of a sequenceTable, as Hibernate calls it.
const nextValue = "next_val"

// These queries are not joined, because MariaDB would read the catalog of all databases for that.
const (
	tablesQuery  = `SELECT table_name, table_type, coalesce(engine, '') FROM information_schema.tables WHERE table_schema = ? AND table_type <> 'VIEW'`
	columnsQuery = `
SELECT table_name, column_name, data_type, column_type, extra, coalesce(column_default, ''), coalesce(generation_expression, '')
FROM information_schema.columns WHERE table_schema = ? ORDER BY ordinal_position`
	keysQuery = `
SELECT table_name, index_name, column_name FROM information_schema.statistics WHERE table_schema = ? AND non_unique = 0
ORDER BY index_name <> 'PRIMARY', index_name`
	foreignKeysQuery = `
SELECT table_name, constraint_name, column_name, referenced_table_name, referenced_column_name FROM information_schema.key_column_usage
WHERE table_schema = ? AND referenced_table_schema = table_schema ORDER BY constraint_name`
)

var (
	integerTypes  = []string{"tinyint", "smallint", "mediumint", "int", "bigint", "bit"}
	fractionTypes = []string{"decimal", "float", "double"}
)

// listRelations returns those of a database, by name.
func listRelations(ctx context.Context, c conn, db string) (all []relation, err error) {
	var byTable [4]map[string][][]string
	for i, query := range []string{tablesQuery, columnsQuery, keysQuery, foreignKeysQuery} {
		rows, err := c.query(ctx, query, db)
		if err != nil {
			return nil, err
		}
		byTable[i] = map[string][][]string{}
		for _, row := range rows {
			byTable[i][row[0]] = append(byTable[i][row[0]], row[1:])
		}
	}
	tables, columns, keys, foreignKeys := byTable[0], byTable[1], byTable[2], byTable[3]
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		if len(columns[name]) > 0 { // or it was dropped meanwhile
			r := newRelation(name, tables[name][0][0], columns[name], keys[name])
			r.LacksTransactions = !strings.EqualFold(tables[name][0][1], "InnoDB")
			r.setReferences(foreignKeys[name])
			all = append(all, r)
		}
	}
	return all, nil
}

func newRelation(name, tableType string, columns, keys [][]string) (r relation) {
	r.Name = name
	var automatic []string // the columns that get their values from the server
	for _, row := range columns {
		column, isAutomatic := r.addColumn(row[0], row[1], row[2], strings.ToLower(row[3]), row[4])
		if row[5] == "" {
			r.stored = append(r.stored, quote(column.Name))
		}
		if isAutomatic {
			automatic = append(automatic, column.Name)
		}
		if column.Name == nextValue && column.Integer && len(columns) <= 2 {
			r.kind = sequenceTable
		}
	}
	if tableType == "SEQUENCE" {
		r.kind = sequence
	}
	key := chooseKey(keys, automatic)
	primary := slices.DeleteFunc(slices.Clone(keys), func(row []string) bool { return row[0] != "PRIMARY" })
	for i, c := range r.Columns {
		r.Columns[i].Key = slices.Contains(key, c.Name)
		r.Columns[i].Primary = len(primary) == 1 && primary[0][1] == c.Name
	}
	return r
}

// setReferences takes rows with a constraint, a column, and the table and column that it points to.
func (r *relation) setReferences(rows [][]string) {
	width := map[string]int{}
	for _, row := range rows {
		width[row[0]]++
	}
	slices.SortStableFunc(rows, func(a, b []string) int { return width[a[0]] - width[b[0]] })
	for i, c := range r.Columns {
		if at := slices.IndexFunc(rows, func(row []string) bool { return row[1] == c.Name }); at >= 0 {
			r.Columns[i].References = database.Target{Table: rows[at][2], Column: rows[at][3]}
		}
	}
}

// addColumn also reports whether the column gets its value from a counter or a function.
func (r *relation) addColumn(name, dataType, fullType, extra, byDefault string) (c database.Column, isAutomatic bool) {
	isCounter := strings.Contains(extra, "auto_increment")
	c = database.Column{Name: name, Integer: slices.Contains(integerTypes, dataType), Generated: isCounter || strings.HasPrefix(byDefault, "nextval(")}
	c.Numeric = c.Integer || slices.Contains(fractionTypes, dataType)
	expression := quote(name)
	if dataType == "bit" {
		expression += " + 0"
	}
	if fullType == "binary(16)" {
		r.uuids = append(r.uuids, len(r.Columns))
	}
	if isCounter && dataType != "tinyint" && dataType != "smallint" {
		r.counter = name
	}
	r.Columns, r.selected = append(r.Columns, c), append(r.selected, expression)
	return c, c.Generated || strings.Contains(extra, "default_generated") || strings.HasSuffix(byDefault, ")")
}

// chooseKey returns the columns of the first unique index that has no automatic column, or else of the first. Each row has an index and a column.
func chooseKey(rows [][]string, automatic []string) (key []string) {
	for len(rows) > 0 {
		var columns []string
		for index := rows[0][0]; len(rows) > 0 && rows[0][0] == index; rows = rows[1:] {
			columns = append(columns, rows[0][1])
		}
		switch {
		case slices.Contains(columns, ""): // an expression
		case !sqltext.HasAny(columns, automatic):
			return columns
		case key == nil:
			key = columns
		}
	}
	return key
}

// read returns the table with its rows.
func (r relation) read(ctx context.Context, c conn, db string, size *database.Size) (database.Table, error) {
	t := r.Table
	err := c.scan(ctx, func(values [][]byte) error {
		for _, i := range r.uuids {
			if len(values[i]) == 16 {
				values[i] = database.UUID(values[i])
			}
		}
		return size.Add(&t, values)
	}, fmt.Sprintf("SELECT %s FROM %s LIMIT %d", strings.Join(r.selected, ", "), quote(db, r.Name), database.MaxRows+1))
	return t, err
}

// rowText is an expression for all values of a row.
func (r relation) rowText() string {
	var parts []string
	for _, c := range r.Columns {
		parts = append(parts, fmt.Sprintf("coalesce(CAST(%s AS BINARY), 0xff)", quote(c.Name)))
	}
	return "concat_ws(0x00, " + strings.Join(parts, ", ") + ")"
}

// fingerprint returns a text that differs after a change of the rows or the columns. No row leaves the server.
func (r relation) fingerprint(ctx context.Context, c conn, db string) (string, error) {
	row, err := c.row(ctx, fmt.Sprintf("SELECT count(*), sum(crc32(%s)) FROM %s", r.rowText(), quote(db, r.Name)))
	return fmt.Sprint(r.selected, row), err
}

func (r relation) isLarge(ctx context.Context, c conn, db string) (bool, error) {
	row, err := c.row(ctx, fmt.Sprintf("SELECT count(*) > %d OR sum(n) > %d FROM (SELECT length(%s) n FROM %s LIMIT %d) t",
		database.LargeRows, database.LargeBytes, r.rowText(), quote(db, r.Name), database.LargeRows+1))
	return err == nil && row[0] == "1", err
}
