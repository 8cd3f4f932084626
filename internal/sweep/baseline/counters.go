package baseline

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file finds the columns in which repeated work would show only as a wrong number.

// A Counter is a column with numbers that the program adds to, or whose rows belong to no single record.
type Counter struct{ Sink, Column string }

// Counters returns those that the input changes, apart from the ones that may rightly differ after a fault.
func (b *Baseline) Counters() (all []Counter) {
	r := b.Plain.WithUnnamed(nil)
	for _, sink := range slices.Sorted(maps.Keys(r.Survey.Tables)) {
		if b.mayDifferAfterFault(sink) {
			continue
		}
		rows := r.Outputs[sink]
		changed := changedFields(sink, r.Survey.Early[sink], rows, b.rules(r))
		for _, c := range r.Survey.Tables[sink] {
			if !slices.Contains(changed, c.Name) || isIdentity(c) || !hasNumber(rows, c.Name) {
				continue
			}
			if addsTo(r, sink, c.Name) || b.belongsToNoRecord(rows) {
				all = append(all, Counter{sink, c.Name})
			}
		}
	}
	return all
}

func (b *Baseline) mayDifferAfterFault(sink string) bool {
	if b.IsPolled(sink) || b.PollsWriteTo(sink) {
		return true // such as an outbox or a lease
	}
	if slices.Contains(b.Expiring, sink) {
		return true
	}
	return b.AllowsDuplicates(sink) || verdict.Ignores(b.Survey.Criteria.Ignore, phrase.UserName(sink))
}

// processID matches a column that differs in every run, and that nobody counts with.
var processID = text.Regexp(`(?i)(^|_)pid$`)

func isIdentity(c compare.Column) bool {
	if naming.IsID(c.Name) || processID().MatchString(c.Name) {
		return true
	}
	return c.Key || c.Primary || c.Generated || c.References != compare.Target{}
}

func hasNumber(rows []compare.Record, column string) bool {
	_, hasChanged := doubled(rows, column)
	return hasChanged
}

// redisIncrement matches the commands of Redis that add to a number.
var redisIncrement = text.Regexp(`(?i)^[hz]?(incr|decr)`)

// addsTo reports whether a run has a call that computes a column from its old value.
func addsTo(r *recording.Recording, sink, column string) bool {
	table, writesSink := phrase.UserName(sink), recording.WritesTo(sink, r.Name)
	adds := func(s access.Statement) bool {
		return slices.Contains(s.SetsIn(table), strings.ToLower(column)) && !s.ReplacesIn(table, column)
	}
	return slices.ContainsFunc(r.Acts, func(a trace.Act) bool {
		if !a.Writes || !writesSink(&a) {
			return false
		}
		return a.Access().Any(adds) || redisIncrement().MatchString(a.Text)
	})
}

// belongsToNoRecord reports whether no row names one record of a service's input. An application's rows belong to the request that has changed them.
func (b *Baseline) belongsToNoRecord(rows []compare.Record) bool {
	if b.Spec.Input.Len() == 0 {
		return false
	}
	return !slices.ContainsFunc(rows, func(row compare.Record) bool {
		inputs, _ := b.Spec.Input.Index.Carried(&row)
		return len(inputs) == 1
	})
}

// Doubled returns the run without faults as it would be if each number of a counter were twice as high.
func (b *Baseline) Doubled(c Counter) *recording.Recording {
	r := *b.Plain
	for _, outputs := range []*compare.Run{&r.Outputs, &r.Unnamed.Outputs} {
		if rows, ok := (*outputs)[c.Sink]; ok {
			*outputs = maps.Clone(*outputs)
			(*outputs)[c.Sink], _ = doubled(rows, c.Column)
		}
	}
	return &r
}

// doubled returns a copy of some rows with the numbers of a column doubled, and whether that has changed any.
func doubled(rows []compare.Record, column string) (_ []compare.Record, hasChanged bool) {
	rows = slices.Clone(rows)
	for i, row := range rows {
		rows[i].Headers = slices.Clone(row.Headers)
		for n, h := range row.Headers {
			if h.Key != column {
				continue
			}
			if number, err := strconv.ParseFloat(string(h.Value), 64); err == nil && number != 0 {
				rows[i].Headers[n].Value, hasChanged = strconv.AppendFloat(nil, 2*number, 'f', -1, 64), true
			}
		}
	}
	return rows, hasChanged
}
