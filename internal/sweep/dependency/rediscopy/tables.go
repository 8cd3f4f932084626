package rediscopy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file turns keys into tables, so that they are compared as rows are.

// readAll returns the name, the type and the content of each key, or no type for one with a time to live. As a script it sees one moment.
// The content of a HyperLogLog is its count. PFCOUNT gets the key twice, because with one key it would store the count, and so break a WATCH.
const readAll = `
local all = {}
for _, number in ipairs(ARGV) do
  redis.call('select', number)
  for _, key in ipairs(redis.call('keys', '*')) do
    local kind, content = redis.call('type', key).ok, {}
    if redis.call('pttl', key) ~= -1 then kind = ''
    elseif kind == 'string' then
      local value = redis.call('get', key)
      local count = value:sub(1, 4) == 'HYLL' and redis.pcall('pfcount', key, key)
      content = {type(count) == 'number' and tostring(count) or value}
    elseif kind == 'hash' then content = redis.call('hgetall', key)
    elseif kind == 'set' then content = redis.call('smembers', key)
    elseif kind == 'zset' then content = redis.call('zrange', key, 0, -1, 'withscores')
    elseif kind == 'list' then content = redis.call('lrange', key, 0, -1)
    elseif kind == 'stream' then content = redis.call('xrange', key, '-', '+') end
    all[#all + 1] = {key, kind, content, number}
  end
end
return all`

// The columns beside the fields of hashes and streams.
const keyColumn, memberColumn, valueColumn = "key", "member", "value"

// A row has its values by column.
type row map[string]string

type table struct {
	rows    []row
	mayTwin bool // two rows may be equal, as in a list
}

// Tables returns the keys without a time to live, and the names that the tables of the others would have. isFixed reports whether
// a text is likely the same for every record, as a prefix or the name of a field is.
func (s *Server) Tables(ctx context.Context, isFixed func(string) bool) (tables []database.Table, expiring []string, err error) {
	var keys reply
	err = s.with(ctx, func(c *client) error {
		databases, err := c.databases()
		if err == nil {
			keys, err = c.do(append([]string{"EVAL", readAll, "0"}, databases...)...)
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(keys.list, func(a, b reply) int { return cmp.Compare(a.at(0).text, b.at(0).text) })
	isInName := func(part string) bool { return isFixed(part) && !email().MatchString(part) }
	all := map[string]*table{}
	for _, k := range keys.list {
		key, kind := k.at(0).text, k.at(1).text
		prefix := ""
		if number := k.at(3).text; number != s.original.Database {
			prefix = "db" + number + "."
		}
		name := prefix + tableOf(key, isInName)
		if kind == "" {
			expiring = append(expiring, name)
			continue
		}
		t := cmp.Or(all[name], &table{})
		all[name], t.mayTwin = t, t.mayTwin || kind == "list" || kind == "stream"
		for _, r := range rowsOf(kind, k.at(2).list, isFixed) {
			r[keyColumn] = key
			t.rows = append(t.rows, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		tables = append(tables, all[name].named(name))
	}
	return tables, slices.Compact(slices.Sorted(slices.Values(expiring))), nil
}

// email matches an id that needs no digit. A report lists the names of all tables, so it must not become a part of one.
var email = text.Regexp(`\w@[\w-]+\.\w`)

// tableOf returns account for account:ana, and user.orders for user:17:orders. The words of a call then have the last part of that name.
func tableOf(key string, isFixed func(string) bool) string {
	parts := strings.Split(key, ":")
	fixed := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" || !isFixed(part) })
	if len(fixed) == len(parts) && len(parts) > 1 { // the last is an id that the input does not have
		fixed = fixed[:len(fixed)-1]
	}
	return cmp.Or(strings.Join(fixed, "."), "keys")
}

func rowsOf(kind string, content []reply, isFixed func(string) bool) (rows []row) {
	if kind == "hash" {
		if r, ok := asRow(content, isFixed); ok {
			return []row{r}
		}
		return rowsOfFields(content, isFixed)
	}
	if kind == "zset" {
		for pair := range slices.Chunk(content, 2) {
			rows = append(rows, row{memberColumn: pair[0].text, valueColumn: pair[len(pair)-1].text})
		}
		return rows
	}
	for _, item := range content {
		switch kind {
		case "set":
			rows = append(rows, row{memberColumn: item.text})
		case "stream": // without the id, which is a time
			r, _ := asRow(item.at(1).list, func(string) bool { return true })
			rows = append(rows, r)
		default:
			rows = append(rows, row{valueColumn: item.text})
		}
	}
	return rows
}

// rowsOfFields returns a row for each field of a hash. Its value is in a column with the fixed part of the field's name, such as played for
// played:arena-1. In one column for all, a single text or time would keep every number from being compared.
func rowsOfFields(pairs []reply, isFixed func(string) bool) (rows []row) {
	columns := map[string]bool{}
	for pair := range slices.Chunk(pairs, 2) {
		field := pair[0].text
		fixed := slices.DeleteFunc(strings.Split(field, ":"), func(part string) bool { return part == "" || !isFixed(part) || email().MatchString(part) })
		column := columnOf(cmp.Or(strings.Join(fixed, ":"), valueColumn))
		columns[column] = true
		rows = append(rows, row{memberColumn: field, column: pair[len(pair)-1].text})
	}
	if len(columns) > maxFields { // the names are data after all, as in a count of words
		return rowsOf("zset", pairs, isFixed)
	}
	return rows
}

func columnOf(field string) string {
	if field == keyColumn || field == memberColumn {
		return field + "_field"
	}
	return field
}

// maxFields is the number of fields of a hash that is one row.
const maxFields = 100

// asRow makes columns of fields, and reports whether all of them are fixed.
func asRow(pairs []reply, isFixed func(string) bool) (r row, ok bool) {
	r, ok = row{}, len(pairs) <= 2*maxFields
	for pair := range slices.Chunk(pairs[:min(len(pairs), 2*maxFields)], 2) {
		ok = ok && isFixed(pair[0].text)
		r[columnOf(pair[0].text)] = pair[len(pair)-1].text
	}
	return r, ok
}

func (t *table) named(name string) database.Table {
	columns := map[string]database.Column{}
	for _, r := range t.rows {
		for field, value := range r {
			c, isKnown := columns[field]
			isKey := field == keyColumn || field == memberColumn
			_, errNumber := strconv.ParseFloat(value, 64)
			_, errInteger := strconv.ParseInt(value, 10, 64)
			c.Numeric, c.Integer = errNumber == nil && !isKey && (c.Numeric || !isKnown), errInteger == nil && !isKey && (c.Integer || !isKnown)
			c.Name, c.Key = field, isKey && !t.mayTwin
			columns[field] = c
		}
	}
	out := database.Table{Name: name}
	for _, field := range slices.Sorted(maps.Keys(columns)) {
		out.Columns = append(out.Columns, columns[field])
	}
	for _, r := range t.rows {
		values := make([]*string, len(out.Columns))
		for i, c := range out.Columns {
			if value, ok := r[c.Name]; ok {
				values[i] = &value
			}
		}
		out.Rows = append(out.Rows, values)
	}
	return out
}
