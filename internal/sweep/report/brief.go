package report

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the short form of coverage, with which the text of a pass fits a screen. All other formats have the whole form.

// The short form names this many fields and kinds.
const (
	maxBriefFields = 6
	maxBriefKinds  = 8
)

// briefCoverage counts what was tried, and leaves out what is the same for almost every program.
func briefCoverage(r *result.Result) (all rows) {
	items := comparedSinks(r)
	if r.Requests == 0 { // an application has a line for each route
		items = append(items, withoutFaults(r)...)
	}
	all.add("compared", "", strings.Join(items, "; "))
	all.add("not compared", "", briefNotCompared(r))
	all.add("kinds", "", briefKinds(r))
	if r.HasExtractedJar { // unlike the other shortcuts, this can hide a bug
		all.add("for speed", "", "the Spring Boot jar is extracted (to start it as you have built it in every cell: --plain-starts)")
	}
	all.add("tried", "", text.JoinAnd(r.CountTried()))
	all.add("not tried", "", briefNotTried(r)...)
	return all
}

// briefNotCompared names the outputs and fields without their reasons.
func briefNotCompared(r *result.Result) string {
	var sinks sinkGroups
	var fields []string
	for _, name := range r.NotCompared {
		sinks.add(name, "")
	}
	for _, s := range r.Compared {
		if s.Method == compare.NotAtAll {
			sinks.add(s.Name, "")
		}
		for _, f := range s.Skipped {
			fields = append(fields, compare.FieldName(s.Name, f.Field))
		}
	}
	return strings.Join(nonEmpty(append(append(unnamedItems(r), sinks.items()...), text.JoinSome(fields, maxBriefFields, "more field"))...), "; ")
}

// briefKinds names the kinds that may be handlers. The row "not tried" counts those that are left out.
func briefKinds(r *result.Result) string {
	if len(r.Kinds) == 1 {
		return kindLine(r, r.Kinds[0])
	}
	var labels []string
	for _, k := range r.Kinds {
		if !k.LeftOut && !k.IsMinor {
			labels = append(labels, shorten(k.Label))
		}
	}
	return strings.Join(text.FirstFew(labels, maxBriefKinds), "; ")
}

func briefNotTried(r *result.Result) []string {
	own := *r
	own.NotTried = slices.DeleteFunc(slices.Clone(r.NotTried), func(u trial.Untried) bool { return u.IsUsual })
	items := notTried(&own)
	if usual := len(r.NotTried) - len(own.NotTried); usual > 0 {
		items = append(items, text.Plural(usual, "case")+" that most sweeps leave out; see --verbose")
	}
	return items
}
