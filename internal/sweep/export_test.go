package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

// ResultOf returns the result of a sweep that has these recordings.
func ResultOf(b *baseline.Baseline, recordings []*recording.Recording) *result.Result {
	r := &result.Result{Command: []string{"billing"}, Planned: len(recordings)}
	r.Describe(b)
	for _, rec := range recordings {
		r.Cells = append(r.Cells, result.Judge(rec, b, result.Excuses{}))
	}
	_, left := faults.Plan(&b.Profile)
	r.Conclude(b, left, nil)
	r.Summarize()
	return r
}

// CalibrateRequests is Calibrate for an application. The runs are its first one, the two that must agree, and those that leave requests out.
func CalibrateRequests(s *spec.Spec, runs []*recording.Recording) (*baseline.Baseline, error) {
	s.Habits = runs[0].Survey.Habits
	b, err := calibrateApplication(baseline.LearnedFrom(s, runs[0]), runs[1], runs[2])
	if err != nil {
		return nil, err
	}
	for _, r := range runs[3:] {
		leftOut := []int{slices.IndexFunc(r.Requests.Exchanges, func(x recording.Exchange) bool { return x.Sends == 0 })}
		if err := b.App.Need(cell.Trial{LeftOut: leftOut}, func() (*recording.Recording, error) { return r, nil }); err != nil {
			return nil, err
		}
	}
	return b, nil
}
