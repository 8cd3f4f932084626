package compare

import (
	"cmp"
	"slices"
	"strconv"
)

// A Difference is one thing that differs in one sink, for one record or request. Each comparison returns them, and an excuse explains one.
type Difference struct {
	Kind Kind
	Sink string
	Subject
}

// Differences returns one for each record of a finding.
func (f *Finding) Differences() (all []Difference) {
	for _, s := range f.Subjects {
		all = append(all, Difference{f.Kind, f.Sink, s})
	}
	for range f.Records - len(f.Subjects) {
		all = append(all, Difference{f.Kind, f.Sink, Subject{Input: NoInput, Holder: f.Holder}})
	}
	return all
}

// Add adds a difference of the finding's kind and sink.
func (f *Finding) Add(d Difference) {
	f.Kind, f.Sink, f.Holder = d.Kind, d.Sink, cmp.Or(f.Holder, d.Holder)
	f.Records++
	if d.Name != "" || d.Field != "" {
		f.Subjects = append(f.Subjects, d.Subject)
	}
}

// WrongField returns the subject for a field that has another value. A value is "" if it is null.
func WrongField(path string, role Role, got, want string) Subject {
	s := Subject{Input: NoInput, Field: path, Role: role, Got: got, Want: want}
	if all, ok := parseAll([]string{got, want}); ok && role != Pointer {
		s.Excess = cmp.Compare(all[0], all[1])
	}
	return s
}

// IsMultiple reports whether a wrong number differs from the right one by amount, added once or several times.
func (s Subject) IsMultiple(amount float64) bool {
	got, _ := strconv.ParseFloat(s.Got, 64)
	want, _ := strconv.ParseFloat(s.Want, 64)
	return s.Excess != 0 && amount != 0 && isSumOf(got-want, []float64{amount}, maxRepeats)
}

func sortFindings(all []Finding) {
	slices.SortFunc(all, func(a, b Finding) int {
		return cmp.Or(slices.Index(Kinds, a.Kind)-slices.Index(Kinds, b.Kind), cmp.Compare(a.Sink, b.Sink))
	})
}

// IsOfOneRecord reports whether a difference belongs to exactly one input record.
func IsOfOneRecord(s Subject) bool { return s.Input != NoInput && !s.Shared }
