package sweep

import (
	"fmt"
	"slices"
)

// ResultOf returns the result of a sweep that has these recordings.
func ResultOf(b *Baseline, recordings []*Recording) *Result {
	r := &Result{Command: []string{"billing"}, Planned: len(recordings)}
	r.describe(b)
	for _, rec := range recordings {
		if b.App != nil {
			b.App.setExpected(rec.Requests)
		}
		r.Cells = append(r.Cells, Judge(rec, b, Excuses{}))
	}
	_, left := b.Load.plan()
	r.conclude(b, left, nil)
	r.summarize()
	return r
}

// CalibrateRequests is Calibrate for an application. The runs are its first one, the two that must agree, and those that leave requests out.
func CalibrateRequests(s *Spec, runs []*Recording) (*Baseline, error) {
	s.habits = runs[0].Survey.Habits
	b, err := calibrateApplication(learnedFrom(s, runs[0]), runs[1], runs[2])
	if err != nil {
		return nil, err
	}
	for _, r := range runs[3:] {
		leftOut := []int{slices.IndexFunc(r.Requests.Exchanges, func(x Exchange) bool { return x.Sends == 0 })}
		b.App.others.runs[fmt.Sprint(leftOut)] = &expectedRun{}
		b.App.addExpected(r, leftOut)
	}
	return b, nil
}
