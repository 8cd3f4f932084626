package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file doubts a number that may count only the work of one process.

// asCountSinceStart leaves a wrong number undecided if it may be the status of a process. A total that a restart has lost looks the same.
func (c *writeCheck) asCountSinceStart(d compare.Difference) *excuse {
	if !isWrongAmount(d.Subject) || !c.base.Reference.IsInUnnamedRow(d) || !c.comesFromMemory(d) {
		return nil
	}
	isOtherOutput := func(s compare.Sink) bool { return s.Name != d.Sink && s.Method != compare.NotAtAll }
	if !slices.ContainsFunc(c.base.Reference.Sinks(), isOtherOutput) {
		return nil // that number is all that the program makes of its input
	}
	e := &excuse{outcome: cell.Undecided, why: "the program overwrites that number in a row that no record names, so it may count only the work since a start"}
	e.advice, e.offer = offerIgnore("if it is a total, add to the stored value, in the transaction that stores the record's work",
		"if it is only a status", compare.FieldName(d.Sink, d.Field))
	return e
}

// comesFromMemory reports whether the program may have written a wrong number without regard to the stored one.
func (c *writeCheck) comesFromMemory(d compare.Difference) bool {
	_, table := compare.SplitSink(d.Sink)
	hasStatement := func(is func(access.Statement) bool) bool {
		return slices.ContainsFunc(c.rec.Acts, func(a trace.Act) bool { return a.SQL != nil && a.SQL.Any(is) })
	}
	if !hasStatement(func(s access.Statement) bool { return s.ReplacesIn(table, d.Field) }) {
		return false
	}
	if !hasStatement(func(s access.Statement) bool { return s.OnlyReads(table) }) {
		return true
	}
	// An ORM reads each row that it saves. Then only a new process explains the number, and only one that is too low.
	hasNewProcess := len(c.rec.Trace.Lives) > c.base.Spec.ProcessCount()
	return hasNewProcess && d.Excess < 0 && !c.writesTo(d.Sink).OnlyLacks()
}
