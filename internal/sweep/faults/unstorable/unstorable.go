// Package unstorable makes a JSON record that a program is likely to take for valid, and that its database is likely to reject.
// It knows only the input, and nothing of the program's tables. It has no clock and no I/O.
package unstorable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// The new values. A typed decoder must read them, so each number fits a usual type. It also leaves room for the good records in a sum.
const (
	zeroText     = "zq\x00zq"
	hugeInt32    = "2000000077"
	hugeInt64    = "9000000000000000077"
	hugeFraction = "1000000000000000000000000000000.5"
)

var (
	uuid    = text.Regexp(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	decimal = text.Regexp(`^-?[0-9]+(\.[0-9]+)?$`)
)

// Copy returns a record like model, but with new ids, a zero byte in its texts, and huge numbers. changes has each new value once, as NAME=JSON.
// samples are records of the same topic. rejectsZero says that the database stores no text with a zero byte.
func Copy(model []byte, samples [][]byte, rejectsZero bool) (value []byte, changes []string) {
	fields := map[string]field{}
	for _, sample := range samples {
		replaceLeaves(decode(sample), "", func(path string, leaf any) any {
			fields[path] = append(fields[path], fmt.Sprint(leaf))
			return leaf
		})
	}
	hasZero := false
	copyWith := func(integer string) any {
		changes = nil
		return replaceLeaves(decode(model), "", func(path string, leaf any) any {
			next := fields[path].replace(path[strings.LastIndex(path, ".")+1:], leaf, integer)
			if next != leaf {
				changes = text.AppendNew(changes, strings.TrimPrefix(path, ".")+"="+string(encode(next)))
			}
			hasZero = hasZero || next == zeroText
			return next
		})
	}
	// Jackson does not read more than 32 bits into an int. So integers are longer only if no text gets the record rejected.
	record := copyWith(hugeInt32)
	if !hasZero || !rejectsZero {
		record = copyWith(hugeInt64)
	}
	return encode(record), changes
}

// A field is the values that the samples have at one path.
type field []string

// replace returns the new value for a text or a number, or the old one if the program may check it.
func (f field) replace(name string, leaf any, integer string) any {
	old := fmt.Sprint(leaf)
	_, isNumber := leaf.(json.Number)
	distinct := len(slices.Compact(slices.Sorted(slices.Values(f))))
	switch {
	case distinct == 1: // such as "source": "shop"
		return leaf
	case naming.IsType(name), naming.IsSelector(name):
		return leaf
	case uuid().MatchString(old): // the middle has its version
		return "fe000077" + old[8:24] + "fe0000fe0077"
	case compare.MayBeTime(old) && !naming.IsID(name):
		return leaf
	case isNumber:
		return json.Number(f.hugeNumber(integer))
	case decimal().MatchString(old): // such as "12.50" for a BigDecimal
		return f.hugeNumber(integer)
	case 2*distinct <= len(f) && !strings.ContainsAny(old, "0123456789"): // an enum, such as "EUR"
		return leaf
	}
	return zeroText
}

// hugeNumber returns integer, unless the samples show that the field has a wider type.
func (f field) hugeNumber(integer string) string {
	for _, value := range f {
		if strings.Contains(value, ".") {
			return hugeFraction
		}
		if n, _ := strconv.ParseFloat(value, 64); n > math.MaxInt32 {
			integer = hugeInt64
		}
	}
	return integer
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
