package unstorable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the values of a record that may change, and copies the record.

// A field is the values that the samples have at one path.
type field struct {
	count    int
	distinct map[string]bool
}

type fields map[string]field

func fieldsOf(samples [][]byte) fields {
	all := fields{}
	for _, sample := range samples {
		replaceLeaves(decode(sample), "", func(path string, leaf any) any {
			f, ok := all[path]
			if !ok {
				f.distinct = map[string]bool{}
			}
			f.count++
			f.distinct[fmt.Sprint(leaf)] = true
			all[path] = f
			return leaf
		})
	}
	return all
}

// A role says how a value may change.
type role int

const (
	fixed role = iota // the program may check it
	enum              // a text without digits that has few values, such as "EUR" or "ada"
	uuid
	number
	numberInText // such as "12.50" for a BigDecimal
	freeText
)

var (
	uuidPattern    = text.Regexp(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	decimalPattern = text.Regexp(`^-?[0-9]+(\.[0-9]+)?$`)
)

func (f field) roleOf(name string, leaf any) role {
	old := fmt.Sprint(leaf)
	_, isNumber := leaf.(json.Number)
	distinct := len(f.distinct)
	switch {
	case distinct == 1: // such as "source": "shop"
		return fixed
	case naming.IsType(name), naming.IsSelector(name):
		return fixed
	case uuidPattern().MatchString(old):
		return uuid
	case compare.MayBeTime(old) && !naming.IsID(name):
		return fixed
	case isNumber:
		return number
	case decimalPattern().MatchString(old):
		return numberInText
	case 2*distinct <= f.count && !strings.ContainsAny(old, "0123456789"):
		return enum
	}
	return freeText
}

// A value is a number or a free text of the model.
type value struct {
	old   any
	role  role
	field field
}

// copy returns the model with new UUIDs, and with what replace returns for each value.
func (all fields) copy(model []byte, fits Schema, replace func(value) any) (c Copy) {
	c.KeptIDs = map[string]string{}
	accepted := map[string]bool{} // by path, because an array may be long
	record := replaceLeaves(decode(model), "", func(path string, old any) (next any) {
		v := value{old, all[path].roleOf(path[strings.LastIndex(path, ".")+1:], old), all[path]}
		switch v.role {
		case fixed, enum:
			next = old
		case uuid:
			next = "fe000077" + fmt.Sprint(old)[8:24] + "fe0000fe0077" // the middle has its version
		default:
			next = replace(v)
		}
		if _, isKnown := accepted[path]; next != old && !isKnown {
			accepted[path] = fits(withValue(model, path, next))
		}
		if !accepted[path] {
			next = old
		}
		if next != old {
			c.Changes = text.AppendNew(c.Changes, strings.TrimPrefix(path, ".")+"="+describe(next))
			c.HasBadText = c.HasBadText || v.role == freeText
		}
		if next == old && v.role != fixed {
			c.KeptIDs[fmt.Sprint(old)] = strings.TrimPrefix(path, ".")
		}
		return next
	})
	c.Value = encode(record)
	return c
}

// withValue returns a record with another value at one path.
func withValue(record []byte, path string, value any) []byte {
	return encode(replaceLeaves(decode(record), "", func(at string, old any) any {
		if at == path {
			return value
		}
		return old
	}))
}

// replaceLeaves replaces each text and number in place. The items of an array share their path.
func replaceLeaves(value any, path string, replace func(path string, leaf any) any) any {
	switch v := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			v[name] = replaceLeaves(v[name], path+"."+name, replace)
		}
	case []any:
		for i := range v {
			v[i] = replaceLeaves(v[i], path, replace)
		}
	case string, json.Number:
		return replace(path, v)
	}
	return value
}

// decode returns nil for a record that is not JSON.
func decode(record []byte) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(record))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return nil
	}
	return value
}

func encode(value any) []byte {
	data, _ := json.Marshal(value) // it was decoded from JSON
	return data
}
