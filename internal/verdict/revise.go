package verdict

import (
	"maps"
	"slices"
	"time"
)

// This file revises a final report by what the supervisor of a program knows, and the broker does not.

// IsDoubted reports whether a comparison with a run without faults would answer a question of the report.
func IsDoubted(r Report) bool {
	return slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.isDoubted() })
}

// AsWithoutFaults returns the report for a program whose outputs are those of a run without faults. That answers the doubts, and refutes
// probable duplicates, except in the topics that were not compared.
func AsWithoutFaults(r Report, uncompared []string) Report {
	return revise(r, func(t *Topic) {
		if slices.Contains(uncompared, t.Name) {
			return
		}
		t.Doubts = slices.DeleteFunc(t.Doubts, func(d Doubt) bool { return !d.Excused })
		if t.isSuspected() {
			t.withdraw(func(f Finding) bool { return f.Kind == ProbablyDuplicated })
			delete(t.Totals, ProbablyDuplicated)
			t.setAnswer(answer{})
		}
	})
}

// UnlikeWithoutFaults returns the report for a program whose outputs differ from those of a run without faults. No flag is needed to
// answer the doubts then, except in the topics that were not compared.
func UnlikeWithoutFaults(r Report, uncompared []string) Report {
	const byComparison = "the comparison with the runs without faults, below"
	return revise(r, func(t *Topic) {
		if slices.Contains(uncompared, t.Name) {
			return
		}
		for i := range t.Doubts {
			t.Doubts[i].DecidedBy, t.Doubts[i].needs = byComparison, Needs{}
		}
		if t.DecidedBy != "" {
			t.setAnswer(answer{text: byComparison})
		}
	})
}

// CutShort returns the report for a run that was ended while a client may have been at work. A record that it has last sent
// after since is pending, because a retry could still have stored or confirmed it.
func CutShort(r Report, since time.Time) Report {
	hasLag := slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Lag > 0 })
	return revise(r, func(t *Topic) {
		t.Pending += t.withdraw(func(f Finding) bool {
			isCurable := slices.Contains([]Kind{Missing, NeverCommitted, Unconfirmed, CommitUnconfirmed}, f.Kind) && !t.promise.Allows(f.Kind)
			return isCurable && slices.ContainsFunc(f.Copies, func(c Copy) bool { return c.Time.After(since) })
		})
		if mayGrow := t.Pending > 0 || hasLag; mayGrow && LacksRecords(*t) {
			t.final = false // for checkDistinct
			t.Pending = max(t.Pending, t.withdraw(func(f Finding) bool { return f.Kind == WrongCount }))
			for i := range t.Doubts {
				if t.Doubts[i].DecidedBy == byCount.text {
					t.Doubts[i].DecidedBy = "the number of records, once none is pending"
				}
			}
		}
	})
}

// revise returns a copy of a report with changed topics, and with the states that follow from them.
func revise(r Report, change func(*Topic)) Report {
	r.Topics = slices.Clone(r.Topics)
	for i := range r.Topics {
		t := &r.Topics[i]
		t.Findings, t.Doubts, t.Totals = slices.Clone(t.Findings), slices.Clone(t.Doubts), maps.Clone(t.Totals)
		change(t)
		t.summarize()
	}
	r.Summarize()
	return r
}

// withdraw removes findings, and returns the number of their records.
func (t *Topic) withdraw(selects func(Finding) bool) (records int) {
	for _, f := range t.Findings {
		if !selects(f) {
			continue
		}
		records += f.Records
		t.Totals[f.Kind] -= f.Records
	}
	t.Findings = slices.DeleteFunc(t.Findings, selects)
	maps.DeleteFunc(t.Totals, func(_ Kind, n int) bool { return n <= 0 })
	return records
}
