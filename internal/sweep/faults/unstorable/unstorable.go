// Package unstorable makes a JSON record that a program is likely to take for valid, and that its database is likely to reject.
// It knows only the input, and nothing of the program's tables. It has no clock and no I/O.
package unstorable

import (
	"fmt"
	"strings"
)

const (
	// PostgreSQL rejects the zero byte of zeroText. MySQL and MariaDB store it, so they get a long text.
	zeroText = "zq\x00zq"

	// A long text has between these numbers of characters. Both are more than a usual VARCHAR takes.
	longText, leastLongText = 4000, 300

	// maxBytes is the size that a copy stays under, because dead letters are often kept in a BLOB of 65,535 bytes.
	maxBytes = 60_000
)

// A Copy is a record like a model, with some new values. Its UUIDs are always new.
type Copy struct {
	Value      []byte
	Changes    []string // each new value once, as NAME=VALUE
	HasBadText bool
	KeptIDs    map[string]string // the model's numbers and names that vary in the input, such as an account, each with its field
}

// A Schema reports whether a record can be sent. A value that it rejects stays as in the model, such as the symbol of an Avro enum.
type Schema func(record []byte) bool

// WithBadTexts returns a copy whose texts have a zero byte, or are long if the database stores that byte. samples are records of the model's topic.
//
// The numbers stay, because they mean something to a program. For example, a huge number of seats makes it build a row for each.
func WithBadTexts(model []byte, samples [][]byte, rejectsZero bool, fits Schema) Copy {
	fields, texts := fieldsOf(samples), 0
	plain := fields.copy(model, fits, func(v value) any {
		if v.role == freeText {
			texts++
		}
		return v.old
	})
	room, bad := maxBytes-1-len(plain.Value), zeroText
	if !rejectsZero {
		length := min(max(room/max(texts, 1), leastLongText), longText)
		bad = strings.Repeat("zq", length/2)
	}
	return fields.copy(model, fits, func(v value) any {
		growth := len(encode(bad)) - len(encode(v.old))
		if v.role != freeText || growth > max(room, 0) {
			return v.old
		}
		room -= growth
		return bad
	})
}

// describe returns a new value for a report.
func describe(next any) string {
	if s, ok := next.(string); ok && len(s) >= leastLongText {
		return fmt.Sprintf("(a text of %d characters)", len(s))
	}
	return string(encode(next))
}
