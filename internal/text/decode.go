// Package text is the way in and the way out for text that users wrote. Decode reads a file or a request body, however
// an editor or a shell saved it. Printable makes a name safe for a terminal. The package parses no file format.
//
// No function replaces a byte with U+FFFD, and no error quotes the input, because it may have a password.
package text

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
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

// Decode returns data as UTF-8, with LF line ends and without a byte order mark. The data may be UTF-8, or UTF-16 with that mark,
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
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return "", &Error{1, notUTF8}
	}
	s := normalizeLines(string(decoded))
	if strings.Contains(s[:min(len(s), 2)], "\x00") { // a format that skips unknown lines would ignore the whole file
		return "", &Error{1, "the text looks like UTF-32, or like UTF-16 without a byte order mark: save it as UTF-8"}
	}
	if at := strings.Index(s, "\ufffd"); at >= 0 && !hasReplacement(data) { // the library writes that for an error
		return "", ErrorAt(s, at, "the text begins as UTF-16, but is not valid UTF-16 here: save it as UTF-8")
	}
	return s, nil
}

// hasReplacement reports whether data has U+FFFD, in UTF-8 or UTF-16.
func hasReplacement(data []byte) bool {
	return bytes.Contains(data, []byte("\ufffd")) || bytes.Contains(data, []byte("\xfd\xff")) || bytes.Contains(data, []byte("\xff\xfd"))
}

// ReadNormalized is ReadFile and then Normalize. Its errors name the file.
func ReadNormalized(path string, limit int64) (string, error) {
	data, err := ReadFile(path, limit)
	if err != nil {
		return "", err
	}
	s, err := Normalize(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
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
