package phrase

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// maxRuns is the number of separate records or ranges that a text names.
const maxRuns = 4

// RecordsText names the records of a finding, such as: orders "o-05" to "o-08" (lines 5 to 8).
func RecordsText(x *compare.Index, f *compare.Finding) string {
	if len(f.Subjects) == 0 {
		return text.Plural(f.Records, "output") + " that only a count shows"
	}
	var texts []string
	named, topic := 0, ""
	for named < len(f.Subjects) && len(texts) < maxRuns {
		s := f.Subjects[named]
		name, n := subjectsText(x, f.Subjects[named:])
		if s.Input != compare.NoInput && x.TopicOf(s) != topic {
			topic = x.TopicOf(s)
			name = topic + " " + name
		}
		texts, named = append(texts, name), named+n
	}
	return text.ListMore(texts, f.Records-named)
}

// subjectsText names the first subject, or the first n if they are more than two records that follow each other.
func subjectsText(x *compare.Index, all []compare.Subject) (name string, n int) {
	s := all[0]
	switch {
	case s.Input == compare.NoInput && s.Stale != nil && x.Input(s.Stale.From).Line == x.Input(s.Stale.To-1).Line: // a list in one line
		name = "one of the " + s.Name
	case s.Input == compare.NoInput && s.Stale != nil:
		name = fmt.Sprintf("a record in lines %d to %d", x.Input(s.Stale.From).Line, x.Input(s.Stale.To-1).Line)
	case s.Input == compare.NoInput || s.Shared:
		name = Quote(s.Name)
	case s.Detail == "":
		for n = 1; n < len(all) && all[n].Input == s.Input+n && !all[n].Shared && x.Input(s.Input+n).Topic == x.Input(s.Input).Topic; {
			n++
		}
		if n > 2 {
			return labels(x, s.Input, s.Input+n-1), n
		}
		fallthrough
	default:
		name = Label(x, s.Input)
	}
	if s.Detail != "" && s.Values != "" { // a wrong value that a dead letter explains
		name += " (" + text.Printable(s.Field) + s.Detail + ")"
	} else if s.Detail != "" {
		name += " (" + s.Detail + ")"
	}
	return name, 1
}

// Label names an input record by its key or id and its line, or else by its line and a field.
func Label(x *compare.Index, input int) string {
	switch l := x.Label(input); {
	case l.Value == "":
		return fmt.Sprintf("line %d", l.Line)
	case l.Field == "":
		return fmt.Sprintf("%s (line %d)", Quote(l.Value), l.Line)
	default:
		return fmt.Sprintf("line %d (%s %s)", l.Line, text.Printable(l.Field), Quote(l.Value))
	}
}

// labels names the input records from one to another.
func labels(x *compare.Index, from, to int) string {
	a, b := x.Label(from), x.Label(to)
	lines := fmt.Sprintf("lines %d to %d", a.Line, b.Line)
	if !a.IsID() || !b.IsID() {
		return lines
	}
	return fmt.Sprintf("%s to %s (%s)", Quote(a.Value), Quote(b.Value), lines)
}

// DescribeInput names the input records from one index up to another, for the timeline.
func DescribeInput(x *compare.Index, from, to int, isAggregated bool) string {
	a, b := x.Label(from), x.Label(to-1)
	switch {
	case to == from+1:
		return Label(x, from)
	case isAggregated || !a.IsID() || !b.IsID():
		return fmt.Sprintf("records %d to %d", from+1, to)
	}
	return fmt.Sprintf("%d records, %s to %s", to-from, Quote(a.Value), Quote(b.Value))
}
