package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// The faults of this file hold a write of one request, and send another meanwhile. They differ in which write that is, see baseline/overlaps.go.

var slowCommitFault = overlapFault(trial.SlowCommit, "a slow commit", "a commit of "+trial.TheProcess+" was slow, and another request came meanwhile",
	"no request that writes to a table has a later one with an effect that needs nothing from its response")

var lostUpdateFault = overlapFault(trial.LostUpdate, "two requests for one row", "another request came just before "+trial.TheProcess+" wrote to a row that both use",
	"add two requests that change the same row, such as two orders of one item; the second must need nothing from the response to the first")

// overlapFault returns a fault with one cell for each pair of requests that the baseline has chosen for it.
// whyNot is what the report says if an application has a database, but no such pair.
func overlapFault(name, tried, moment, whyNot string) *Fault {
	isOwn := func(o trial.Overlap) bool { return o.Fault == name }
	cells := func(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
		hasAny := slices.ContainsFunc(profile.Requests, func(r trial.RequestProfile) bool { return slices.ContainsFunc(r.Overlaps, isOwn) })
		if !hasAny && slices.ContainsFunc(profile.Calls, func(c trial.Calls) bool { return c.Kind.IsDatabase() }) {
			return nil, trial.UsuallyNotTried(tried, whyNot, "")
		}
		seen := map[string]int{}
		for _, o := range lists.Filter(profile.Request.Overlaps, isOwn) {
			position := profile.Request.Route
			if name == trial.LostUpdate { // a route may have several, such as POST-orders.update-stock and POST-orders.update-accounts
				position += "." + trial.Numbered(trial.WriteName(dependency.Write{Shape: o.Point.Call.Shape, SQL: o.Point.Call.SQL}), seen)
			}
			t := profile.Request.Trial(position, trial.NewHit(cell.Before, name, trial.Hold, ""), o.Point).Named("request", cell.Before)
			t.Request, t.RequestIndex, t.Pair = o.Label, o.First, o.Pair
			if o.Instance == profile.Process.Instance {
				all = append(all, t)
			}
		}
		return all, nil
	}
	return &Fault{
		Name: name, Class: cell.ClassTwoRequests, Needs: trial.NeedsWrite, Tried: tried, Moment: moment, Lenient: always, Wrong: damage,
		Applies:   never, // cells says why an application has none
		AtRequest: &AtRequest{Cells: cells},
	}
}
