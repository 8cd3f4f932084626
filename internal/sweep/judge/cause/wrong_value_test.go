package cause

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// hasValues makes the finding one about wrong values in the table ledger.
func hasValues(subjects ...compare.Subject) edit {
	return func(e *Evidence) {
		e.sink, e.Finding = compare.TableSink, &compare.Finding{Kind: compare.WrongValue, Sink: compare.TableSink.Named("ledger"), Subjects: subjects}
	}
}

func wrong(field, got, want string) compare.Subject {
	return compare.WrongField(field, compare.Counted, got, want)
}

func TestDecidedByInput(t *testing.T) {
	namesNoRecord := func(e *Evidence) { e.record = compare.NoInput }
	check(t, (*Evidence).isDecidedByInput, cases[bool]{
		"a copy of the record's customer": {[]edit{hasValues(wrong("customer", "none", "bob"))}, true},
		"a value from elsewhere":          {[]edit{hasValues(wrong("status", "VOID", "PAID"))}, false},
		"no record":                       {[]edit{hasValues(wrong("customer", "none", "bob")), namesNoRecord}, false},
		"a loss":                          {nil, false},
	})
}

func TestOfferIgnore(t *testing.T) {
	reread, retriedLate := func(e *Evidence) { e.Reread = true }, func(e *Evidence) { e.IsRetriedLate = true }
	revision, status := hasValues(wrong("revision", "3", "2")), hasValues(wrong("status", "VOID", "PAID"))
	checkTexts(t, func(e *Evidence) string { return e.offerIgnore().Text }, cases[string]{
		"a number after a second delivery": {[]edit{revision, reread}, "if that column only counts writes, use --ignore ledger.revision"},
		"a number":                         {[]edit{revision}, "if that column may differ, use --ignore ledger.revision"},
		"a text after a second delivery":   {[]edit{status, reread}, "if that column may differ, use --ignore ledger.status"},
		"an old value from a late retry":   {[]edit{status, retriedLate}, ""},
		"a duplicate in a topic":           {[]edit{isA(compare.Duplicated)}, ""},
	})
}

func TestWrittenAfterFailure(t *testing.T) {
	fetch := stepAt(0, story.Delivery)
	lookup := failed(stored(1, "SELECT price"))
	lookup.Writes = false
	once := usuallyTakes(sent(1))
	check(t, func(e *Evidence) bool { return isWrittenAfterFailure(e.Path, e.Usual) }, cases[bool]{
		"a lookup has failed":                {[]edit{once, takes(fetch, lookup, sent(2))}, true},
		"the write itself has failed before": {[]edit{once, takes(fetch, failed(sent(1)), sent(2))}, true},
		"another write has failed":           {[]edit{once, takes(fetch, failed(stored(1, "INSERT INTO audit")), sent(2))}, false},
		"it is written twice":                {[]edit{once, takes(fetch, lookup, sent(2), sent(3))}, false},
	})
}

func TestFurtherWrongValues(t *testing.T) {
	checkTexts(t, func(e *Evidence) string { return otherWrongValues(e.Finding) }, cases[string]{
		"one field":  {[]edit{hasValues(wrong("cents", "1", "2"))}, ""},
		"two fields": {[]edit{hasValues(wrong("cents", "1", "2"), wrong("tax", "1", "2"))}, "also in tax"},
	})
}

func TestStaleRowOfChosenRecord(t *testing.T) {
	keeps := func(rows ...string) edit {
		return func(e *Evidence) {
			e.Finding.Subjects = nil
			for input, row := range rows {
				e.Finding.Subjects = append(e.Finding.Subjects, compare.Subject{Input: input, Stale: &compare.Stale{Row: row, Keeps: true, Lacks: true}})
			}
		}
	}
	checkTexts(t, (*Evidence).staleRow, cases[string]{
		"the second of two rows": {[]edit{keeps("ana", "bob")}, `row "bob" has its old values`},
		"a table without a key":  {[]edit{keeps("", "")}, "a row has its old values"},
	})
}

func TestMarkCommit(t *testing.T) {
	events := []trace.Event{{Kind: trace.Committed, Seconds: 4}, {Kind: trace.Written, Seconds: 5}, {Kind: trace.Committed, Seconds: 5}}
	MarkCommit(events, nil, "of no commit")
	MarkCommit(events, lostInvoice().Commit, "too early")
	if events[0].Mark != "" || events[1].Mark != "" || events[2].Mark != "too early" {
		t.Errorf("got %+v, want a mark only on the last", events)
	}
}
