package schema

import (
	"errors"
	"slices"

	"github.com/twmb/avro"
)

// maxWithEmptyItems is the size of the largest record that is decoded if its schema has an array of items that take no bytes, such as null.
// Three bytes can stand for 4096 of those.
const maxWithEmptyItems = 1 << 10

var errEmptyItems = errors.New("the record has more than 1 KiB, and its schema has an array of items that take no bytes")

// hasEmptyItems reports whether a type has an array whose items take no bytes. empty has what is known of the records so far.
func (types avroTypes) hasEmptyItems(n *avro.SchemaNode, empty map[*avro.SchemaNode]bool) bool {
	return n.Items != nil && types.isEmpty(n.Items, empty) ||
		slices.ContainsFunc(innerTypes(n), func(inner *avro.SchemaNode) bool { return types.hasEmptyItems(inner, empty) })
}

func (types avroTypes) isEmpty(n *avro.SchemaNode, empty map[*avro.SchemaNode]bool) bool {
	n = types.resolve(n, "")
	if !isRecord(n) {
		return n.Type == "null" || n.Type == "fixed" && n.Size == 0
	}
	if _, isKnown := empty[n]; !isKnown {
		empty[n] = false // for a record that contains itself
		empty[n] = !slices.ContainsFunc(innerTypes(n), func(field *avro.SchemaNode) bool { return !types.isEmpty(field, empty) })
	}
	return empty[n]
}
