package recordfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// The functions of this file take JSON that is known to be valid.

func isNull(raw json.RawMessage) bool { return raw == nil || string(raw) == "null" }

// decodeBytes returns the bytes of a key or a value: nil for null, the content of a string or of {"base64": "..."},
// and the text of other JSON.
func decodeBytes(raw json.RawMessage) ([]byte, error) {
	switch {
	case isNull(raw):
		return nil, nil
	case raw[0] == '"':
		return unquote(raw)
	case raw[0] == '{':
		if parts, _ := partsOf(raw); len(parts) == 2 && bytes.EqualFold(parts[0], []byte(`"base64"`)) {
			var decoded []byte
			if json.Unmarshal(parts[1], &decoded) != nil || decoded == nil {
				return nil, errors.New(`"base64" is not base64`)
			}
			return decoded, nil
		}
	}
	return oneLine(raw), nil
}

// partsOf returns the elements of a list, or the names and values of an object in their order.
func partsOf(raw json.RawMessage) (parts []json.RawMessage, ok bool) {
	if raw[0] == '[' {
		err := json.Unmarshal(raw, &parts)
		return parts, err == nil
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	if t, _ := d.Token(); t != json.Delim('{') {
		return nil, false
	}
	for d.More() {
		start := d.InputOffset()
		_, _ = d.Token()
		name := bytes.TrimLeft(raw[start:d.InputOffset()], ","+jsonSpace)
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return nil, false
		}
		parts = append(parts, name, value)
	}
	return parts, true
}

// unquote returns the content of a JSON string. encoding/json would put U+FFFD in place of bytes that are not
// UTF-8, and of half a surrogate pair.
func unquote(raw []byte) ([]byte, error) {
	rest := raw[1 : len(raw)-1]
	content := make([]byte, 0, len(rest))
	for {
		before, after, found := bytes.Cut(rest, []byte(`\`))
		if content = append(content, before...); !found {
			return content, nil
		}
		if i := strings.IndexByte(`"\/bfnrt`, after[0]); i >= 0 {
			content, rest = append(content, "\"\\/\b\f\n\r\t"[i]), after[1:]
			continue
		}
		r := hexRune(after[1:5])
		if rest = after[5:]; utf16.IsSurrogate(r) {
			if !bytes.HasPrefix(rest, []byte(`\u`)) || utf16.DecodeRune(r, hexRune(rest[2:6])) == utf8.RuneError {
				return nil, fmt.Errorf(`\%s is half of a surrogate pair: want text, or {"base64": "..."}`, after[:5])
			}
			r, rest = utf16.DecodeRune(r, hexRune(rest[2:6])), rest[6:]
		}
		content = utf8.AppendRune(content, r)
	}
}

func hexRune(digits []byte) rune {
	n, _ := strconv.ParseUint(string(digits), 16, 16)
	return rune(n)
}

// fieldOf returns a field of a value as a key. The value need not be JSON. A name with dots is tried as it is, and
// then as a path.
func fieldOf(value []byte, name string) ([]byte, error) {
	for path := name; ; {
		var object map[string]json.RawMessage
		if json.Unmarshal(value, &object) != nil && path == name {
			return nil, fmt.Errorf("the value is not a JSON object, so it has no field %q for the key", name)
		}
		if field, ok := object[path]; ok {
			return decodeBytes(field)
		}
		outer, inner, nested := strings.Cut(path, ".")
		if !nested || object[outer] == nil {
			return nil, fmt.Errorf("the value has no field %q for the key", name)
		}
		value, path = object[outer], inner
	}
}
