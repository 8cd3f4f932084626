package schema

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/avro"
)

// The library reads and writes Avro's JSON form, in which a decimal is a string of bytes and a time is a number. This file
// converts from the JSON that people write, and to the JSON that they can read.

// avroTypes are the records, enums and fixed types of a schema, by their full names and by their short ones.
type avroTypes map[string]*avro.SchemaNode

func (types avroTypes) add(n *avro.SchemaNode) {
	if isNamed(n) {
		if types[tagOf(n)] = n; types[n.Name] == nil {
			types[n.Name] = n
		}
	}
	for _, inner := range innerTypes(n) {
		types.add(inner)
	}
}

// resolve returns the definition of a type that n only names, or else n. A short name is first sought in the enclosing namespace.
func (types avroTypes) resolve(n *avro.SchemaNode, namespace string) *avro.SchemaNode {
	if n.Name != "" || n.Items != nil || n.Values != nil || n.Branches != nil {
		return n
	}
	for _, name := range []string{namespace + "." + n.Type, n.Type} {
		if named := types[name]; named != nil {
			return named
		}
	}
	return n
}

// qualify replaces all names in n with full ones.
func (types avroTypes) qualify(n *avro.SchemaNode, namespace string) {
	if definition := types.resolve(n, namespace); definition != n {
		n.Type = tagOf(definition)
	} else if isNamed(n) {
		n.Name, n.Namespace, namespace = tagOf(n), "", namespaceOf(n)
	}
	for _, inner := range innerTypes(n) {
		types.qualify(inner, namespace)
	}
}

func innerTypes(n *avro.SchemaNode) (inner []*avro.SchemaNode) {
	for i := range n.Fields {
		inner = append(inner, &n.Fields[i].Type)
	}
	for i := range n.Branches {
		inner = append(inner, &n.Branches[i])
	}
	return slices.DeleteFunc(append(inner, n.Items, n.Values), func(n *avro.SchemaNode) bool { return n == nil })
}

func isRecord(n *avro.SchemaNode) bool { return n.Type == "record" || n.Type == "error" }
func isNamed(n *avro.SchemaNode) bool  { return isRecord(n) || n.Type == "enum" || n.Type == "fixed" }
func isDecimal(n *avro.SchemaNode) bool {
	return n.LogicalType == "decimal" && n.OkLogicalType()
}

// tagOf returns the name of a type in a union.
func tagOf(n *avro.SchemaNode) string {
	switch {
	case !isNamed(n):
		return n.Type
	case n.Namespace == "" || strings.Contains(n.Name, "."):
		return n.Name
	}
	return n.Namespace + "." + n.Name
}

func namespaceOf(record *avro.SchemaNode) string {
	full := tagOf(record)
	return full[:max(strings.LastIndex(full, "."), 0)]
}

// tagged returns the branch of a union that an object with one field names.
func (types avroTypes) tagged(union *avro.SchemaNode, namespace string, v any) (branch *avro.SchemaNode, tag string) {
	if object, _ := v.(map[string]any); len(object) == 1 {
		for i := range union.Branches {
			branch := types.resolve(&union.Branches[i], namespace)
			if _, ok := object[tagOf(branch)]; ok {
				return branch, tagOf(branch)
			}
		}
	}
	return nil, ""
}

// fromPlain returns v with numbers in place of the strings that are times or decimals. What does not fit stays, for the library to report.
func (types avroTypes) fromPlain(n *avro.SchemaNode, namespace string, v any) any {
	n = types.resolve(n, namespace)
	if n.Branches != nil {
		return types.unionFromPlain(n, namespace, v)
	}
	switch v := v.(type) {
	case string:
		return numberFromPlain(n, v)
	case []any:
		for i := 0; n.Items != nil && i < len(v); i++ {
			v[i] = types.fromPlain(n.Items, namespace, v[i])
		}
	case map[string]any:
		for i, f := range n.Fields {
			if value, ok := v[f.Name]; ok {
				v[f.Name] = types.fromPlain(&n.Fields[i].Type, namespaceOf(n), value)
			}
		}
		for key := range v {
			if n.Values != nil {
				v[key] = types.fromPlain(n.Values, namespace, v[key])
			}
		}
	}
	return v
}

