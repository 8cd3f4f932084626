package baseline

import (
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file finds the leases of a relay: times that it has written to rows which still wait in a table that it polls.

// keepFinished keeps the rows that the polled tables have at the end of a run without faults.
func (b *Baseline) keepFinished(polled []string, outputs compare.Run) {
	b.finished = compare.Run{}
	for _, sink := range polled {
		b.finished[sink] = outputs[sink]
	}
}

// HasPolledTables reports whether a relay may take work from any table.
func (b *Baseline) HasPolledTables() bool { return len(b.finished) > 0 }

// UpdatedBy returns the columns of each polled table that an instance updates, in its polls or in some acts.
func (b *Baseline) UpdatedBy(instance int, acts []trace.Act) map[string][]string {
	var statements []string
	for _, c := range b.Load.Calls {
		for _, poll := range c.Idle {
			if poll.Writes && poll.Instance == instance {
				statements = lists.AppendNew(statements, poll.WholeText())
			}
		}
	}
	for _, a := range acts {
		if a.Kind == trace.Called && a.Writes && a.Instance == instance {
			statements = lists.AppendNew(statements, a.WholeText())
		}
	}
	updated := map[string][]string{}
	for sink := range b.finished {
		for _, statement := range statements {
			for _, word := range assignedIn(statement, phrase.UserName(sink)) {
				updated[sink] = lists.AppendNew(updated[sink], word)
			}
		}
	}
	return updated
}

// assignedIn returns the words in the SET clauses of a statement that updates a table, in lower case.
func assignedIn(statement, table string) (assigned []string) {
	isBreak := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	words, isInSet := strings.FieldsFunc(strings.ToLower(statement), isBreak), false
	update := len(words) // the last so far
	for i, word := range words {
		switch word {
		case "update":
			update, isInSet = i, false
		case "set":
			isInSet = update < i && recording.NamesTable(strings.Join(words[update:i], " "), table)
		case "from", "where", "returning", "order":
			isInSet = false
		default:
			if isInSet {
				assigned = append(assigned, word)
			}
		}
	}
	return assigned
}

// LeasesIn returns the times that the updated columns of a table have in its waiting rows.
func (b *Baseline) LeasesIn(sink string, rows []compare.Record, updated []string, clock compare.Clock) (all []recording.Lease) {
	usual := usualCellsOf(b.finished[sink], clock)
	for _, row := range rows {
		if len(b.finished[sink]) > 0 && usual.has(row) {
			continue
		}
		for _, l := range leasesOf(row, updated, clock) {
			l.Sink = sink
			all = lists.AppendNew(all, l)
		}
	}
	return all
}

// leasesOf returns the times in the updated columns of a row. An ORM updates all columns, so the row's earliest time is left out if there is
// another: it is that of the insert.
func leasesOf(row compare.Record, updated []string, clock compare.Clock) (all []recording.Lease) {
	var times, claimed []float64
	for _, cell := range row.Headers {
		seconds, dayBefore, isTime := clock.DayBefore(string(cell.Value))
		if !isTime {
			continue
		}
		times = append(times, seconds)
		if slices.Contains(updated, strings.ToLower(cell.Key)) {
			all, claimed = append(all, recording.Lease{Column: cell.Key, Time: string(cell.Value), Past: dayBefore}), append(claimed, seconds)
		}
	}
	if len(all) < 2 {
		return all
	}
	slices.Sort(times)
	if i := slices.Index(claimed, times[0]); i >= 0 && times[0] < times[1] {
		return slices.Delete(all, i, i+1)
	}
	return all
}

// usualCells says what each column has in finished rows.
type usualCells map[string]*usualCell

type usualCell struct {
	mayBeNull, mayBeSet bool
	values              map[string]bool // nil unless they repeat, as a status does
}

func usualCellsOf(finished []compare.Record, clock compare.Clock) usualCells {
	all := usualCells{}
	for _, row := range finished {
		for _, cell := range row.Headers {
			c := all[cell.Key]
			if c == nil {
				c = &usualCell{values: map[string]bool{}}
				all[cell.Key] = c
			}
			c.mayBeNull, c.mayBeSet = c.mayBeNull || cell.Value == nil, c.mayBeSet || cell.Value != nil
			_, _, isTime := clock.DayBefore(string(cell.Value))
			if isTime {
				c.values = nil
			} else if c.values != nil {
				c.values[string(cell.Value)] = true
			}
		}
	}
	for _, c := range all {
		if 2*len(c.values) > len(finished) {
			c.values = nil
		}
	}
	return all
}

// has reports whether a row looks finished.
func (u usualCells) has(row compare.Record) bool {
	for _, cell := range row.Headers {
		switch c := u[cell.Key]; {
		case c == nil:
		case cell.Value == nil && !c.mayBeNull, cell.Value != nil && !c.mayBeSet, c.values != nil && !c.values[string(cell.Value)]:
			return false
		}
	}
	return true
}
