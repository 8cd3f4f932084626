package mysql

import (
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// maxLongData is the number of bytes that are kept of a parameter which is sent in parts.
const maxLongData = 1 << 20

// A prepared statement has what its executions leave out.
type prepared struct {
	sqltext.Statement
	parameters int
	types      []byte         // two bytes for each parameter, as last sent
	longData   map[int][]byte // by parameter, until the next execution

	undo undo
	// The rows of a cursor come after the execution, and need its undo and its columns.
	cursorUndo    undo
	cursorColumns [][]byte
}

// addLongData reads a part of a parameter. The cursor is after the id of the statement.
func (p *prepared) addLongData(c cursor) {
	i := int(c.fixed(2))
	if p.longData == nil {
		p.longData = map[int][]byte{}
	}
	if i < p.parameters {
		p.longData[i] = append(p.longData[i], c.rest[:min(len(c.rest), maxLongData-len(p.longData[i]))]...)
	}
}

// bind returns the parameters of an execution as text, and the command with the fields that replace returns for them, unless it returns nil.
// The cursor is after the id of the statement.
func (p *prepared) bind(command []byte, c cursor, replace func(parameter int, value []byte) []byte) (values [][]byte, replaced []byte) {
	defer clear(p.longData)
	c.bytes(5) // flags, and a count that is always 1
	nulls := c.bytes((p.parameters + 7) / 8)
	if hasTypes := c.fixed(1) == 1; hasTypes {
		p.types = slices.Clone(c.bytes(2 * p.parameters))
	}
	for i := 0; 2*i < len(p.types) && !c.isShort; i++ {
		if long, ok := p.longData[i]; ok {
			values = append(values, long)
		} else if nulls[i/8]&(1<<(i%8)) == 0 {
			start := len(command) - len(c.rest)
			value := c.value(p.types[2*i], p.types[2*i+1]&protocol.PARAM_UNSIGNED != 0)
			if field := replace(i, value); field != nil {
				command = slices.Concat(command[:start], field, c.rest)
			}
			values = append(values, value)
		}
	}
	return values, command
}

// value reads a parameter, or a field of a binary row. It returns nil for a time, because that names no record.
func (c *cursor) value(kind byte, isUnsigned bool) []byte {
	size := 0
	switch kind {
	case protocol.MYSQL_TYPE_NULL:
		return nil
	case protocol.MYSQL_TYPE_TINY:
		size = 1
	case protocol.MYSQL_TYPE_SHORT, protocol.MYSQL_TYPE_YEAR:
		size = 2
	case protocol.MYSQL_TYPE_LONG, protocol.MYSQL_TYPE_INT24:
		size = 4
	case protocol.MYSQL_TYPE_LONGLONG:
		size = 8
	case protocol.MYSQL_TYPE_FLOAT:
		return strconv.AppendFloat(nil, float64(math.Float32frombits(uint32(c.fixed(4)))), 'f', -1, 32)
	case protocol.MYSQL_TYPE_DOUBLE:
		return strconv.AppendFloat(nil, math.Float64frombits(c.fixed(8)), 'f', -1, 64)
	case protocol.MYSQL_TYPE_DATE, protocol.MYSQL_TYPE_TIME, protocol.MYSQL_TYPE_DATETIME, protocol.MYSQL_TYPE_TIMESTAMP:
		c.text()
		return nil
	default:
		return withUUID(c.text())
	}
	n, unused := c.fixed(size), 64-8*size
	if isUnsigned {
		return strconv.AppendUint(nil, n, 10)
	}
	return strconv.AppendInt(nil, int64(n<<unused)>>unused, 10)
}

// withUUID adds the usual form to 16 bytes that are no text.
func withUUID(v []byte) []byte {
	if len(v) != 16 || !slices.ContainsFunc(v, func(b byte) bool { return b < ' ' || b > '~' }) {
		return v
	}
	return fmt.Appendf(database.UUID(v), " %s", v)
}

// withConstants adds the constants of a statement to its values, because most drivers put the values into the text.
func withConstants(values [][]byte, s sqltext.Statement, escapes bool) [][]byte {
	for _, l := range lexemes(s.Constants, escapes) {
		values = append(values, withUUID(valueOf(l.Text, escapes)))
	}
	return values
}

// valueOf returns the bytes that a constant stands for, such as _binary'a', x'61' or 0x61.
func valueOf(constant string, escapes bool) []byte {
	start := max(0, strings.IndexAny(constant, `'"`))
	text, isText := textOf(sqltext.Lexeme{Text: constant[start:]}, escapes)
	if !isText {
		text = strings.TrimPrefix(constant, "0x")
	}
	if raw, err := hex.DecodeString(text); err == nil && (strings.EqualFold(constant[:start], "x") || strings.HasPrefix(constant, "0x")) {
		return raw
	}
	return []byte(text)
}
