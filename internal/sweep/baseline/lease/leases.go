// Package lease finds the leases of a relay. A lease is a time in a row that keeps other instances from that row, also after the relay has died.
// A lease usually holds for minutes, so the sweep sets the time back. It knows three forms:
//
//   - The relay writes the time into a waiting row: UPDATE outbox SET claimed_at = now() WHERE id = $1.
//   - The database writes the time into a waiting row. The relay sets only a status, the database sets updated_at, and the poll has
//     WHERE updated_at < $1.
//   - The lease is a lock in any other row, as with ShedLock: UPDATE shedlock SET lock_until = $1 WHERE name = $2 AND lock_until <= $3.
//
// A row of a polled table waits if it lacks something that all rows have at the end of a run without faults, such as the status SENT.
//
// The package does not see a claim inside a stored function, or in a database without a copy, such as MongoDB.
// Such a row counts as lost, unless its lease is only a few seconds.
package lease

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// An Update says how a process uses the columns of one table. Their names are in lower case.
type Update struct {
	assigned  []string // by an UPDATE
	locks     []string // that one statement both assigns and tests
	deadlines []string // those of locks that it tests with an inequality
	tested    []string // by any poll
	opaque    string   // the text of a call that may assign others
}

// UpdatesBy returns the tables in which an instance may have taken a lease, in its polls or in the given acts.
func UpdatesBy(b *baseline.Baseline, instance int, acts []trace.Act) map[string]*Update {
	var writes, polls []access.Statement
	opaque := ""
	addWrite := func(call *access.Summary, text string) {
		writes = append(writes, call.Statements...)
		if call.Any(func(s access.Statement) bool { return s.IsOpaque }) {
			opaque = text
		}
	}
	for _, c := range b.Profile.Calls {
		for _, poll := range c.Idle {
			polls = append(polls, poll.Access().Statements...)
			if poll.Writes && poll.Instance == instance {
				addWrite(poll.Access(), poll.Text)
			}
		}
	}
	for _, a := range acts {
		if a.Kind == trace.Called && a.Writes && a.Instance == instance {
			addWrite(a.Access(), a.Text)
		}
	}
	all := map[string]*Update{}
	for sink := range b.Survey.Tables {
		u := updateOf(phrase.UserName(sink), writes, polls)
		u.opaque = opaque
		mayAssign := u.assigned != nil || opaque != ""
		mayClaimRows := mayAssign && b.IsPolled(sink)
		if u.locks != nil || mayClaimRows {
			all[sink] = u
		}
	}
	return all
}

// updateOf collects the columns of a table that the writes assign, and those that the polls test.
func updateOf(table string, writes, polls []access.Statement) *Update {
	u := &Update{}
	for _, statement := range writes {
		for _, column := range statement.SetsIn(table) {
			u.assigned = text.AppendNew(u.assigned, column)
			if slices.Contains(statement.Tests, column) {
				u.locks = text.AppendNew(u.locks, column)
			}
			if slices.Contains(statement.Ranges, column) {
				u.deadlines = text.AppendNew(u.deadlines, column)
			}
		}
	}
	for _, statement := range polls {
		if statement.Uses(table) {
			u.tested = append(u.tested, statement.Tests...)
		}
	}
	u.tested = slices.Compact(slices.Sorted(slices.Values(u.tested)))
	return u
}

// Find returns the times of a table's rows that are leases.
func Find(b *baseline.Baseline, sink string, rows []compare.Record, u *Update, run Period) (all []recording.Lease) {
	usual := usualCellsOf(b.Finished[sink], run.clock())
	for _, row := range rows {
		stamps := run.stampsOf(sink, row)
		leases := u.locksAmong(stamps, run)
		// If the relay deletes the rows that it has sent, there are no finished rows, and every row waits.
		isFinished := len(b.Finished[sink]) > 0 && usual.has(row)
		if b.IsPolled(sink) && !isFinished {
			leases = append(leases, u.claimsAmong(stamps, run)...)
		}
		for _, s := range leases {
			all = text.AppendNew(all, s.Lease)
		}
	}
	return all
}

// locksAmong returns the times of a row until which a lock may still hold, such as ShedLock's lock_until.
func (u *Update) locksAmong(stamps []stamp, run Period) (locks []stamp) {
	for _, s := range stampsIn(stamps, u.locks) {
		// Try UTC whatever the likely zone is. In Berlin, a lock for one hour in UTC looks like the local clock.
		if s.asUTC > run.Now {
			locks = append(locks, s)
			continue
		}
		// Try all zones only for a deadline, as in WHERE lock_until <= ?, and not for a version, as in WHERE updated_at = ?.
		isDeadline := slices.Contains(u.deadlines, strings.ToLower(s.Column))
		if isDeadline && run.isAheadSomewhere(s) {
			locks = append(locks, s)
		}
	}
	return locks
}

