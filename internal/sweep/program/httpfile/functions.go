package httpfile

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A function returns the value of an expression such as {{$guid}}.
type function func(random *rand.Rand, now time.Time) string

var functionNames = []string{
	"$guid", "$uuid", "$random.uuid", "$randomInt", "$random.integer", "$random.float", "$random.alphabetic", "$random.alphanumeric",
	"$random.hexadecimal", "$random.email", "$timestamp", "$isoTimestamp", "$datetime", "$localDatetime", "$processEnv",
}

var (
	functionCall = text.Regexp(`^(\$[\w.]*)\s*(.*)$`)
	timeFormat   = text.Regexp(`^(iso8601|rfc1123|"[^"]*"|'[^']*')\s*(.*)$`)
	timeOffset   = text.Regexp(`^([+-]?\d{1,6})\s+(y|M|w|d|h|m|s|ms)$`)
	formatField  = text.Regexp(`\[[^\]]*\]|Y+|M+|D+|H+|h+|m+|s+|S+|Z+|d+|[Aa]`)
)

const isoLayout = "2006-01-02T15:04:05.000Z07:00"

func parseFunction(s string) (function, error) {
	m := functionCall().FindStringSubmatch(s)
	name, arguments := m[1], m[2]
	switch name {
	case "$guid", "$uuid", "$random.uuid":
		return randomUUID, nil
	case "$randomInt", "$random.integer":
		return parseRandomInt(arguments)
	case "$random.float":
		return parseRandomFloat(arguments)
	case "$random.alphabetic", "$random.alphanumeric", "$random.hexadecimal":
		return parseRandomText(alphabets[name], arguments)
	case "$random.email":
		return func(random *rand.Rand, _ time.Time) string { return randomText(random, lowerCase, 12) + "@example.com" }, nil
	case "$timestamp":
		return timeFunction(arguments, func(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) })
	case "$isoTimestamp":
		return parseDatetime("iso8601 "+arguments, time.UTC)
	case "$datetime":
		return parseDatetime(arguments, time.UTC)
	case "$localDatetime":
		return parseDatetime(arguments, time.Local)
	case "$processEnv", "$env", "$dotenv":
		return nil, errors.New("read a variable of the environment as {{$processEnv NAME}}")
	}
	return nil, errors.New("unknown function: want " + text.JoinOr(functionNames))
}

// randomUUID returns a UUID of version 4.
func randomUUID(random *rand.Rand, _ time.Time) string {
	a, b := random.Uint64(), random.Uint64()
	return fmt.Sprintf("%08x-%04x-4%03x-%04x-%012x", a>>32, a>>16&0xffff, a&0xfff, 0x8000|b>>50, b&(1<<48-1))
}

// parseRange returns 0 and 1000 without arguments.
func parseRange[N int64 | float64](arguments string) (low, high N, err error) {
	words := strings.Fields(strings.NewReplacer("(", " ", ",", " ", ")", " ").Replace(arguments))
	if len(words) == 0 {
		return 0, 1000, nil
	}
	format := "%d %d\n"
	if _, isFloat := any(low).(float64); isFloat {
		format = "%f %f\n"
	}
	if _, err := fmt.Sscanf(strings.Join(words, " ")+"\n", format, &low, &high); err != nil || !(low < high) {
		return 0, 0, errors.New("want a minimum and a greater maximum, as in {{$randomInt 1 100}}")
	}
	return low, high, nil
}

func parseRandomFloat(arguments string) (function, error) {
	low, high, err := parseRange[float64](arguments)
	return func(random *rand.Rand, _ time.Time) string {
		return strconv.FormatFloat(low+random.Float64()*(high-low), 'f', -1, 32)
	}, err
}

func parseRandomInt(arguments string) (function, error) {
	low, high, err := parseRange[int64](arguments)
	return func(random *rand.Rand, _ time.Time) string {
		return strconv.FormatInt(low+int64(random.Uint64N(uint64(high-low))), 10)
	}, err
}

const (
	lowerCase = "abcdefghijklmnopqrstuvwxyz"
	letters   = lowerCase + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits    = "0123456789"

	maxRandomText = 10_000 // characters
)

var alphabets = map[string]string{"$random.alphabetic": letters, "$random.alphanumeric": letters + digits, "$random.hexadecimal": digits + "abcdef"}

func parseRandomText(alphabet, arguments string) (function, error) {
	length, err := strconv.Atoi(strings.Trim(arguments, "( )"))
	if err != nil || length < 1 || length > maxRandomText {
		return nil, fmt.Errorf("want a length from 1 to %d, as in {{$random.alphabetic(8)}}", maxRandomText)
	}
	return func(random *rand.Rand, _ time.Time) string { return randomText(random, alphabet, length) }, nil
}

func randomText(random *rand.Rand, alphabet string, length int) string {
	b := make([]byte, length)
	for i := range b {
		b[i] = alphabet[random.IntN(len(alphabet))]
	}
	return string(b)
}

// formatLayouts has Go's layout for each field of a format such as "YYYY-MM-DD".
var formatLayouts = map[string]string{
	"YYYY": "2006", "YY": "06", "MMMM": "January", "MMM": "Jan", "MM": "01", "M": "1", "DD": "02", "D": "2", "dddd": "Monday", "ddd": "Mon",
	"HH": "15", "hh": "03", "h": "3", "mm": "04", "m": "4", "ss": "05", "s": "5", "SSS": ".000", "Z": "-07:00", "ZZ": "-0700", "A": "PM", "a": "pm",
}

func parseDatetime(arguments string, zone *time.Location) (function, error) {
	m := timeFormat().FindStringSubmatch(arguments)
	switch {
	case m == nil:
		return nil, errors.New(`want iso8601, rfc1123 or a format such as "YYYY-MM-DD"`)
	case m[1] == "iso8601":
		return timeFunction(m[2], func(t time.Time) string { return t.In(zone).Format(isoLayout) })
	case m[1] == "rfc1123":
		return timeFunction(m[2], func(t time.Time) string { return t.UTC().Format(http.TimeFormat) })
	}
	format := m[1][1 : len(m[1])-1]
	for _, field := range formatField().FindAllString(format, -1) {
		if field[0] != '[' && formatLayouts[field] == "" {
			return nil, fmt.Errorf("unknown field %s in the format", field)
		}
	}
	return timeFunction(m[2], func(t time.Time) string { return formatTime(t.In(zone), format) })
}

func formatTime(t time.Time, format string) string {
	return formatField().ReplaceAllStringFunc(format, func(field string) string {
		if field[0] == '[' {
			return field[1 : len(field)-1]
		}
		return strings.TrimPrefix(t.Format(formatLayouts[field]), ".")
	})
}

var offsetUnits = map[string]time.Duration{"h": time.Hour, "m": time.Minute, "s": time.Second, "ms": time.Millisecond}

// timeFunction returns a function for the current time plus an offset such as "-3 h".
func timeFunction(offset string, format func(time.Time) string) (function, error) {
	if offset == "" {
		offset = "0 s"
	}
	m := timeOffset().FindStringSubmatch(offset)
	if m == nil {
		return nil, errors.New(`want an offset such as "-3 h", in y, M, w, d, h, m, s or ms`)
	}
	n, _ := strconv.Atoi(m[1]) // it has at most six digits
	in := map[string]int{m[2]: n}
	return func(_ *rand.Rand, now time.Time) string {
		return format(now.AddDate(in["y"], in["M"], 7*in["w"]+in["d"]).Add(time.Duration(n) * offsetUnits[m[2]]))
	}, nil
}
