package judge

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A RecordList has all records with one outcome in one output. The text of a problem names only the first few.
type RecordList struct {
	Outcome cell.Outcome
	Sink    string
	Entries []string // each is about one record, or about several that follow each other
	Records int
	Omitted int // records without an entry, such as those that only a count shows
}

// alwaysNamed is the number of records that a text names one by one. It may give more as a range.
const alwaysNamed = 2

// RecordLists returns the records of a problem, unless its text names them all.
func (p *Problem) RecordLists() []RecordList {
	if p.Verdict != "" {
		return p.VerdictLists
	}
	names := p.Names
	if p.Finding != nil { // Names has a limit
		names = nil
		for _, s := range p.Finding.Subjects {
			names = append(names, s.Name)
		}
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" })
	if len(names) <= alwaysNamed {
		return nil
	}
	records := max(p.Records, len(names))
	return []RecordList{{Outcome: p.Outcome, Sink: p.Sink, Entries: names, Records: records, Omitted: records - len(names)}}
}

// listsOfVerdict returns a list for each topic and kind of which the text of a verdict omits findings.
func listsOfVerdict(v *verdict.Report, printed string) (all []RecordList) {
	for _, t := range v.Topics {
		var cut []verdict.Kind
		for _, f := range t.Findings {
			if !slices.Contains(cut, f.Kind) && !strings.Contains(printed, f.Text) {
				cut = append(cut, f.Kind)
			}
		}
		for _, kind := range cut {
			all = append(all, listOfKind(&t, kind))
		}
	}
	return all
}

func listOfKind(t *verdict.Topic, kind verdict.Kind) RecordList {
	list := RecordList{Outcome: cell.OutcomeOfKind(kind), Sink: t.Name, Records: int(t.Totals[kind])}
	listed := 0
	for _, f := range t.Findings {
		if f.Kind == kind {
			list.Entries = append(list.Entries, f.Text)
			listed += f.Records
		}
	}
	list.Omitted = max(0, list.Records-listed)
	return list
}
