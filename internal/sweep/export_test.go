package sweep

// ResultOf returns the result of a sweep that has these recordings.
func ResultOf(b *Baseline, recordings []*Recording) *Result {
	r := &Result{Command: []string{"billing"}, Planned: len(recordings)}
	r.describe(b)
	for _, rec := range recordings {
		r.Cells = append(r.Cells, Judge(rec, b, Excuses{}))
	}
	_, left := b.Load.plan()
	r.conclude(b, left, nil)
	r.summarize()
	return r
}
