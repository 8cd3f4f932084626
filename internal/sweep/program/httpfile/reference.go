package httpfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A reference names a value of an earlier response: a header, the whole body, or a value in a JSON body.
type reference struct {
	request int // the index in the file
	header  string
	isJSON  bool
	path    []string // fields and indexes
}

// A storedResponse is the response of a named request.
type storedResponse struct {
	target target
	header http.Header
	body   []byte

	redirect *storedResponse // the first of those that have led to it, or nil
}

var (
	referenceSyntax = text.Regexp(`^(.+?)\.response\.(body|headers)(?:\.(.+))?$`)
	pathStep        = text.Regexp(`^(?:\.([^.\[\]*()\s]+)|\.?\[(?:(-?\d+)|'([^']+)'|"([^"]+)")\])`)
)

func parseReference(s string, named map[string]int) (*reference, error) {
	m := referenceSyntax().FindStringSubmatch(s)
	if m == nil || m[3] == "" {
		return nil, errors.New("want NAME.response.body.$.FIELD, NAME.response.body.* or NAME.response.headers.HEADER")
	}
	index, ok := named[m[1]]
	if !ok {
		return nil, fmt.Errorf(`no earlier request has the comment "# @name %s"`, m[1])
	}
	r := &reference{request: index}
	if m[2] == "headers" {
		r.header = m[3]
		return r, nil
	}
	if m[3] == "*" {
		return r, nil
	}
	r.isJSON = true
	rest, hasRoot := strings.CutPrefix(m[3], "$")
	if !hasRoot {
		rest = "." + rest
	}
	if r.path, ok = parsePath(rest); !ok || strings.HasPrefix(m[3], "/") {
		return nil, errors.New("want a path of fields and indexes such as $.items[0].id: filters, wildcards and XPath are not supported")
	}
	return r, nil
}

// parsePath returns the steps of a path such as .items[0].id, and reports whether it has nothing else.
func parsePath(rest string) (path []string, ok bool) {
	for rest != "" {
		step := pathStep().FindStringSubmatch(rest)
		if step == nil {
			return nil, false
		}
		path, rest = append(path, strings.Join(step[1:], "")), rest[len(step[0]):]
	}
	return path, true
}

func (r *reference) equals(other *reference) bool { return reflect.DeepEqual(r, other) }

// valueIn returns the value, and reports whether the response has it.
func (r *reference) valueIn(response *storedResponse) (string, bool) {
	if r.header != "" {
		values := response.header.Values(r.header)
		return strings.Join(values, ", "), len(values) > 0
	}
	if !r.isJSON {
		return string(response.body), true
	}
	value := json.RawMessage(response.body) // numbers keep their digits
	for _, step := range r.path {
		value = child(value, step)
	}
	if !json.Valid(value) || string(value) == "null" {
		return "", false
	}
	var s string
	if json.Unmarshal(value, &s) != nil {
		return string(value), true
	}
	return s, true
}

// child returns a field of an object or an element of an array, or nil. A negative index counts from the end.
func child(value json.RawMessage, step string) json.RawMessage {
	var object map[string]json.RawMessage
	if json.Unmarshal(value, &object) == nil {
		return object[step]
	}
	var array []json.RawMessage
	i, err := strconv.Atoi(step)
	if err != nil || json.Unmarshal(value, &array) != nil {
		return nil
	}
	if i < 0 {
		i += len(array)
	}
	if i < 0 || i >= len(array) {
		return nil
	}
	return array[i]
}
