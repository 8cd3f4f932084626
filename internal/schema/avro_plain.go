package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/avro"
)

// A fieldError is a problem with the value of a field.
type fieldError struct {
	path string
	err  error
}

func (e fieldError) Error() string { return fmt.Sprintf("field %s: %v", e.path, e.err) }

func inField(name string, err error) error {
	if inner, ok := errors.AsType[fieldError](err); ok {
		return fieldError{name + "." + inner.path, inner.err}
	}
	return fieldError{name, err}
}

// fromPlain returns v in Avro's JSON form. It rejects what the library would misread, or reject in unclear words. The rest of
// what does not fit stays, for the library to report.
func (types avroTypes) fromPlain(n *avro.SchemaNode, namespace string, v any) (_ any, err error) {
	n = types.resolve(n, namespace)
	if v == nil && !types.mayHold(n, namespace, v) { // the library takes it for NaN
		return nil, errors.New(`null is not allowed: the type is not a union with "null"`)
	}
	if n.Branches != nil {
		return types.unionFromPlain(n, namespace, v)
	}
	switch v := v.(type) {
	case string:
		return stringFromPlain(n, v)
	case json.Number:
		return v, checkNumber(n, v)
	case []any:
		for i := 0; n.Items != nil && i < len(v) && err == nil; i++ {
			v[i], err = types.fromPlain(n.Items, namespace, v[i])
		}
	case map[string]any:
		err = types.objectFromPlain(n, namespace, v)
	}
	return v, err
}

func (types avroTypes) objectFromPlain(n *avro.SchemaNode, namespace string, object map[string]any) (err error) {
	if err := checkFields(n, object); err != nil {
		return err
	}
	for i, f := range n.Fields {
		if value, ok := object[f.Name]; ok {
			if object[f.Name], err = types.fromPlain(&n.Fields[i].Type, namespaceOf(n), value); err != nil {
				return inField(f.Name, err)
			}
		}
	}
	if n.Values == nil {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if object[key], err = types.fromPlain(n.Values, namespace, object[key]); err != nil {
			return err
		}
	}
	return nil
}

// maxUnknownFields is the number of fields that an error names.
const maxUnknownFields = 20

// checkFields names all fields that a record lacks. The library stops at the first.
func checkFields(n *avro.SchemaNode, object map[string]any) error {
	if !isRecord(n) {
		return nil
	}
	var unknown []string
	for key := range object {
		if !slices.ContainsFunc(n.Fields, func(f avro.SchemaField) bool { return f.Name == key || slices.Contains(f.Aliases, key) }) {
			unknown = append(unknown, fmt.Sprintf("%.100q", key))
		}
	}
	if len(unknown) < 2 {
		return nil
	}
	slices.Sort(unknown)
	return fmt.Errorf("record %q has no fields %s", n.Name, text.ListFew(unknown, maxUnknownFields))
}

func (types avroTypes) unionFromPlain(union *avro.SchemaNode, namespace string, v any) (any, error) {
	branch, content := types.choose(union, namespace, v)
	if branch == nil {
		return v, nil
	}
	content, err := types.fromPlain(branch, namespace, content)
	return map[string]any{tagOf(branch): content}, err
}

// choose returns the branch of a union for a value, and the value without its tag. It returns nil to let the library choose.
func (types avroTypes) choose(union *avro.SchemaNode, namespace string, v any) (branch *avro.SchemaNode, content any) {
	object, isObject := v.(map[string]any)
	if branch, tag := types.tagged(union, namespace, v); branch != nil {
		return branch, object[tag]
	}
	var branches, candidates []*avro.SchemaNode
	for i := range union.Branches {
		branch := types.resolve(&union.Branches[i], namespace)
		if branch.Type != "null" {
			branches = append(branches, branch)
		}
		if branch.Type != "null" && types.mayHold(branch, namespace, v) {
			candidates = append(candidates, branch)
		}
	}
	switch {
	case isObject:
		return types.chooseForObject(branches, candidates, namespace, object)
	case len(candidates) == 1:
		return candidates[0], v
	case len(branches) == 1 && v != nil: // for the error of that branch
		return branches[0], v
	}
	return nil, nil
}

// chooseForObject returns the first record or map that fits best, unless the object is a tag in another spelling.
func (types avroTypes) chooseForObject(branches, candidates []*avro.SchemaNode, namespace string, object map[string]any) (best *avro.SchemaNode, content any) {
	fewest := 0
	for _, candidate := range candidates {
		if n := types.misfits(candidate, namespace, object); best == nil || n < fewest {
			best, fewest = candidate, n
		}
	}
	if len(object) != 1 || best != nil && fewest == 0 {
		return best, object
	}
	// Kafka UI leaves out the namespace, and goavro adds the logical type.
	tag := slices.Collect(maps.Keys(object))[0]
	named := slices.DeleteFunc(branches, func(n *avro.SchemaNode) bool {
		return !strings.HasSuffix(tagOf(n), "."+tag) && tag != n.Type+"."+n.LogicalType
	})
	if len(named) == 1 {
		return named[0], object[tag]
	}
	return best, object
}

// misfits counts the fields of v that are unknown, missing or of another kind. It does not look into the branches of an inner
// union, because that would take exponential time.
func (types avroTypes) misfits(n *avro.SchemaNode, namespace string, v any) (count int) {
	n = types.resolve(n, namespace)
	if !types.mayHold(n, namespace, v) {
		return 1
	}
	object, _ := v.(map[string]any)
	list, _ := v.([]any)
	switch {
	case isRecord(n):
		count = len(object)
		for i, f := range n.Fields {
			if value, ok := object[f.Name]; ok {
				count += types.misfits(&n.Fields[i].Type, namespaceOf(n), value) - 1
			} else if !f.HasDefault {
				count += types.misfits(&n.Fields[i].Type, namespaceOf(n), nil)
			}
		}
	case n.Type == "map":
		for _, value := range object {
			count += types.misfits(n.Values, namespace, value)
		}
	case n.Type == "array":
		for _, element := range list {
			count += types.misfits(n.Items, namespace, element)
		}
	}
	return count
}

// mayHold reports whether v is the right kind of JSON for a type.
func (types avroTypes) mayHold(n *avro.SchemaNode, namespace string, v any) bool {
	if n.Branches != nil {
		_, mayBeTag := v.(map[string]any)
		return mayBeTag || slices.ContainsFunc(innerTypes(n), func(branch *avro.SchemaNode) bool {
			return types.mayHold(types.resolve(branch, namespace), namespace, v)
		})
	}
	switch v := v.(type) {
	case string:
		return mayHoldString(n, v)
	case json.Number:
		return isDecimal(n) || slices.Contains([]string{"int", "long", "float", "double"}, n.Type)
	case bool:
		return n.Type == "boolean"
	case []any:
		return n.Items != nil
	case map[string]any:
		return isRecord(n) || n.Values != nil
	}
	return n.Type == "null"
}

func mayHoldString(n *avro.SchemaNode, s string) bool {
	switch n.Type {
	case "enum":
		return slices.Contains(n.Symbols, s)
	case "int", "long":
		_, ok := timeFromPlain(n, s)
		return ok
	}
	return n.Type == "string" || n.Type == "bytes" || n.Type == "fixed"
}
