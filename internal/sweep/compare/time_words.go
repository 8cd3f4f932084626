package compare

import (
	"bytes"
	"slices"
	"strings"
)

// This file finds the dates and times that fall apart into several words. An output has such a word of the input only if it has the whole
// date or time: the 02Z of an input is also in each output that the program stamps in second 2.
// 2026-12-01, 01.12.2026 and 20261201T100102Z are one word anyway, and may be ids.

// A timeWord is a date or a time in a field.
type timeWord struct {
	start, end int // a time starts after its hour, so that 2026-12-01T10 also names the window of that hour
	// These are the parts that a program is unlikely to respell. value lacks the weekday, the zone, and zeros at the end.
	day, value []byte // day is the 2026-12-01 before a time, or nil
}

func (t *timeWord) key() string { return string(t.day) + string(t.value) }

// inputTimes has the keys of the dates and times of the input.
type inputTimes map[string]bool

func (all inputTimes) add(field []byte) {
	for _, t := range appendTimes(nil, field, isBinary(field)) {
		all[t.key()], all[string(t.value)] = true, true // an output may leave out the day
	}
}

func (all inputTimes) has(t timeWord) bool { return all[t.key()] }

// isIn reports whether a position is in one of some times. It drops those that end before it.
func isIn(times *[]timeWord, at int) bool {
	for len(*times) > 0 && (*times)[0].end <= at {
		*times = (*times)[1:]
	}
	return len(*times) > 0 && (*times)[0].start <= at
}

// appendTimes appends the dates and times of a field, in their order. It looks closer only at a separator after a digit.
func appendTimes(all []timeWord, field []byte, binary bool) []timeWord {
	last := 0 // the end of the last one
	for i := 1; i < len(field); i++ {
		if !isDigit(field[i-1]) {
			continue
		}
		var t timeWord
		var ok bool
		switch c := (cursor{field, i}); field[i] {
		case ':':
			t, ok = timeAt(c, binary)
		case '/', ' ', ',':
			t, ok = dateAt(c)
		}
		if ok && t.start >= last {
			all, last, i = append(all, t), t.end, t.end
		}
	}
	return all
}

// timeAt returns the time whose hour ends at c.
func timeAt(c cursor, binary bool) (t timeWord, ok bool) {
	const day = "0000-00-00"
	hour := cursor{c.text, c.at - min(2, c.countBefore(isDigit))}
	t.start = c.at
	if !c.skip(":00") {
		return t, false
	}
	hasSeconds := c.has(":00")
	end := c.skipSeconds()
	hasSuffix := c.skip("Z") || c.skipSuffix()
	t.value, t.end = c.text[hour.at:end], c.at

	isInWord := hour.followsLetter() && !hour.follows("T") || c.isAtLetter()
	if isInWord && !binary { // in binary data, the bytes around a string may be letters by chance
		return t, false
	}
	if hour.follows(day+"T") || hour.follows(day+" ") {
		t.day = c.text[hour.at-1-len(day) : hour.at-1]
	}
	return t, t.day != nil || hasSeconds || hasSuffix // 1:12 may be a tenant and an id
}

// skipSeconds skips the seconds and their fraction, if there are any. It returns where they end without their last zeros.
func (c *cursor) skipSeconds() (end int) {
	minutes := c.at
	if !c.skip(":00") {
		return minutes
	}
	seconds, after := c.at, *c
	after.at++
	digits := after.skipAll(isDigit)
	hasComma := c.has(",") && after.has("Z") // without the Z, a column of CSV may follow
	if digits > 0 && (c.has(".") || hasComma) {
		*c = after
	}
	if fraction := bytes.TrimRight(c.text[seconds:c.at], "0.,"); len(fraction) > 0 {
		return seconds + len(fraction)
	}
	if string(c.text[minutes:seconds]) == ":00" {
		return minutes
	}
	return seconds
}

var timeSuffixes = []string{"+00:00", "-00:00", "+0000", "-0000", "+00", "-00", " +0000", " GMT", " UTC", " AM", " PM", "AM", "PM"}

// skipSuffix skips the zone after a time, or its half of the day.
func (c *cursor) skipSuffix() bool {
	for _, suffix := range timeSuffixes {
		if after := *c; after.skip(suffix) && !after.isAtLetter() {
			*c = after
			return true
		}
	}
	return false
}

// dateAt returns the date whose first number ends at c.
func dateAt(c cursor) (t timeWord, ok bool) {
	number := cursor{c.text, c.at - c.countBefore(isDigit)}
	from, end := number, number
	if !end.skipDate() {
		// The month may come first, as in Dec 1, 2026.
		from.at -= from.countBefore(isSpace)
		from.at -= from.countBefore(isASCIILetter)
		end = from
		if !end.skipMonthFirst() {
			return t, false
		}
	}
	if from.followsWord() || end.continuesWord() {
		return t, false // such as INV-2026/10/17
	}
	return timeWord{start: from.weekdayBefore(), end: end.at, value: c.text[from.at:end.at]}, true
}

// skipDate skips a date such as 2026/12/01, 12/1/2026, 01 Dec 2026 or 01/Dec/2026. If there is none, c may be anywhere.
func (c *cursor) skipDate() bool {
	if c.skipYear() {
		return c.skip("/") && c.skipDay() && c.skip("/") && c.skipDay()
	}
	if !c.skipDay() {
		return false
	}
	if c.skip(" ") {
		return c.skipMonth() && c.skip(" ") && c.skipYear()
	}
	return c.skip("/") && (c.skipMonth() || c.skipDay()) && c.skip("/") && c.skipYear()
}

// skipMonthFirst skips a date such as Dec 1, 2026, or the Dec 1 in Dec 1 10:01:02 2026. If there is none, c may be anywhere.
func (c *cursor) skipMonthFirst() bool {
	if !c.skipMonth() || c.skipAll(isSpace) == 0 || !c.skipDay() {
		return false
	}
	if c.has(" 00:00") {
		return true
	}
	c.skip(",")
	return c.skip(" ") && c.skipYear()
}

// skipDay skips a number that may be a day or a month.
func (c *cursor) skipDay() bool {
	n := c.skipAll(isDigit)
	return n == 1 || n == 2
}

func (c *cursor) skipYear() bool { return c.skip("2000") || c.skip("1900") }

var (
	months   = strings.Fields("january february march april may june july august september october november december")
	weekdays = strings.Fields("monday tuesday wednesday thursday friday saturday sunday")
)

func (c *cursor) skipMonth() bool {
	after := *c
	after.skipAll(isASCIILetter)
	if !abbreviates(c.text[c.at:after.at], months) {
		return false
	}
	*c = after
	return true
}

// weekdayBefore returns where a weekday before c begins, or c's position if there is none.
func (c cursor) weekdayBefore() int {
	name := c
	name.at -= name.countBefore(func(b byte) bool { return b == ' ' || b == ',' })
	end := name.at
	name.at -= name.countBefore(isASCIILetter)
	if !c.follows(" ") || name.followsWord() || !abbreviates(c.text[name.at:end], weekdays) {
		return c.at
	}
	return name.at
}

// abbreviates reports whether a word is one of some names, or at least its first three letters.
func abbreviates(word []byte, names []string) bool {
	return len(word) >= 3 && slices.ContainsFunc(names, func(name string) bool {
		return len(word) <= len(name) && strings.EqualFold(string(word), name[:len(word)])
	})
}
