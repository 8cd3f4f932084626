package text

import (
	"fmt"
	"strings"
	"time"
)

// JoinOr joins words, such as: a, b or c.
func JoinOr(words []string) string { return join(words, " or ") }

// JoinAnd joins words, such as: a, b and c.
func JoinAnd(words []string) string { return join(words, " and ") }

// JoinSome is JoinAnd for the first n words, with the number of the rest, such as: a, b and 2 other kinds. rest is the noun for one of those.
func JoinSome(words []string, n int, rest string) string {
	if more := len(words) - n; more > 0 {
		words = append(words[:n:n], Plural(more, rest))
	}
	return JoinAnd(words)
}

func join(words []string, conjunction string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	last := len(words) - 1
	return strings.Join(words[:last], ", ") + conjunction + words[last]
}

// Plural returns a number with its noun, such as: 2 records. A noun whose plural is not formed with s is followed by that plural.
func Plural[N int | int32 | int64 | uint64](n N, one string, many ...string) string {
	switch {
	case n == 1:
		return "1 " + one
	case len(many) > 0:
		return fmt.Sprintf("%d %s", n, many[0])
	}
	return fmt.Sprintf("%d %ss", n, one)
}

// About returns a rough time, such as: about 40 s, or about 6 min.
func About(d time.Duration) string {
	if d < 90*time.Second {
		return fmt.Sprintf("about %.0f s", max(5*time.Second, d.Round(5*time.Second)).Seconds())
	}
	return fmt.Sprintf("about %.0f min", d.Minutes())
}

// GoDuration returns a duration of whole seconds as Go code, such as 6*time.Minute.
func GoDuration(d time.Duration) string {
	if d%time.Minute == 0 {
		return fmt.Sprintf("%d*time.Minute", d/time.Minute)
	}
	return fmt.Sprintf("%d*time.Second", d/time.Second)
}

// Duration returns 1m where Duration.String returns 1m0s, and us for µs.
func Duration(d time.Duration) string {
	s := strings.Replace(d.String(), "µ", "u", 1)
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
