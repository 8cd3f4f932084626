package unstorable

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
)

// A typed decoder must read these numbers, so each fits a usual type. It also leaves room for the good records in a sum.
const (
	hugeInt32    = "2000000077"
	hugeInt64    = "9000000000000000077"
	hugeFraction = "1000000000000000000000000000000.5"
)

// WithHugeNumbers returns a copy with huge numbers. Its texts have a zero byte, so that an id among them is new.
func WithHugeNumbers(model []byte, samples [][]byte, rejectsZero bool, fits Schema) Copy {
	fields := fieldsOf(samples)
	copyWith := func(integer string) Copy {
		return fields.copy(model, fits, func(v value) any {
			switch v.role {
			case number:
				return json.Number(v.field.hugeNumber(integer))
			case numberInText:
				return v.field.hugeNumber(integer)
			}
			return zeroText
		})
	}
	// Jackson does not read more than 32 bits into an int. So integers are longer only if no text gets the record rejected.
	if c := copyWith(hugeInt32); c.HasBadText && rejectsZero {
		return c
	}
	return copyWith(hugeInt64)
}

// hugeNumber returns integer, unless the samples show that the field has a wider type.
func (f field) hugeNumber(integer string) string {
	for value := range f.distinct {
		if strings.Contains(value, ".") {
			return hugeFraction
		}
		if n, _ := strconv.ParseFloat(value, 64); n > math.MaxInt32 {
			integer = hugeInt64
		}
	}
	return integer
}
