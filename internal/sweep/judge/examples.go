package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file shows what is in an output that differs, so that the user can decide about it.

// surplusIn describes one of the outputs of which a finding has too many, or returns "".
func surplusIn(r *recording.Recording, f *compare.Finding) string {
	if f.Kind != compare.Duplicated && f.Kind != compare.Unexpected {
		return ""
	}
	kind, _ := compare.SplitSink(f.Sink)
	name, which := "", "one of the outputs there"
	if len(f.Subjects) > 0 && f.Subjects[0].Name != "" {
		name, which = f.Subjects[0].Name, "such an output"
	}
	for _, output := range slices.Backward(r.Outputs[f.Sink]) {
		if name != "" && !compare.Mentions(&output, name) {
			continue
		}
		fields := compare.FieldsOf(kind, &output, compare.Clock{Began: float64(r.Began)})
		maps.DeleteFunc(fields, func(_, value string) bool { return value == compare.AnyTime })
		if kind == compare.CallsSink { // the name of the sink has its method and its path
			maps.DeleteFunc(fields, func(path, value string) bool {
				return strings.HasPrefix(path, "word ") && strings.Contains(f.Sink, value)
			})
		}
		if shown := shownFields(fields); shown != "" {
			return which + " has " + shown
		}
		break
	}
	return ""
}

// showSurplus adds that description to the problems about which the user has to decide.
func showSurplus(problems []Problem) {
	for i := range problems {
		if p := &problems[i]; p.Unproven != "" || p.Outcome == cell.Undecided {
			p.AddReason(p.surplus)
		}
	}
}

// shownFields returns the first fields of an output that are no secret, or "".
func shownFields(fields compare.Fields) string {
	var shown []string
	for _, path := range slices.Sorted(maps.Keys(fields)) {
		if s := (compare.Subject{Field: path, Got: fields[path]}); len(shown) < phrase.MaxListed && !phrase.IsSecretValue(s) {
			shown = append(shown, text.Printable(path)+" "+phrase.ShownValue(s, s.Got))
		}
	}
	return text.JoinAnd(shown)
}
