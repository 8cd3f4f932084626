// Package text is the way in and the way out for text that users wrote. Decode reads a file or a request body, however
// an editor or a shell saved it. Printable makes a name safe for a terminal. The package parses no file format.
//
// No function replaces a byte with U+FFFD, and no error quotes the input, because it may have a password.
package text

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// An Error is a problem in a line of the input.
type Error struct {
	Line    int // from 1
	Problem string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

// ErrorAt returns an error for the line of s that has the byte at offset.
func ErrorAt(s string, offset int, problem string) *Error {
	return &Error{Line: 1 + strings.Count(s[:offset], "\n"), Problem: problem}
}

// Decode returns data as UTF-8, with LF line ends and without a byte order mark. The data may be UTF-8 or UTF-16,
// and its lines may end with LF, CRLF or CR. The error is an *Error.
func Decode(data []byte) (string, error) {
	s, err := Normalize(data)
	if err == nil {
		err = Check(s)
	}
	if err != nil {
		return "", err
	}
	return s, nil
}

// Normalize is Decode without Check: bytes that are not UTF-8 stay as they are. It is for formats that allow them
// in some places, such as comments.
func Normalize(data []byte) (string, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff")) {
		return "", &Error{1, "the text is UTF-32: save it as UTF-8"}
	}
	order := utf16Order(data)
	if order == nil {
		return normalizeLines(string(data)), nil
	}
	valid, ok := fromUTF16(data, order)
	s := normalizeLines(valid)
	if !ok {
		return "", ErrorAt(s, len(s), "the text begins as UTF-16, but is not valid UTF-16 here: save it as UTF-8")
	}
	return s, nil
}

// HasByteOrderMark reports whether data begins with the byte order mark of UTF-8 or UTF-16.
func HasByteOrderMark(data []byte) bool {
	return bytes.HasPrefix(data, []byte(byteOrderMark)) || bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
}

// Check returns an *Error for the first byte of s that is not text.
func Check(s string) error {
	if utf8.ValidString(s) && !strings.Contains(s, "\x00") {
		return nil
	}
	for i, r := range s {
		switch {
		case r == 0:
			return ErrorAt(s, i, "a NUL byte is not text: save the text as UTF-8")
		case isInvalid(s[i:]):
			return ErrorAt(s, i, notUTF8)
		}
	}
	return nil
}

const notUTF8 = "the text is not UTF-8: save it as UTF-8"

// isInvalid reports whether s begins with a byte that is not UTF-8. A correctly encoded U+FFFD is valid.
func isInvalid(s string) bool {
	r, size := utf8.DecodeRuneInString(s)
	return r == utf8.RuneError && size == 1
}

// FromLatin1 converts ISO-8859-1 to UTF-8.
func FromLatin1(s string) string {
	converted := make([]byte, 0, len(s))
	for i := range len(s) {
		converted = utf8.AppendRune(converted, rune(s[i]))
	}
	return string(converted)
}

// normalizeLines also removes a byte order mark at the start of a later line, where two files were joined.
func normalizeLines(s string) string {
	s = strings.ReplaceAll(s, "\r\n", "\n")
	s = strings.ReplaceAll(s, "\r", "\n")
	return strings.ReplaceAll(strings.TrimLeft(s, byteOrderMark), "\n"+byteOrderMark, "\n")
}

// utf16Order returns the byte order of UTF-16, or nil for other data. Without a byte order mark, data counts as
// UTF-16 if most of its characters would be ASCII.
func utf16Order(data []byte) binary.ByteOrder {
	if len(data) < 2 {
		return nil
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if order.Uint16(data) == 0xfeff || len(data)%2 == 0 && isMostlyASCII(data, order) {
			return order
		}
	}
	return nil
}

func isMostlyASCII(data []byte, order binary.ByteOrder) bool {
	const sampleSize = 4096 // bytes
	units, ascii := min(len(data), sampleSize)/2, 0
	for i := range units {
		if u := order.Uint16(data[2*i:]); u > 0 && u < utf8.RuneSelf {
			ascii++
		}
	}
	return 2*ascii > units
}

// fromUTF16 returns the text up to the first error, because utf16.Decode would hide an error behind U+FFFD.
func fromUTF16(data []byte, order binary.ByteOrder) (valid string, ok bool) {
	var b strings.Builder
	b.Grow(len(data) / 2)
	for ; len(data) >= 2; data = data[2:] {
		r := rune(order.Uint16(data))
		if utf16.IsSurrogate(r) {
			if data = data[2:]; len(data) < 2 {
				return b.String(), false
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(data))); r == utf8.RuneError {
				return b.String(), false
			}
		}
		b.WriteRune(r)
	}
	return b.String(), len(data) == 0
}