func (types avroTypes) unionFromPlain(union *avro.SchemaNode, namespace string, v any) any {
	if branch, tag := types.tagged(union, namespace, v); branch != nil {
		return map[string]any{tag: types.fromPlain(branch, namespace, v.(map[string]any)[tag])}
	}
	// Without a tag, only a value that can be of just one branch is converted.
	var candidates []*avro.SchemaNode
	for i := range union.Branches {
		if branch := types.resolve(&union.Branches[i], namespace); mayHold(branch, v) {
			candidates = append(candidates, branch)
		}
	}
	if len(candidates) != 1 {
		return v
	}
	return map[string]any{tagOf(candidates[0]): types.fromPlain(candidates[0], namespace, v)}
}

func mayHold(n *avro.SchemaNode, v any) bool {
	switch v := v.(type) {
	case string:
		return slices.Contains([]string{"string", "bytes", "enum", "fixed"}, n.Type) || numberFromPlain(n, v) != any(v)
	case []any:
		return n.Items != nil
	case map[string]any:
		return isRecord(n) || n.Values != nil
	}
	return false
}

// numberFromPlain returns the number that a string means for a logical type, or else the string.
func numberFromPlain(n *avro.SchemaNode, s string) any {
	if isDecimal(n) && s != "" && strings.Trim(s, "-.0123456789") == "" && json.Valid([]byte(s)) {
		return json.Number(s)
	}
	unit, isLocal := strings.CutPrefix(n.LogicalType, "local-")
	layout := time.RFC3339
	if isLocal {
		layout = "2006-01-02T15:04:05"
	} else if unit == "date" {
		layout = time.DateOnly
	}
	t, err := time.Parse(layout, s)
	if err != nil || !n.OkLogicalType() {
		return s
	}
	switch unit {
	case "date":
		return t.Unix() / (24 * 60 * 60)
	case "timestamp-millis":
		return t.UnixMilli()
	case "timestamp-micros":
		return t.UnixMicro()
	case "timestamp-nanos":
		if time.Unix(0, t.UnixNano()).Equal(t) {
			return t.UnixNano()
		}
	}
	return s
}

// appendPlain appends a value of Avro's JSON form with plain unions, decimals as numbers, and maps in the order of their keys.
func (types avroTypes) appendPlain(b []byte, n *avro.SchemaNode, namespace string, v any) []byte {
	n = types.resolve(n, namespace)
	if branch, tag := types.tagged(n, namespace, v); branch != nil {
		return types.appendPlain(b, branch, namespace, v.(map[string]any)[tag])
	}
	object, _ := v.(map[string]any)
	list, _ := v.([]any)
	switch s, isString := v.(string); {
	case isRecord(n):
		b = append(b, '{')
		for i, f := range n.Fields {
			b = types.appendPlain(appendName(b, i, f.Name), &n.Fields[i].Type, namespaceOf(n), object[f.Name])
		}
		return append(b, '}')
	case n.Type == "map":
		b = append(b, '{')
		for i, key := range slices.Sorted(maps.Keys(object)) {
			b = types.appendPlain(appendName(b, i, key), n.Values, namespace, object[key])
		}
		return append(b, '}')
	case n.Type == "array":
		b = append(b, '[')
		for i, element := range list {
			b = types.appendPlain(appendComma(b, i), n.Items, namespace, element)
		}
		return append(b, ']')
	case isString && isDecimal(n):
		var unscaled []byte
		for _, r := range s {
			unscaled = append(unscaled, byte(r))
		}
		return fmt.Append(b, avro.RatFromBytes(unscaled, n.Scale).FloatString(n.Scale))
	}
	return appendJSON(b, v)
}

func appendComma(b []byte, i int) []byte {
	if i > 0 {
		return append(b, ',')
	}
	return b
}

func appendName(b []byte, i int, name string) []byte {
	return append(appendJSON(appendComma(b, i), name), ':')
}
