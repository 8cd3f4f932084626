package sweep

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// problemText names the records of a finding, and their cause.
func problemText(e *evidence, cause string) string {
	x, f := e.base.Spec.input.Index, e.finding
	if f.Kind != compare.WrongValue {
		return recordsText(x, f) + ": " + cause
	}
	s := f.Subjects[0]
	row, _, _ := strings.Cut(s.Detail, " is ")
	values := s.Detail[len(row):]
	if s.IsOwn {
		row = " of " + recordsText(x, &compare.Finding{Subjects: f.Subjects[:1]})
		values = fmt.Sprintf(" is %s, and %s without faults", shownValue(s, s.Got), shownValue(s, s.Want))
	}
	if isSecretValue(s) {
		values = " is not as without faults"
	}
	line := compare.FieldName(f.Sink, s.Field) + row + values
	if e.record != compare.NoInput && !s.IsOwn {
		line += ": " + fmt.Sprintf(blame(e), x.Input(e.record).Topic+" "+label(x, e.record))
	}
	return line + otherWrongValues(f)
}

// otherWrongValues counts the further rows of a finding, and names its further fields.
func otherWrongValues(f *compare.Finding) (clauses string) {
	rows, fields := map[string]bool{}, []string{}
	for _, s := range f.Subjects {
		rows[s.Name] = true
		if s.Field != f.Subjects[0].Field && len(fields) < maxListed {
			fields = appendNew(fields, s.Field)
		}
	}
	if more := len(rows) - 1; more > 0 {
		clauses = "; " + text.Plural(more, "more row differs", "more rows differ")
	}
	if len(fields) > 0 {
		clauses += "; also in " + text.JoinAnd(fields)
	}
	return clauses
}

// blame returns the format of what a record has to do with a wrong value.
func blame(e *evidence) string {
	switch {
	case e.isOverwritten():
		return "a paused instance wrote %s late"
	case e.shown == compare.Duplicated:
		return "%s was booked twice"
	case e.shown == compare.Lost:
		return "%s is missing"
	case e.isLoss():
		return "the difference fits %s, which may be missing"
	}
	return "the difference fits %s, which may have been booked twice"
}

// maxRuns is the number of separate records or ranges that a text names.
const maxRuns = 4

// recordsText names the records of a finding, such as: orders "o-05" to "o-08" (lines 5 to 8).
func recordsText(x *compare.Index, f *compare.Finding) string {
	if len(f.Subjects) == 0 {
		return text.Plural(f.Records, "record") + " that only their number shows"
	}
	var texts []string
	named, topic := 0, ""
	for named < len(f.Subjects) && len(texts) < maxRuns {
		s := f.Subjects[named]
		name, n := subjectsText(x, f.Subjects[named:])
		if s.Input != compare.NoInput && x.Input(s.Input).Topic != topic {
			topic = x.Input(s.Input).Topic
			name = topic + " " + name
		}
		texts, named = append(texts, name), named+n
	}
	all := strings.Join(texts, ", ")
	if more := f.Records - named; more > 0 {
		all += fmt.Sprintf(" and %d more", more)
	}
	return all
}

// subjectsText names the first subject, or the first n if they are more than two records that follow each other.
func subjectsText(x *compare.Index, all []compare.Subject) (name string, n int) {
	s := all[0]
	switch {
	case s.Input == compare.NoInput || s.Shared:
		name = quote(s.Name)
	case s.Detail == "":
		for n = 1; n < len(all) && all[n].Input == s.Input+n && !all[n].Shared && x.Input(s.Input+n).Topic == x.Input(s.Input).Topic; {
			n++
		}
		if n > 2 {
			return labels(x, s.Input, s.Input+n-1), n
		}
		fallthrough
	default:
		name = label(x, s.Input)
	}
	if s.Detail != "" {
		name += " (" + s.Detail + ")"
	}
	return name, 1
}

// label names an input record by its key or id and its line, or else by its line and a field.
func label(x *compare.Index, input int) string {
	switch l := x.Label(input); {
	case l.Value == "":
		return fmt.Sprintf("line %d", l.Line)
	case l.Field == "":
		return fmt.Sprintf("%s (line %d)", quote(l.Value), l.Line)
	default:
		return fmt.Sprintf("line %d (%s %s)", l.Line, text.Printable(l.Field), quote(l.Value))
	}
}

// labels names the input records from one to another.
func labels(x *compare.Index, from, to int) string {
	a, b := x.Label(from), x.Label(to)
	lines := fmt.Sprintf("lines %d to %d", a.Line, b.Line)
	if !a.IsID() || !b.IsID() {
		return lines
	}
	return fmt.Sprintf("%s to %s (%s)", quote(a.Value), quote(b.Value), lines)
}

// describeInput names the input records from one index up to another, for the timeline.
func describeInput(x *compare.Index, from, to int, isAggregated bool) string {
	a, b := x.Label(from), x.Label(to-1)
	switch {
	case to == from+1:
		return label(x, from)
	case isAggregated || !a.IsID() || !b.IsID():
		return fmt.Sprintf("records %d to %d", from+1, to)
	}
	return fmt.Sprintf("%d records, %s to %s", to-from, quote(a.Value), quote(b.Value))
}

// maxQuoted is the length of the longest name that a text shows, in bytes.
const maxQuoted = 80

func quote(name string) string {
	if len(name) > maxQuoted {
		return strconv.Quote(strings.ToValidUTF8(name[:maxQuoted], "")) + "..."
	}
	return strconv.Quote(name)
}

// userName returns the name by which flags know a sink.
func userName(sink string) string {
	_, name := compare.SplitSink(sink)
	return name
}

// missingIn says that a sink lacks a record.
func missingIn(sink string) string {
	if sink == compare.Effects {
		return "no effect"
	}
	return "not in " + sinkName(sink)
}

// sinkName returns the name of a sink in a sentence.
func sinkName(sink string) string {
	switch kind, name := compare.SplitSink(sink); kind {
	case compare.EffectsSink:
		return "--effects"
	case compare.TableSink:
		return "table " + quote(name)
	default:
		return quote(name)
	}
}
