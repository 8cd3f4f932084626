package postgres

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// boundValues returns the parameters of a statement as text.
func boundValues(m *pgproto3.Bind) (values [][]byte) {
	formats := m.ParameterFormatCodes
	for i, v := range m.Parameters {
		if isBinary := len(formats) > 0 && formats[min(i, len(formats)-1)] == pgproto3.BinaryFormat; isBinary {
			v = fromBinary(v)
		}
		values = append(values, v)
	}
	return values
}

// fromBinary reads integers and UUIDs. Only the server knows the type of a parameter, so its length and its bytes have to tell.
func fromBinary(v []byte) []byte {
	if !slices.ContainsFunc(v, func(b byte) bool { return b < ' ' || b > '~' }) {
		return v
	}
	switch len(v) {
	case 2:
		return strconv.AppendInt(nil, int64(int16(binary.BigEndian.Uint16(v))), 10)
	case 4:
		return strconv.AppendInt(nil, int64(int32(binary.BigEndian.Uint32(v))), 10)
	case 8:
		return strconv.AppendInt(nil, int64(binary.BigEndian.Uint64(v)), 10)
	case 16: // or a text with other than ASCII
		return fmt.Appendf(database.UUID(v), " %s", v)
	}
	return v
}

// rowsIn returns the number of rows in the tag with which the server completes a statement, such as INSERT 0 1.
func rowsIn(tag string) (rows int, ok bool) {
	rows, err := strconv.Atoi(tag[strings.LastIndexByte(tag, ' ')+1:])
	return rows, err == nil
}

// answerIn returns the value of a row that has only a boolean, as text or in binary, or nil.
func answerIn(row []byte) *bool {
	switch value, _ := bytes.CutPrefix(row, []byte("\x00\x01\x00\x00\x00\x01")); string(value) { // one column of one byte
	case "t", "\x01":
		return new(true)
	case "f", "\x00":
		return new(false)
	}
	return nil
}
