package baseline

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the leases of a relay: times that keep others from its rows, also after it has died.

// keepFinished keeps the rows that the polled tables have at the end of a run without faults.
func (b *Baseline) keepFinished(polled []string, outputs compare.Run) {
	b.finished = compare.Run{}
	for _, sink := range polled {
		b.finished[sink] = outputs[sink]
	}
}

// HasPolledTables reports whether a relay may take work from any table.
func (b *Baseline) HasPolledTables() bool { return len(b.finished) > 0 }

// IsPolled reports whether a relay may take work from a sink.
func (b *Baseline) IsPolled(sink string) bool {
	_, isPolled := b.finished[sink]
	return isPolled
}

// An Update has the words, in lower case, that may be columns of one table.
type Update struct {
	assigned []string // by an UPDATE
	locks    []string // that one statement both assigns and tests
	tested   []string // by any poll
}

// UpdatesBy returns the tables that an instance updates, in its polls or in some acts.
func (b *Baseline) UpdatesBy(instance int, acts []trace.Act) map[string]*Update {
	var writes, polls []string
	for _, c := range b.Profile.Calls {
		for _, poll := range c.Idle {
			polls = text.AppendNew(polls, poll.WholeText())
			if poll.Writes && poll.Instance == instance {
				writes = text.AppendNew(writes, poll.WholeText())
			}
		}
	}
	for _, a := range acts {
		if a.Kind == trace.Called && a.Writes && a.Instance == instance {
			writes = text.AppendNew(writes, a.WholeText())
		}
	}
	all := map[string]*Update{}
	for sink := range b.Survey.Tables {
		if u := updateOf(phrase.UserName(sink), writes, polls); u.locks != nil || u.assigned != nil && b.IsPolled(sink) {
			all[sink] = u
		}
	}
	return all
}

func updateOf(table string, writes, polls []string) *Update {
	u := &Update{}
	for _, statement := range writes {
		assigned, tested := clausesOf(statement, table)
		u.assigned = append(u.assigned, assigned...)
		u.locks = append(u.locks, slices.DeleteFunc(assigned, func(word string) bool { return !slices.Contains(tested, word) })...)
	}
	for _, statement := range polls {
		if recording.NamesTable(statement, table) {
			_, tested := clausesOf(statement, table)
			u.tested = append(u.tested, tested...)
		}
	}
	return u
}

// clausesOf returns the words in the SET clauses of a statement that change a table, and those in all its WHERE clauses.
func clausesOf(statement, table string) (assigned, tested []string) {
	isBreak := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	words := strings.FieldsFunc(strings.ToLower(statement), isBreak)
	var clause *[]string
	begun := len(words) // where the last UPDATE or INSERT begins
	for i, word := range words {
		switch {
		case word == "insert", word == "update" && (i == 0 || words[i-1] != "do"):
			begun, clause = i, nil
		case word == "set" && begun < i && recording.NamesTable(strings.Join(words[begun:min(i, begun+maxTargetWords)], " "), table):
			clause = &assigned
		case word == "where":
			clause = &tested
		case slices.Contains([]string{"set", "from", "returning", "order"}, word):
			clause = nil
		case clause != nil:
			*clause = append(*clause, word)
		}
	}
	return assigned, tested
}

// maxTargetWords is the number of words in which a statement names its table, as INSERT INTO schema.table does.
const maxTargetWords = 4

// A stamp is a time in a row.
type stamp struct {
	recording.Lease
	seconds float64
}

// LeasesIn returns the times of a table's rows that are leases. now is in seconds since 1970.
func (b *Baseline) LeasesIn(sink string, rows []compare.Record, u *Update, now float64) (all []recording.Lease) {
	clock := compare.Clock{Began: now}
	usual := usualCellsOf(b.finished[sink], clock)
	for _, row := range rows {
		stamps := stampsOf(sink, row, clock)
		leases := slices.DeleteFunc(stampsIn(stamps, u.locks), func(s stamp) bool { return s.seconds <= now })
		if isFinished := len(b.finished[sink]) > 0 && usual.has(row); b.IsPolled(sink) && !isFinished {
			leases = append(leases, u.claimsAmong(stamps)...)
		}
		for _, s := range leases {
			all = text.AppendNew(all, s.Lease)
		}
	}
	return all
}

// stampsOf returns the times of a row, the earliest first.
func stampsOf(sink string, row compare.Record, clock compare.Clock) (all []stamp) {
	for _, cell := range row.Headers {
		if seconds, dayBefore, isTime := clock.DayBefore(string(cell.Value)); isTime {
			all = append(all, stamp{recording.Lease{Sink: sink, Column: cell.Key, Time: string(cell.Value), Past: dayBefore}, seconds})
		}
	}
	slices.SortStableFunc(all, func(a, b stamp) int { return cmp.Compare(a.seconds, b.seconds) })
	return all
}

func stampsIn(all []stamp, columns []string) []stamp {
	return slices.DeleteFunc(slices.Clone(all), func(s stamp) bool { return !slices.Contains(columns, strings.ToLower(s.Column)) })
}

// claimsAmong returns the times that a claim has written to a waiting row. The row's earliest time may be that of its insert.
func (u *Update) claimsAmong(stamps []stamp) []stamp {
	later := slices.DeleteFunc(slices.Clone(stamps), func(s stamp) bool { return s.seconds == stamps[0].seconds })
	switch assigned := stampsIn(stamps, u.assigned); {
	case len(stampsIn(later, u.assigned)) > 0: // an ORM assigns all columns
		return stampsIn(later, u.assigned)
	case len(assigned) > 0:
		return assigned
	}
	return stampsIn(later, u.tested) // the database may set the time at each update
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
