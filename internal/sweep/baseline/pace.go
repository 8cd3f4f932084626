package baseline

import (
	"slices"
)

// MayDependOnPace reports whether the program may skip records in a sink because a later one of their key has come soon enough.
func (b *Baseline) MayDependOnPace(sink string) bool {
	return len(b.Reference.Superseded(sink, b.Plain.Outputs[sink])) > 0
}

// PauseAfter returns the input records after which a run has to pause to find that out: the first, middle and last such record of each sink.
func (b *Baseline) PauseAfter() (records []int) {
	for _, s := range b.Reference.Sinks() {
		if all := b.Reference.Superseded(s.Name, b.Plain.Outputs[s.Name]); len(all) > 0 {
			records = append(records, all[0], all[len(all)/2], all[len(all)-1])
		}
	}
	slices.Sort(records)
	return slices.Compact(records)
}
