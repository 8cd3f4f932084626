package report

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A row is a part of a table in a report.
type row struct {
	Label string
	Items []string // printable
	color string   // of the label, or ""
}

// Fails reports whether the row is a reason why the sweep has not passed.
func (r row) Fails() bool { return r.color == red }

type rows []row

// add adds a row unless it has no items.
func (all *rows) add(label, color string, items ...string) {
	r := row{Label: label, color: color}
	for _, item := range nonEmpty(items...) {
		r.Items = append(r.Items, text.Printable(item))
	}
	if r.Items != nil {
		*all = append(*all, r)
	}
}

// coverage says what was compared, tried and not tried.
func coverage(r *result.Result) (all rows) {
	all.add("compared", "", compared(r)...)
	all.add("not compared", "", notCompared(r)...)
	all.add("kinds", "", kinds(r)...)
	all.add("for speed", "", shortcuts(r)...)
	all.add("tried", "", strings.Join(r.Tried, "; "))
	all.add("not tried", "", notTried(r)...)
	return all
}

// background returns all rows apart from the limits, for the formats that have room for them.
func background(r *result.Result) rows {
	if !failed(r) {
		return coverage(r)
	}
	return append(coverage(r), remarks(r)...)
}

func allRows(r *result.Result) rows { return append(background(r), limits(r)...) }

// shortcuts says what the sweep has done to be faster, and which flag turns it off.
func shortcuts(r *result.Result) (items []string) {
	if len(r.Tuned) > 0 {
		items = append(items, strings.Join(r.Tuned, ", and ")+" (to turn that off: --plain-starts)")
	}
	return items
}

func notTried(r *result.Result) (items []string) {
	all := r.NotTried
	if r.Input > 0 && !r.Service {
		all = slices.Concat([]trial.Untried{{What: "kills", Why: "it ends by itself", Flag: "--service"}}, all)
	}
	for _, u := range all {
		if u.LeftOutBy != "" || u.IsUntested && !failed(r) { // the limits have it
			continue
		}
		items = append(items, strings.Join(nonEmpty(after("in ", u.Process), u.Text()), ": "))
	}
	return items
}
