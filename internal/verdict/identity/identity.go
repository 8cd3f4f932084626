// Package identity finds the part of a record that occurs only once, as a user has named it: the key, the value, a
// header, or a field of a JSON value.
//
// It does not compare records.
package identity

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
)

// An Identity names the part of a record that occurs only once: key, value, header=NAME or field=PATH.
type Identity string

// The identities that have no name in them.
const (
	None  Identity = ""
	Key   Identity = "key"
	Value Identity = "value"
)

const (
	headerPrefix = "header="
	fieldPrefix  = "field="

	// maxDepth is the number of names in the path of a field.
	maxDepth = 32
)

// Want lists the forms of an identity, for errors.
const Want = "key, value, header=NAME or field=PATH, or for one topic TOPIC:key and so on"

// A Header is a header of a record.
type Header = recordbatch.Header

// Parse reads none, key, value, header=NAME or field=PATH. The empty text is none.
func Parse(text string) (Identity, error) {
	id := Identity(text)
	if path, ok := strings.CutPrefix(text, fieldPrefix); ok {
		if names := strings.Split(path, "."); slices.Contains(names, "") || len(names) > maxDepth {
			return None, fmt.Errorf("identity %q: want a path of 1 to %d names, such as field=order.id", text, maxDepth)
		}
		return id, nil
	}
	switch {
	case id == "none":
		return None, nil
	case id == None, id == Key, id == Value, strings.HasPrefix(text, headerPrefix) && text != headerPrefix:
		return id, nil
	}
	return None, fmt.Errorf("identity %q: want none, %s", text, Want)
}

// Name is the identity as people read it, such as "header id".
func (id Identity) Name() string { return strings.Replace(string(id), "=", " ", 1) }

// Of returns the identity of a record. It reports false if that part is missing or null. The result may share memory
// with the arguments.
func (id Identity) Of(key, value []byte, headers []Header) (found []byte, ok bool) {
	switch {
	case id == Key:
		found = key
	case id == Value:
		found = value
	case strings.HasPrefix(string(id), fieldPrefix):
		found = field(withoutSchemaID(value), string(id[len(fieldPrefix):]))
	case strings.HasPrefix(string(id), headerPrefix):
		name := string(id[len(headerPrefix):])
		if i := slices.IndexFunc(headers, func(h Header) bool { return h.Key == name }); i >= 0 {
			found = headers[i].Value
		}
	}
	return found, found != nil
}

// withoutSchemaID removes the zero byte and the schema id that serializers for a schema registry put before JSON.
func withoutSchemaID(value []byte) []byte {
	const size = 5
	if len(value) > size && value[0] == 0 {
		return value[size:]
	}
	return value
}

// field returns the field of a JSON object at a path, or nil. The last name may have dots itself, as in flattened records.
func field(object []byte, path string) []byte {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return nil
	}
	if raw, ok := fields[path]; ok {
		return plain(raw)
	}
	if name, rest, ok := strings.Cut(path, "."); ok {
		return field(fields[name], rest)
	}
	return nil
}

// plain returns a string without quotes and escapes, nil for null, and any other value without white space. Numbers
// stay as they are written, because a float64 would make large ids equal.
func plain(raw json.RawMessage) []byte {
	var s *string
	if json.Unmarshal(raw, &s) == nil {
		if s == nil {
			return nil
		}
		return append([]byte{}, *s...)
	}
	var compact bytes.Buffer
	if json.Compact(&compact, raw) != nil {
		return nil
	}
	return compact.Bytes()
}
