package fault

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// unitWords maps the units of a duration, as people write them, to those of time.ParseDuration.
var unitWords = map[string]string{
	"ns": "ns", "nanosecond": "ns", "nanoseconds": "ns",
	"us": "us", "µs": "us", "μs": "us", "microsecond": "us", "microseconds": "us",
	"ms": "ms", "msec": "ms", "msecs": "ms", "millis": "ms", "millisecond": "ms", "milliseconds": "ms",
	"s": "s", "sec": "s", "secs": "s", "second": "s", "seconds": "s",
	"m": "m", "min": "m", "mins": "m", "minute": "m", "minutes": "m",
	"h": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h",
}

var (
	// A numberAndUnit is 5, 5s or 1.5 seconds.
	numberAndUnit = text.Regexp(`^([0-9]*\.?[0-9]+)[\s\pZ]*(\pL*)$`)
	// A number with commas between its thousands is 1,000 or 12,500,000, and then its unit or the rest of a range.
	thousands = text.Regexp(`^[1-9][0-9]{0,2}(,[0-9]{3})+($|[^0-9,])`)
	// In a list, 1,500 is two numbers. But nobody writes the second of two numbers as 000 or 050.
	thousandsInList = text.Regexp(`(^|[^0-9])[1-9][0-9]{0,2}(,[0-9]{3})*,0[0-9]{2}($|[^0-9])`)
	// A separator is a comma before three digits.
	separator = text.Regexp(`,([0-9]{3})\b`)
)

func beginsWithDigit(t token) bool {
	return t.kind == wordToken && t.text[0] >= '0' && t.text[0] <= '9'
}

// withCommas returns the number t, which the parser has passed, together with the digits that follow it after commas.
func (p *parser) withCommas(t token) token {
	for t.kind == wordToken && strings.Trim(t.text, "0123456789,") == "" && p.peek().kind == commaToken {
		digits := p.tokens[p.at+1]
		if !beginsWithDigit(digits) || digits.offset != t.offset+len(t.text)+1 {
			break
		}
		t.text += p.next().text + p.next().text
	}
	return t
}

// withUnit returns the number t, which the parser has passed, together with the next word if that is its unit. Any word
// counts that cannot go on with the rule, so that no suggestion gives the number another unit.
func (p *parser) withUnit(t token) token {
	next := p.peek()
	if t.kind != wordToken || !strings.ContainsAny(t.text[len(t.text)-1:], "0123456789") || next.kind != wordToken || p.isKey() {
		return t
	}
	if word := strings.ToLower(next.text); slices.Contains(allActions, word) || text.Suggest(word, phaseWords) != "" || findKey(word) != nil {
		return t
	}
	t.text = p.text[t.offset : p.next().offset+len(next.text)]
	return t
}

// withoutCommas returns what a number with commas was meant to be: 1000 for 1,000, and 1.5 for 1,5.
func withoutCommas(number string) string {
	if thousands().MatchString(number) {
		return strings.ReplaceAll(number, ",", "")
	}
	return strings.Replace(number, ",", ".", 1)
}

// parseDuration parses a duration such as 2s, 1m30s or 5 seconds. If word has no unit, the error suggests it with this one.
func parseDuration(word, unit string) (time.Duration, error) {
	d, err := time.ParseDuration(shortDuration(word))
	switch {
	case err != nil:
		return 0, durationError(word, unit)
	case d <= 0 || d > MaxDelay:
		return 0, &valueError{durationText(d) + " is out of range", "more than 0s and no more than " + durationText(MaxDelay), ""}
	}
	return d, nil
}

// shortDuration returns 5s for 5 seconds, and other words as they are.
func shortDuration(word string) string {
	if m := numberAndUnit().FindStringSubmatch(word); m != nil && unitWords[strings.ToLower(m[2])] != "" {
		return m[1] + unitWords[strings.ToLower(m[2])]
	}
	return word
}

func durationError(word, defaultUnit string) error {
	err := &valueError{strconv.Quote(word) + " is not a duration", "a number with its unit, such as 100ms or 2s", ""}
	m := numberAndUnit().FindStringSubmatch(withoutCommas(word))
	if m == nil {
		return err
	}
	number, unit := m[1], strings.ToLower(m[2])
	switch {
	case unit == "":
		err.suggestion = number + defaultUnit
	case unitWords[unit] != "":
		err.problem, err.want, err.suggestion = "a comma in the number "+strconv.Quote(word), "", number+unitWords[unit]
	default:
		if similar := similarUnit(unit); similar != "" {
			err.suggestion = number + similar
		}
	}
	return err
}

// similarUnit returns the unit of a word with one typing error, or "". Short words are too close to each other for that.
func similarUnit(word string) string {
	for _, name := range slices.Sorted(maps.Keys(unitWords)) {
		if len(name) > len("millis") && text.Edits(word, name, 2) < 2 {
			return unitWords[name]
		}
	}
	return ""
}

// commaError returns an error if the values of a key are one number with commas in it, such as 1,000 or 0,3.
func (p *parser) commaError(k *key, values []token) error {
	t, last := values[0], values[len(values)-1]
	if t.kind != wordToken || last.kind != wordToken || !k.numbers && k.list {
		return nil
	}
	suggestion := withoutCommas(t.text)
	if k.list {
		if t.text = p.text[t.offset : last.offset+len(last.text)]; !thousandsInList().MatchString(t.text) {
			return nil
		}
		suggestion = separator().ReplaceAllString(t.text, "$1")
	} else if suggestion == t.text || k.parse(new(Rule), suggestion) != nil {
		return nil
	}
	return p.fail(t, "a comma in the number "+strconv.Quote(t.text), "", suggestion)
}
