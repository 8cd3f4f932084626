package sweep

import (
	"errors"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file reports what the runs have done to the user's data, or were kept from.

// reportRealData adds the refusals to a result, and the originals that have changed. All runs must have ended.
func (s *session) reportRealData(r *result.Result) {
	add := func(name string, warnings []string) {
		for _, warning := range warnings {
			r.AddNotes(s.options.policy(s.spec, nil), note.Note{Name: name, Text: warning})
		}
	}
	add(note.Bypass, s.spec.Policy.ReachableOriginals())
	add(note.OriginalChanged, s.spec.Originals.End())
	r.Untested = append(r.Untested, s.spec.RealData.Untested()...)
	refusals := s.spec.Policy.Refusals()
	add(note.Refused, confine.Texts(refusals))
	for _, refusal := range refusals {
		if refusal.Database != "" {
			r.Untested = append(r.Untested, fmt.Sprintf("the program has not reached %s at %s", refusal.Database, refusal.To))
		}
	}
}

// whyNothingIsProved returns "", unless the runs without faults were kept from a database. Then the program has not run as in production.
func whyNothingIsProved(program *spec.Spec) string {
	for _, refusal := range program.Policy.UsualRefusals() {
		if refusal.Database != "" {
			return "even without faults the sweep has " + refusal.Text
		}
	}
	return ""
}

// explainShared names the servers that the runs share, if the error may be due to them.
func (s *session) explainShared(err error) error {
	if _, ok := errors.AsType[baseline.SharedStateError](err); ok {
		return s.spec.RealData.Explain(err)
	}
	return err
}
