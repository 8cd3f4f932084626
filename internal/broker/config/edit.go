package config

//lint:file-ignore ST1005 The error texts are those of Apache Kafka.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Edit applies operations to the current configs of a resource. It validates and returns the new
// configs, but does not store them.
func (s *Store) Edit(r Resource, current map[string]string, operations []kmsg.IncrementalAlterConfigsRequestResourceConfig) (map[string]string, error) {
	values := make(map[string]string, len(current)+len(operations))
	maps.Copy(values, current)
	for _, o := range operations {
		switch o.Op {
		case kmsg.IncrementalAlterConfigOpSet:
			values[o.Name] = *o.Value
		case kmsg.IncrementalAlterConfigOpDelete:
			delete(values, o.Name)
		default:
			d := definitions[r.Type].byName[o.Name]
			if d == nil || d.kind != list {
				return nil, fmt.Errorf("Can't %s to key %s because its type is not LIST.", o.Op, o.Name)
			}
			value, ok := values[o.Name]
			if !ok {
				value = d.value
			}
			if o.Op == kmsg.IncrementalAlterConfigOpAppend {
				value += "," + *o.Value
			}
			elements, changes := splitList(value), splitList(*o.Value) // without duplicates
			if o.Op == kmsg.IncrementalAlterConfigOpSubtract {
				elements = slices.DeleteFunc(elements, func(e string) bool { return slices.Contains(changes, e) })
			}
			values[o.Name] = strings.Join(elements, ",")
		}
	}
	return s.Validate(r, values)
}
