package text

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"unicode/utf8"
)

// JSONError checks that s[start:] is one JSON value. It returns the first mistake, or nil. The line number counts from the beginning of s.
//
// Do not take the place of a mistake from a json.Decoder that has read something before: its offsets differ between versions of Go.
func JSONError(s string, start int) *Error {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(s[start:]), new(json.RawMessage)))
	if !ok {
		return nil
	}
	if endsEarly(s[start:]) {
		return ErrorAt(s, len(strings.TrimRight(s, " \t\r\n")), "the text ends too early")
	}
	// The offset is behind the last byte of the wrong character.
	at := characterStart(s, start+int(syntax.Offset)-1)
	if isInvalid(s[at:]) {
		return ErrorAt(s, at, notUTF8)
	}
	return ErrorAt(s, at, syntax.Error())
}

// endsEarly reports whether s is only the beginning of a JSON value. json.Unmarshal has no error value for that.
func endsEarly(s string) bool {
	err := json.NewDecoder(strings.NewReader(s)).Decode(new(json.RawMessage))
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// characterStart returns the offset of the character that has the byte at offset. A byte that is not UTF-8 is a character of its own.
func characterStart(s string, offset int) int {
	for start := offset; start >= max(0, offset-utf8.UTFMax+1); start-- {
		if _, size := utf8.DecodeRuneInString(s[start:]); size > 1 && start+size > offset {
			return start
		}
	}
	return offset
}
