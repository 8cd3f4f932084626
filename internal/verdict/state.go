package verdict

import "slices"

func (t *Topic) summarize() {
	t.checkDistinct()
	switch {
	case t.failed():
		t.State = NotExactlyOnce
	case t.Pending > 0 || t.undecided || t.Counts.Unknown > 0:
		t.State = Pending
	case t.strict && len(t.Doubts) > 0:
		t.State = NotExactlyOnce
	case len(t.Totals) > 0:
		t.State = AtLeastOnce
	default:
		t.State = ExactlyOnce
	}
}

// Undecided makes the report pending, unless there are findings: not everything was judged.
func (r *Report) Undecided() {
	r.undecided = true
	r.Summarize()
}

// Summarize sets the state of the report by those of its topics.
func (r *Report) Summarize() {
	r.State = ExactlyOnce
	caughtUp := OnlyConsumed(r) && !slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Lag > 0 })
	if len(r.Topics) == 0 && !r.final && !caughtUp || r.undecided {
		r.State = Pending
	}
	for i := range r.Topics {
		if state := r.Topics[i].State; slices.Index(states, state) > slices.Index(states, r.State) {
			r.State = state
		}
	}
}
