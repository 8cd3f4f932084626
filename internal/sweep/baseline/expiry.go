package baseline

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file finds the tables from which a program deletes rows by their age, as an inbox does. A record that comes again after a long
// downtime finds its mark gone, and every restart of a sweep comes at once.

// findExpiring sets Expiring to the tables that have rows after a run without faults, and from which a write or a poll deletes by age.
func (b *Baseline) findExpiring(r *recording.Recording) {
	var statements []access.Statement
	for _, w := range r.Writes {
		statements = append(statements, w.Call.Access().Statements...)
	}
	for _, c := range b.Profile.Calls {
		for _, poll := range c.Idle {
			statements = append(statements, poll.Access().Statements...)
		}
	}
	for _, sink := range slices.Sorted(maps.Keys(r.Survey.Tables)) {
		deletes := func(statement access.Statement) bool { return deletesByAge(statement, sink, r) }
		if len(r.Outputs[sink]) > 0 && slices.ContainsFunc(statements, deletes) {
			b.Expiring = append(b.Expiring, sink)
		}
	}
}

// deletesByAge reports whether a statement deletes the rows of a table by a range of times, as in DELETE FROM inbox WHERE created_at < $1.
func deletesByAge(statement access.Statement, sink string, r *recording.Recording) bool {
	isTime := func(column string) bool {
		return mayBeTime(r.Outputs[sink][0], column, compare.Clock{Began: float64(r.Began)})
	}
	return statement.DeletesFrom(phrase.UserName(sink)) && slices.ContainsFunc(statement.Ranges, isTime)
}

// mayBeTime reports whether a column of a row has a time, or no value. The sweep does not read a time that the database generates.
func mayBeTime(row compare.Record, column string, clock compare.Clock) bool {
	for _, c := range row.Headers {
		if strings.EqualFold(c.Key, column) && c.Value != nil {
			_, _, isTime := clock.DayBefore(string(c.Value))
			return isTime
		}
	}
	return true
}