func stampsIn(all []stamp, columns []string) []stamp {
	return lists.Filter(all, func(s stamp) bool { return slices.Contains(columns, strings.ToLower(s.Column)) })
}

// claimsAmong returns the times that were written when a relay claimed a waiting row. stamps has the row's times, the earliest first.
func (u *Update) claimsAmong(stamps []stamp, run Period) []stamp {
	// The earliest time may be that of the insert. An ORM assigns all columns, also created_at, so prefer the later times.
	later := lists.Filter(stamps, func(s stamp) bool { return s.seconds != stamps[0].seconds })
	if claims := stampsIn(later, u.assigned); len(claims) > 0 {
		return claims
	}
	if claims := stampsIn(stamps, u.assigned); len(claims) > 0 {
		return claims
	}
	// The relay sets only a status, the database sets updated_at, and the poll has WHERE updated_at < $1.
	if claims := stampsIn(later, u.tested); u.assigned != nil && len(claims) > 0 {
		return claims
	}
	if u.opaque != "" {
		return u.opaqueClaimsAmong(stamps, run)
	}
	return nil
}

// opaqueClaimsAmong returns the times that a statement such as CALL claim(?) may have written to a waiting row.
func (u *Update) opaqueClaimsAmong(stamps []stamp, run Period) (claims []stamp) {
	for _, s := range stampsIn(stamps, u.tested) {
		mayBeOfInsert := s.seconds == stamps[0].seconds && s.seconds <= run.Now
		if !mayBeOfInsert {
			s.Opaque = u.opaque
			claims = append(claims, s)
		}
	}
	return claims
}

// usualCells says what each column has in finished rows.
type usualCells map[string]*usualCell

type usualCell struct {
	mayBeNull, mayBeSet bool
	values              map[string]bool // nil unless they repeat, as a status does
}

// usualCellsOf learns what the finished rows of a table have in common, such as the status SENT, or any value in sent_at.
func usualCellsOf(finished []compare.Record, clock compare.Clock) usualCells {
	all := usualCells{}
	for _, row := range finished {
		for _, cell := range row.Headers {
			c := all[cell.Key]
			if c == nil {
				c = &usualCell{values: map[string]bool{}}
				all[cell.Key] = c
			}
			if cell.Value == nil {
				c.mayBeNull = true
			} else {
				c.mayBeSet = true
			}
			_, _, isTime := clock.DayBefore(string(cell.Value))
			if isTime {
				c.values = nil // each run has other times
			} else if c.values != nil {
				c.values[string(cell.Value)] = true
			}
		}
	}
	for _, c := range all {
		if 2*len(c.values) > len(finished) {
			c.values = nil // the values hardly repeat, as with ids
		}
	}
	return all
}

// has reports whether a row looks finished.
func (u usualCells) has(row compare.Record) bool {
	for _, cell := range row.Headers {
		usual := u[cell.Key]
		if usual == nil {
			continue
		}
		if cell.Value == nil && !usual.mayBeNull {
			return false // such as a row without sent_at
		}
		if cell.Value != nil && !usual.mayBeSet {
			return false // the column is NULL in all finished rows
		}
		if usual.values != nil && !usual.values[string(cell.Value)] {
			return false // such as the status SENDING, where all finished rows have SENT
		}
	}
	return true
}

// ClaimedTable returns a table in which a row is unfinished at the end of a run, after the death of a relay that claims its rows.
// A relay claims them if it updates the table before its first Produce, as with SET status = 'SENDING'.
func ClaimedTable(b *baseline.Baseline, r *recording.Recording) (sink string, ok bool) {
	for _, death := range r.Acts {
		if death.Kind != trace.Killed && death.Kind != trace.Exited {
			continue
		}
		send := slices.IndexFunc(r.Acts, func(a trace.Act) bool { return a.Kind == trace.Written && a.Instance == death.Instance })
		if send < 0 {
			continue
		}
		updates := UpdatesBy(b, death.Instance, r.Acts[:send])
		for _, sink := range slices.Sorted(maps.Keys(updates)) {
			if b.IsPolled(sink) && hasUnfinishedRow(b, sink, r) {
				return sink, true
			}
		}
	}
	return "", false
}

func hasUnfinishedRow(b *baseline.Baseline, sink string, r *recording.Recording) bool {
	if len(b.Finished[sink]) == 0 { // the relay deletes what it has sent
		return len(r.Outputs[sink]) > 0
	}
	usual := usualCellsOf(b.Finished[sink], compare.Clock{Began: float64(r.Began)})
	return slices.ContainsFunc(r.Outputs[sink], func(row compare.Record) bool { return !usual.has(row) })
}
