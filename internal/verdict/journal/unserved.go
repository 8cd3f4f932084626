package journal

import "slices"

// NoteUnserved makes the journal a wire.UnservedObserver. Reports name the API until the next reset.
func (j *Journal) NoteUnserved(api string) {
	j.withLock(func() {
		if at, noted := slices.BinarySearch(j.state.unserved, api); !noted {
			j.state.unserved = slices.Insert(j.state.unserved, at, api)
		}
	})
}

func (j *Journal) unservedNotes() (notes []string) {
	j.withLock(func() {
		for _, api := range j.state.unserved {
			notes = append(notes, "a client sent "+api+", which is not served; docs/apis.md lists what is")
		}
	})
	return notes
}
