package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file shows the kinds of records or requests, and which faults have hit them.

// maxLeftOut is the number of kinds beyond the limit that a report lists. The JSON report has all.
const maxLeftOut = 20

// listed returns the kinds that a report lists, and how many more there are.
func listed(r *result.Result) (all []result.CoveredKind, more int) {
	first := slices.IndexFunc(r.Kinds, func(k result.CoveredKind) bool { return k.LeftOut })
	if first < 0 || len(r.Kinds) <= first+maxLeftOut {
		return r.Kinds, 0
	}
	return r.Kinds[:first+maxLeftOut], len(r.Kinds) - first - maxLeftOut
}

// kinds returns a line for each kind.
func kinds(r *result.Result) (items []string) {
	all, more := listed(r)
	for _, k := range all {
		items = append(items, kindLine(r, k))
	}
	if more > 0 {
		items = append(items, text.Plural(more, "more kind is left out", "more kinds are left out"))
	}
	return items
}

// kindLine returns a text such as: events type=refund (5 records): 3 faults at line 9; writes table "ledger".
func kindLine(r *result.Result, k result.CoveredKind) string {
	line, unit := shorten(k.Label), "record"
	if r.Requests > 0 {
		unit = "request"
	}
	writes := "; no write was seen"
	if len(k.Writes) > 0 {
		writes = "; writes " + text.JoinAnd(k.Writes)
	}
	if len(r.Kinds) == 1 && k.Count > 1 {
		return fmt.Sprintf("%s: all %s seem to be handled alike", line, text.Plural(k.Count, unit))
	}
	faults := text.Plural(k.Cells, "fault")
	if k.Count > 0 {
		line, faults = line+" ("+text.Plural(k.Count, unit)+")", fmt.Sprint(faults, " at line ", k.Line)
	}
	if k.LeftOut {
		return line + ": left out"
	}
	return line + ": " + faults + writes
}

// maxKinds is the number of kinds that a finding names.
const maxKinds = 3

func kindsOf(f *result.Finding) string {
	return text.Printable(text.JoinSome(f.Kinds, maxKinds, "more kind"))
}

// A grid has the steps of one kind against the faults. Its texts are printable.
type grid struct {
	Title  string
	Faults []string
	Rows   []gridRow
	Others []gridCell
}

type gridRow struct {
	Step   string
	Fields []gridField
}

// A gridField is a gap if it has no cell, although another step at the same server has that fault.
type gridField struct {
	IsGap bool
	Cells []gridCell
}

type gridCell struct{ Name, Outcome, Short, Tone string }

func columnOf(c result.CoveredCell) string { return c.Fault + " " + c.Phase }

// grids returns one for each kind. All have the same faults.
func grids(r *result.Result) (all []grid) {
	var faults []string
	isTried := map[[2]string]bool{} // by dependency and fault
	for _, k := range r.Kinds {
		for _, s := range k.Steps {
			for _, c := range s.Cells {
				faults, isTried[[2]string{s.Dependency, columnOf(c)}] = text.AppendNew(faults, columnOf(c)), true
			}
		}
	}
	slices.SortFunc(faults, func(a, b string) int { // before precedes after
		return strings.Compare(strings.Replace(a, cell.Before, "", 1), strings.Replace(b, cell.Before, "", 1))
	})
	shown, _ := listed(r)
	for _, k := range shown {
		g := grid{Title: text.Printable(kindLine(r, k)), Faults: faults, Others: gridCells(k.Others, "")}
		for _, s := range k.Steps {
			row := gridRow{Step: text.Printable(strings.TrimPrefix(s.Process+": "+s.Text, ": "))}
			for _, fault := range faults {
				cells := gridCells(s.Cells, fault)
				row.Fields = append(row.Fields, gridField{cells == nil && isTried[[2]string{s.Dependency, fault}], cells})
			}
			g.Rows = append(g.Rows, row)
		}
		all = append(all, g)
	}
	return all
}

// drawsGrid reports whether any kind has steps. The others only list their cells.
func drawsGrid(all []grid) bool {
	return slices.ContainsFunc(all, func(g grid) bool { return len(g.Rows) > 0 })
}

// gridCells returns the cells of one column, or all for "".
func gridCells(cells []result.CoveredCell, column string) (all []gridCell) {
	for _, c := range cells {
		shown := gridCell{text.Printable(c.Name), string(c.Outcome), string(c.Outcome), tones[colorOf(c.Outcome, c.Breaks)]}
		switch c.Outcome {
		case "":
			shown.Outcome, shown.Short, shown.Tone = "not run", "not run", ""
		case cell.ExactlyOnce:
			shown.Short = "once"
		}
		if column == "" || column == columnOf(c) {
			all = append(all, shown)
		}
	}
	return all
}
