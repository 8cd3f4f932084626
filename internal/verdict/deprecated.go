package verdict

// setDeprecated sets the fields ExactlyOnce, which earlier versions had instead of State. It must follow each change of a state.
func (r *Report) setDeprecated() {
	r.ExactlyOnce = r.State == ExactlyOnce
	for i := range r.Topics {
		r.Topics[i].ExactlyOnce = r.Topics[i].State == ExactlyOnce
	}
}

// Repeats is what Topic.NewRepeats returns.
type Repeats struct{}

// NewRepeats returns a search that finds nothing.
//
// Deprecated: Records that equal earlier ones are in Topic.Doubts.
func (t *Topic) NewRepeats() *Repeats { return &Repeats{} }

// AddNotes adds no notes.
func (*Repeats) AddNotes() {}
