package result

import (
	"path"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reports the delays and outages that have ended before the client's timeout.

// IsTooShort reports whether the client has outlasted the fault of a cell.
func (c *CellResult) IsTooShort() bool { return c.tooShort != nil }

// IsUntested reports whether the client has outlasted an outage, and would have given up later.
func (c *CellResult) IsUntested() bool {
	return c.IsTooShort() && c.Fault == cell.LongOutage && !c.tooShort.IsEndless
}

// addTooShort adds an untested part for the outages that were too short. It returns what they and the delays have not tried.
func (r *Result) addTooShort() (left []trial.Untried) {
	for _, c := range r.Cells {
		if !c.IsTooShort() {
			continue
		}
		u := trial.Untried{What: c.tooShort.What, Why: c.tooShort.Why}
		if needs := c.tooShort.Needs; needs > 0 && c.Fault == cell.Delay {
			u.Flag = "--delay " + text.Duration(needs)
		} else if needs > 0 {
			u.Flag, u.IsUntested = "--outage "+text.Duration(needs), true
		}
		left = text.AppendNew(left, u)
	}
	if slices.ContainsFunc(r.Cells, func(c CellResult) bool { return c.IsUntested() }) {
		r.Untested = append(r.Untested, "the client outlasted the outage, so a resend or an ignored error after its timeout would not have shown")
	}
	return left
}

// LongerOutage returns the patterns of the cells that need a longer outage, or nil, and its length.
func (r *Result) LongerOutage() (only []string, outage time.Duration) {
	for _, c := range r.Cells {
		if c.IsUntested() && c.tooShort.Needs > 0 {
			only = text.AppendNew(only, path.Dir(c.Name())) // the position depends on the number of batches, which may vary
			outage = max(outage, c.tooShort.Needs)
		}
	}
	return only, outage
}
