package fault

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// anyRule generates rules in canonical form.
func anyRule() *rapid.Generator[Rule] {
	return rapid.Custom(func(t *rapid.T) Rule {
		r := Rule{
			Action: rapid.SampledFrom([]Action{DelayOnly, Drop, Disconnect, Error, Throttle, Crash, Move, Kill, Pause, Outage, Lag, Observe, Hide}).Draw(t, "action"),
			Phase:  rapid.SampledFrom([]Phase{Before, After}).Draw(t, "phase"),
			API:    rapid.SampledFrom(wire.APIs()).Draw(t, "api").Key,
			Nth:    1, Every: 1, Chance: 1,
		}
		if r.Action == DelayOnly || rapid.Bool().Draw(t, "delayed") {
			r.Delay = rapid.OneOf(rapid.Just(UntilReleased), rapid.Map(rapid.Int64Range(1, int64(MaxDelay)), func(n int64) time.Duration { return time.Duration(n) })).Draw(t, "delay")
		}
		if r.Action == Error {
			codes, codeNames := errorCodes()
			r.Code = codes[text.Fold(rapid.SampledFrom(codeNames).Draw(t, "code"))]
		}
		if r.Action == Throttle {
			r.Phase, r.Throttle = After, time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "throttle"))
		}
		if r.Action == Pause {
			r.Pause = time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "pause"))
		}
		if r.Action == Crash {
			r.Crash.Down = time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "down"))
			r.Crash.Detect = time.Duration(rapid.Int64Range(0, int64(MaxDelay)).Draw(t, "detect"))
		}
		if r.Action == Crash && r.Phase == After && isProduce(r.API) {
			r.Lose = rapid.Bool().Draw(t, "lose")
		}
		if r.Action == Move && !r.canMove() {
			r.API = int16(kmsg.Fetch)
		}
		if r.Action == Outage {
			r.API, r.Outage = int16(kmsg.Produce), time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "outage"))
		}
		if r.Action == Hide {
			r.API, r.Phase = int16(kmsg.Produce), After
		}
		if r.Action == Lag {
			r.Delay, r.Phase, r.API = 0, Before, int16(kmsg.Fetch)
			r.Lag = time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "lag"))
		}
		drawMatchers(t, &r)
		drawSchedule(t, &r)
		if r.Action == Outage || r.Action == Lag {
			r.Times = 1
		}
		if r.IsObserver() {
			r.Delay, r.Nth, r.Every, r.For, r.Times, r.Chance = 0, 1, 1, 0, All, 1
		}
		r.Name = rapid.OneOf(rapid.Just(""), rapid.StringMatching(`[A-Za-z0-9._-]{0,19}[A-Za-z0-9_-]`)).Draw(t, "name")
		return r
	})
}

func drawMatchers(t *rapid.T, r *Rule) {
	draw := func(name string) bool {
		return findKey(name).needs(r) == "" && rapid.Bool().Draw(t, name)
	}
	if draw("topic") {
		r.Topic = sortedSet(t, rapid.StringMatching(`[a-zA-Z0-9._*?-]{1,12}`), "topics")
	}
	if draw("client") {
		r.Client = sortedSet(t, rapid.OneOf(rapid.StringN(0, 8, 40), rapid.StringMatching(`[ =,"';“\\a\n\x00\xff-]{0,5}`)), "clients")
	}
	if draw("batch") {
		r.Batch = []string{rapid.SampledFrom([]string{batchNew, batchRetry}).Draw(t, "kind")}
	}
	if draw("group") {
		r.Group = sortedSet(t, rapid.StringN(1, 8, 40), "groups")
	}
	if draw("txn") {
		r.Txn = sortedSet(t, rapid.StringN(1, 8, 40), "transactional ids")
	}
	for name, field := range map[string]struct {
		ranges *Ranges
		limits Range
	}{
		"node":      {&r.Node, Range{0, math.MaxInt32}},
		"partition": {&r.Partition, Range{0, math.MaxInt32}},
		"producer":  {&r.Producer, Range{-1, math.MaxInt64}},
		"attempt":   {&r.Attempt, Range{1, math.MaxInt32}},
		"sequence":  {&r.Sequence, Range{0, math.MaxInt32}},
		"offset":    {&r.Offset, Range{0, math.MaxInt64}},
	} {
		if draw(name) {
			*field.ranges = drawRanges(t, field.limits)
		}
	}
}

// sortedSet generates different names in order.
func sortedSet(t *rapid.T, names *rapid.Generator[string], label string) []string {
	set := rapid.SliceOfNDistinct(names, 1, 4, rapid.ID[string]).Draw(t, label)
	slices.Sort(set)
	return set
}

// drawRanges generates ranges in order that are not adjacent.
func drawRanges(t *rapid.T, limits Range) Ranges {
	var rs Ranges
	next := limits.First
	for range rapid.IntRange(1, 4).Draw(t, "ranges") {
		first := rapid.OneOf(rapid.Int64Range(next, limits.Last), rapid.Just(next)).Draw(t, "first")
		last := rapid.OneOf(rapid.Int64Range(first, limits.Last), rapid.Just(first)).Draw(t, "last")
		rs = append(rs, Range{first, last})
		if last >= limits.Last-2 {
			break
		}
		next = last + 2
	}
	return rs
}

func drawSchedule(t *rapid.T, r *Rule) {
	count := rapid.OneOf(rapid.IntRange(1, 5), rapid.IntRange(1, math.MaxInt32))
	if rapid.Bool().Draw(t, "nth rather than every") {
		r.Nth = count.Draw(t, "nth")
	} else {
		r.Every = count.Draw(t, "every")
	}
	if rapid.Bool().Draw(t, "for") {
		r.For = time.Duration(rapid.Int64Range(1, int64(MaxDelay)).Draw(t, "duration"))
	}
	r.Times = rapid.OneOf(count, rapid.Just(All)).Draw(t, "times")
	if rapid.Bool().Draw(t, "by chance") {
		r.Chance = rapid.Float64Range(math.SmallestNonzeroFloat64, 1).Draw(t, "chance")
	}
}

func TestRuleRoundTrip(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		rule := anyRule().Draw(t, "rule")
		text := rule.String()
		got, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(rule, got); diff != "" {
			t.Fatalf("%s is parsed differently:\n%s", text, diff)
		}
		if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Fatalf("%q is not one printable line", text)
		}
		if rule.Describe() == "" {
			t.Fatal("no description")
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, text := range texts(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rule, err := Parse(text)
		if err != nil {
			checkSyntaxError(t, text, err)
			return
		}
		again, err := Parse(rule.String())
		if err != nil {
			t.Fatalf("%q became %q: %v", text, rule, err)
		}
		if diff := cmp.Diff(rule, again); diff != "" {
			t.Fatalf("%q became %q:\n%s", text, rule, diff)
		}
		if rule.Describe() == "" {
			t.Fatal("no description")
		}
	})
}

// checkSyntaxError checks what is true for every error.
func checkSyntaxError(t *testing.T, text string, err error) {
	t.Helper()
	e, ok := err.(*SyntaxError)
	switch {
	case !ok:
		t.Fatalf("%q: %T is not a *SyntaxError", text, err)
	case e.Problem == "" || e.Want == "" && e.Suggestion == "":
		t.Fatalf("%q: %+v does not say what is wrong and what is wanted", text, e)
	case len(text) <= MaxRuleLength && (e.Rule != text || e.Offset < 0 || e.Offset > len(text)):
		t.Fatalf("%q: %+v points at nothing", text, e)
	case strings.Contains(e.Error(), "\n"):
		t.Fatalf("%q: more than one line: %s", text, e)
	}
}
