package recordfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reads lines of KEY:VALUE, as kafka-console-producer does with parse.key=true.

// maxSeparator is the length of the longest key separator, in bytes.
const maxSeparator = 64

func (o Options) checkSeparator() error {
	switch {
	case o.KeySeparator == "":
		return nil
	case len(o.KeySeparator) > maxSeparator || strings.ContainsAny(o.KeySeparator, "\r\n"):
		return fmt.Errorf("invalid --key-separator: want up to %d bytes without a line end, such as ':'", maxSeparator)
	case o.Key != "":
		return errors.New("both --key-separator and --input-key give the key: want one of them")
	case o.Format != "":
		return errors.New("both --key-separator and --input-format say how a file is read: want one of them")
	}
	return nil
}

// splitKeyed is split for a file that may have a key and a separator before each value.
func (f *File) splitKeyed(s, separator string) (entries []entry, read func(entry) (readback.Record, error), err error) {
	separator = strings.ReplaceAll(separator, `\t`, "\t")
	if beginsWithoutKey(s, separator) { // the separator is for the file of another topic
		entries, read, err = f.split(s, Options{})
		if !f.Whole && f.Note == "" {
			f.Note = fmt.Sprintf("the records have no keys, because the file begins with JSON that no %q follows", separator)
		}
		return entries, read, err
	}
	read = func(e entry) (readback.Record, error) {
		if err := text.Check(e.text); err != nil {
			return readback.Record{}, err
		}
		key, value, found := cutKey(e.text, separator)
		if !found {
			return readback.Record{}, fmt.Errorf("no key separator %q: want a key, the separator and the value in each line", separator)
		}
		if f.Note == "" && isCutWrongly(e.text, value) {
			f.Note = fmt.Sprintf("the value in line %d is not JSON, because the key ends at the first separator %q", e.line, separator)
		}
		return readback.Record{Partition: AnyPartition, Key: []byte(key), Value: []byte(value)}, nil
	}
	entries, err = splitLines(s)
	return entries, read, err
}

// beginsWithoutKey reports whether a file begins with a JSON object or list that is no key.
func beginsWithoutKey(s, separator string) bool {
	end := endOfJSON(s)
	restOfLine, _, _ := strings.Cut(s[end:], "\n")
	return end > 0 && !strings.Contains(restOfLine, separator)
}

// cutKey cuts a line at its first separator. One inside a key of JSON does not count, as in {"id":1}:{"cents":5}.
func cutKey(line, separator string) (key, value string, found bool) {
	end := endOfJSON(line)
	restOfKey, value, found := strings.Cut(line[end:], separator)
	return line[:end] + restOfKey, value, found
}

// isCutWrongly reports whether a line ends with JSON that is not the value, as urn:order:1:{"cents":5} does.
func isCutWrongly(line, value string) bool {
	return !json.Valid([]byte(value)) && guessSeparator(line) != ""
}

// endOfJSON returns the offset after the JSON object or list with which s begins, or 0.
func endOfJSON(s string) int {
	trimmed := strings.TrimLeft(s, jsonSpace)
	if !strings.HasPrefix(trimmed, "{") && !strings.HasPrefix(trimmed, "[") {
		return 0
	}
	d := json.NewDecoder(strings.NewReader(s))
	if d.Decode(new(json.RawMessage)) != nil {
		return 0
	}
	return int(d.InputOffset())
}

// beforeObject matches a key, a usual separator, and the text from the first brace on.
var beforeObject = text.Regexp(`^[^{]*?([-:;,|=>#~$@ \t]{1,8})(\{.*)$`)

// guessSeparator returns the separator of a line that looks like KEY:{JSON}, or "".
func guessSeparator(line string) string {
	line = strings.TrimSpace(line)
	m := beforeObject().FindStringSubmatch(line[endOfJSON(line):])
	if m == nil || !json.Valid([]byte(m[2])) {
		return ""
	}
	return m[1]
}

// noteOnKeys returns a note if the first entry of a file of values looks like KEY:{JSON}.
func noteOnKeys(first string) string {
	separator := guessSeparator(first)
	if separator == "" {
		return ""
	}
	return fmt.Sprintf("this looks like a key before each value, but each whole line is sent as a value; for records with keys, add --key-separator '%s'", separator)
}
