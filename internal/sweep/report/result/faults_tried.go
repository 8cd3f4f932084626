package result

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what a sweep has tried, and what it has not.

// kindOf returns the entry of a cell in the list of what was tried. {} stands for a number of requests, and # for one of calls.
func kindOf(c cell.Cell, call string) string {
	if call != "" && !slices.Contains([]string{cell.Outage, cell.SigtermInOutage, cell.Deadlock}, c.Fault) {
		return "faults at # to " + c.API
	}
	_, kind := faults.TextsOf(c)
	return kind
}

// tried returns a phrase for each kind of fault that has happened.
func tried(cells []CellResult) (phrases []string) {
	var kinds []string
	places := make(map[string][]string)
	for _, c := range cells {
		if kind := kindOf(c.Cell, c.Call); c.Outcome != cell.NotReached && c.Outcome != cell.CouldNotRun {
			kinds, places[kind] = text.AppendNew(kinds, kind), text.AppendNew(places[kind], c.Process+":"+c.API+"/"+placeName(c))
		}
	}
	for _, kind := range kinds {
		n := len(places[kind])
		phrases = append(phrases, strings.NewReplacer("{}", fmt.Sprint(n, " of its requests to Kafka"), "#", text.Plural(n, "call")).Replace(kind))
	}
	return phrases
}

// CountTried returns a phrase with a number for each sort of fault that has happened, such as: 5 kills.
func (r *Result) CountTried() (phrases []string) {
	var nouns []faults.Noun
	count := map[faults.Noun]int{}
	for _, c := range r.Cells {
		if c.Outcome != cell.NotReached && c.Outcome != cell.CouldNotRun {
			noun := faults.NounOf(c.Cell, c.Call)
			nouns = text.AppendNew(nouns, noun)
			count[noun]++
		}
	}
	for _, noun := range nouns {
		if count[noun] == 1 {
			phrases = append(phrases, noun.One)
		} else {
			phrases = append(phrases, fmt.Sprint(count[noun], " ", noun.Many))
		}
	}
	if r.Replayed {
		phrases = append(phrases, faults.Of(cell.Cell{Fault: cell.Replay}).Tried)
	}
	return phrases
}

// placeName is the same for the same call or request of several kinds of records.
func placeName(c CellResult) string {
	if c.Request != "" {
		return c.Position
	}
	return cell.WithoutKind(c.Position) + c.Call
}

// notReached returns the kinds of faults of which no cell was reached.
func notReached(cells []CellResult) (left []trial.Untried) {
	for _, c := range cells {
		kind := kindOf(c.Cell, c.Call)
		if !slices.ContainsFunc(cells, func(o CellResult) bool { return kindOf(o.Cell, o.Call) == kind && o.Outcome != cell.NotReached }) {
			what := strings.NewReplacer(" at {}", "", "#", "calls").Replace(kind)
			left = text.AppendNew(left, trial.Untried{What: what, Why: "not reached"})
		}
	}
	return left
}

// untriedInCells returns what the runs of cells have left open.
func untriedInCells(cells []CellResult) (left []trial.Untried) {
	for _, c := range cells {
		for _, u := range c.untried {
			left = text.AppendNew(left, u)
		}
	}
	return left
}

// longerOutage says so if the program has retried to the end of an outage, because it may give up later.
func longerOutage(cells []CellResult) []trial.Untried {
	if !slices.ContainsFunc(cells, func(c CellResult) bool { return c.outlasted }) {
		return nil
	}
	return trial.NotTried("a longer outage", "the program was still retrying when the outage ended", "--disturb")
}

// unseen returns what needs a flag that the user has not given.
func unseen(b *baseline.Baseline) (left []trial.Untried) {
	for _, address := range b.Survey.OtherServers {
		if !b.Spec.Brokers.Has(address) {
			left = append(left, trial.Untried{What: address + ", to which it connects", Flag: further(b.Spec, "another", "--dependency")})
		}
	}
	if b.Spec.Background.Exists() && len(b.Spec.DependencySpecs) > 0 {
		left = append(left, trial.Untried{What: "calls that the program also makes without input", Why: "only those with a word of the input get faults"})
	}
	for _, calls := range b.Survey.Calls {
		if calls.HasTwoPhases {
			left = append(left, trial.Untried{What: "the recovery of a two-phase commit at " + calls.Dependency, Why: "no kill is aimed between its PREPARE and its COMMIT"})
		}
	}
	seesRows := b.Spec.Effects != "" || len(b.Survey.Tables) > 0
	if b.Program.KeepsRunning() && !seesRows && len(b.Spec.Calls) == 0 && len(b.InDoubt()) == 0 {
		left = append(left, trial.Untried{What: "effects outside Kafka", Flag: "--dependency or --effects"})
	}
	if b.Program == spec.Application && !seesRows {
		left = append(left, trial.Untried{What: "a database in memory, such as H2", Why: "each kill empties it; see fencepost docs databases#h2"})
	}
	for _, d := range b.Spec.DependencySpecs {
		if b.Program == spec.Ends {
			left = append(left, trial.Untried{What: "faults at " + d.Name, Flag: "--service"})
		}
	}
	if b.Program == spec.Ends && b.Profile.Brokers <= 1 && b.Profile.Produces+b.Profile.Commits > 0 && !b.Profile.Upstream {
		left = append(left, trial.Untried{What: faults.FailedBrokers, Flag: "--brokers 3", IsUsual: true})
	}
	switch {
	case b.Program == spec.Application, b.Program == spec.Ends && b.Compares():
	case !b.Survey.Ordered && b.Profile.Produces > 0:
		left = append(left, trial.Untried{What: "order", Flag: "--ordered", IsUsual: true})
	case b.Survey.Ordered && b.Program.KeepsRunning():
		left = append(left, whyNoOrder(b)...)
	}
	return left
}

// MergeReasons makes one entry of those with the same reason and flag.
func MergeReasons(all []trial.Untried) (merged []trial.Untried) {
	for _, u := range all {
		if i := slices.IndexFunc(merged, func(m trial.Untried) bool { return m.Why != "" && m.Why == u.Why && m.Flag == u.Flag }); i >= 0 {
			merged[i].What += ", " + u.What
		} else {
			merged = append(merged, u)
		}
	}
	return merged
}

// whyNoOrder returns why --ordered checks nothing in the cells of a service, or nil.
func whyNoOrder(b *baseline.Baseline) []trial.Untried {
	const what, noKey = "order", "no key has several outputs in one order, from input in one partition"
	switch {
	case b.Profile.ChecksOrder:
		return nil
	case b.Profile.Produces == 0:
		return trial.NotTried("order after a fault", "only that of records in topics is compared", "")
	case hasInputKeys(b):
		return trial.NotTried(what, noKey, "")
	}
	return trial.NotTried(what, noKey, "--input-key")
}

func hasInputKeys(b *baseline.Baseline) bool {
	for i := range b.Spec.Input.Len() {
		if b.Spec.Input.Index.Input(i).Key != nil {
			return true
		}
	}
	return false
}

// longDowntime names the downtime that no cell has, if rows expire.
func longDowntime(b *baseline.Baseline) []trial.Untried {
	if b.Expiring == nil {
		return nil
	}
	return trial.NotTried("a downtime that is longer than rows stay in "+phrase.PlaceList(b.Expiring), "the program deletes them by their age, and each restart comes at once", "")
}
