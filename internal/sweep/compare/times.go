package compare

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file recognizes times. Two runs at once may agree on a time, and a later run would not.

// AnyTime replaces each time in a field.
const AnyTime = "TIME"

// A Clock tells the times that a program takes from its clock.
type Clock struct {
	Began   float64                // the runs without faults, in seconds since 1970
	IsInput func(date string) bool // reports whether a date is data of the input; may be nil
}

// DatesOf returns Clock.IsInput for the first input records.
func DatesOf(x *Index) func(date string) bool {
	dates := map[string]bool{}
	for _, in := range x.input[:min(len(x.input), maxOwners)] {
		for _, date := range timeText().FindAll(in.Value, -1) {
			dates[string(date)] = true
		}
	}
	return func(date string) bool { return dates[date] }
}

const (
	secondsPerYear = 365.25 * 24 * 3600
	// nearClock is how far from the clock a number may be that counts as a time, in seconds. It covers what expires after a year.
	nearClock = 400 * 24 * 3600
	// firstTime and lastExpiry are the years 1998 and 2099, in seconds.
	firstTime, lastExpiry = 9e8, 4.1e9
	// maxExpirySpread is how far apart the later times of one run may be, in seconds.
	maxExpirySpread = 300
)

// timeUnits has the ticks per second of the usual timestamps.
var timeUnits = []float64{1, 1e3, 1e6, 1e9}

// isNear reports whether a number is a Unix timestamp, in any usual unit, within nearClock of the runs without faults.
func (c Clock) isNear(n float64) bool {
	return slices.ContainsFunc(timeUnits, func(unit float64) bool { return n/unit > firstTime && math.Abs(n/unit-c.Began) <= nearClock })
}

// areTimes reports whether the numbers of a field are times: near the clock, or later and close together, as an expiry after years is.
// 0 may stand for no time.
func (c Clock) areTimes(all []float64) bool {
	all = slices.DeleteFunc(slices.Clone(all), func(n float64) bool { return n == 0 })
	if len(all) == 0 {
		return false
	}
	least, most := slices.Min(all), slices.Max(all)
	isExpiry := func(unit float64) bool {
		return least/unit > max(firstTime, c.Began) && most/unit < lastExpiry && (most-least)/unit <= maxExpirySpread
	}
	return c.isNear(least) && c.isNear(most) || slices.ContainsFunc(timeUnits, isExpiry)
}

var (
	// timeText matches dates and clock times as ISO 8601 and HTTP have them.
	timeText = text.Regexp(`\b\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d[\d:.,]*(?:Z|[+-][\d:]+)?)?|\b\d\d?:\d\d(?::[\d.]+)?\b`)
	// timeNumber matches a number that may be a timestamp.
	timeNumber = text.Regexp(`\b\d{9,19}(?:\.\d+)?\b|\b\d\.\d{6,}[eE]\+?\d\d?\b`)
	// packedDate matches a date as an order number has it, after its first group.
	packedDate = text.Regexp(`(^|\D)(\d{4})[01]\d[0-3]\d(?:[-_T]?\d{4,})?`)
)

// withoutTimes replaces the dates, times of day and timestamps in a text by AnyTime.
func (c Clock) withoutTimes(s string) string {
	if len(s) < len("1:00") || !strings.ContainsAny(s, "0123456789") {
		return s
	}
	if !timeText().MatchString(s) && !timeNumber().MatchString(s) && !packedDate().MatchString(s) { // each replacement would copy the text
		return s
	}
	if c.isDateOfInput(s) {
		return s
	}
	s = timeText().ReplaceAllLiteralString(s, AnyTime)
	s = timeNumber().ReplaceAllStringFunc(s, func(number string) string {
		if n, _ := strconv.ParseFloat(number, 64); c.isNear(n) {
			return AnyTime
		}
		return number
	})
	return packedDate().ReplaceAllStringFunc(s, func(date string) string {
		parts := packedDate().FindStringSubmatch(date)
		year, _ := strconv.ParseFloat(parts[2], 64)
		midYear := (year - 1970 + 0.5) * secondsPerYear
		if c.isNear(midYear) {
			return parts[1] + AnyTime
		}
		return date
	})
}

// isDateOfInput reports whether a whole text is a date that the input has. Such a date is data, and is compared.
func (c Clock) isDateOfInput(s string) bool {
	if c.IsInput == nil || len(s) < len(time.DateOnly) {
		return false
	}
	return timeText().FindString(s) == s && c.IsInput(s)
}

// dateTime matches a value that is a date with a time. The zone may be missing.
// Its groups are the date, the time, and the hours and minutes of the zone.
var dateTime = text.Regexp(`^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d(?:\.\d+)?)(?:Z|([+-]\d\d):?(\d\d)?)?$`)

// LacksZone reports whether a value is a date with a time, and without a zone.
func LacksZone(value string) bool {
	parts := dateTime().FindStringSubmatch(value)
	return parts != nil && parts[3] == "" && !strings.HasSuffix(value, "Z")
}

// DayBefore reports whether a value is a time, and returns the same time of the day before in the same format. A time without a zone counts as UTC.
func (c Clock) DayBefore(value string) (seconds float64, before string, isTime bool) {
	const day = 24 * 3600
	if parts := dateTime().FindStringSubmatch(value); parts != nil {
		t, err := time.Parse(time.DateTime, parts[1]+" "+parts[2])
		hours, _ := strconv.Atoi(parts[3])
		minutes, _ := strconv.Atoi(parts[4])
		zone := float64(hours*3600) + math.Copysign(float64(minutes*60), float64(hours))
		seconds = float64(t.UnixMicro())/1e6 - zone
		before = t.AddDate(0, 0, -1).Format(time.DateOnly) + value[len(time.DateOnly):]
		return seconds, before, err == nil
	}
	// A Unix timestamp keeps its unit and its fraction.
	whole, _, _ := strings.Cut(value, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	for _, unit := range timeUnits {
		if err == nil && math.Abs(float64(n)/unit-c.Began) <= nearClock {
			return float64(n) / unit, strconv.FormatInt(n-day*int64(unit), 10) + value[len(whole):], true
		}
	}
	return 0, "", false
}

// isTimeArray reports whether an array is a time as Jackson writes it: year, month, day and so on.
func isTimeArray(items []any) bool {
	if len(items) < 3 || len(items) > 7 {
		return false
	}
	year, _ := items[0].(json.Number)
	month, _ := items[1].(json.Number)
	isYear := len(year) == 4 && strings.HasPrefix(string(year), "20")
	isMonth := len(month) == 1 || len(month) == 2
	return isYear && isMonth
}

// MayBeTime reports whether a value begins with a date, or is a timestamp in one of the usual units.
func MayBeTime(value string) bool {
	if n, err := strconv.ParseFloat(value, 64); err == nil {
		return slices.ContainsFunc(timeUnits[:], func(unit float64) bool { return firstTime <= n/unit && n/unit <= lastExpiry })
	}
	at := timeText().FindStringIndex(value)
	return at != nil && at[0] == 0
}
