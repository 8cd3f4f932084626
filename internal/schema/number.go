package schema

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// A number is the codec of Kafka's LongSerializer and its like: big-endian, with a fixed size.
type number struct {
	bits    int
	isFloat bool
}

func numberOf(name string) (n number, ok bool) {
	n, ok = map[string]number{"short": {16, false}, "int": {32, false}, "long": {64, false}, "float": {32, true}, "double": {64, true}}[name]
	return n, ok
}

func (n number) encode(plain []byte) ([]byte, error) {
	digits := strings.Trim(string(plain), "\" \t\n")
	var bits uint64
	if n.isFloat {
		f, err := strconv.ParseFloat(digits, n.bits)
		if err != nil {
			return nil, fmt.Errorf("want a number of %d bits", n.bits)
		}
		if bits = math.Float64bits(f); n.bits == 32 {
			bits = uint64(math.Float32bits(float32(f)))
		}
	} else {
		i, err := strconv.ParseInt(digits, 10, n.bits)
		if err != nil {
			return nil, fmt.Errorf("want a whole number of %d bits", n.bits)
		}
		bits = uint64(i)
	}
	return binary.BigEndian.AppendUint64(nil, bits)[8-n.bits/8:], nil
}

func (n number) decode(data []byte) ([]byte, error) {
	if len(data)*8 != n.bits {
		return nil, fmt.Errorf("%d bytes: want %d", len(data), n.bits/8)
	}
	var padded [8]byte
	copy(padded[:], data)
	bits := binary.BigEndian.Uint64(padded[:])
	if !n.isFloat {
		return strconv.AppendInt(nil, int64(bits)>>(64-n.bits), 10), nil
	}
	f := math.Float64frombits(bits)
	if n.bits == 32 {
		f = float64(math.Float32frombits(uint32(bits >> 32)))
	}
	if math.IsNaN(f) || math.IsInf(f, 0) { // JSON has no such numbers
		return strconv.AppendQuote(nil, fmt.Sprint(f)), nil
	}
	return strconv.AppendFloat(nil, f, 'f', -1, n.bits), nil
}
