package journal

import (
	"cmp"
	"slices"
)

// An eventLog has the newest events, and of the older ones the first maxNotable that are not routine.
type eventLog struct {
	count      uint64  // events ever
	ring       []Event // the newest; the zero value is no event
	maxRecent  int     // the length to which ring grows. Most tests have only a few events
	position   int     // in ring, of the next event
	notable    []Event // not routine, in order
	maxNotable int
}

// next returns memory for the next event.
func (r *eventLog) next() *Event {
	if r.position == len(r.ring) {
		r.ring = append(r.ring, Event{})
	}
	return &r.ring[r.position]
}

// add gives the event in next its number.
func (r *eventLog) add(e *Event) {
	r.count++
	e.Number = r.count
	if r.position++; r.position == r.maxRecent {
		r.position = 0
	}
	if !IsRoutine(e) && len(r.notable) < r.maxNotable {
		r.notable = append(r.notable, *e)
	}
}

// all returns the stored events, each once, in order.
func (r *eventLog) all() []Event {
	recent := slices.Concat(r.ring[r.position:], r.ring[:r.position])
	recent = recent[len(recent)-int(min(r.count, uint64(len(recent)))):]
	if len(recent) == 0 {
		return []Event{} // [] in JSON
	}
	older, _ := slices.BinarySearchFunc(r.notable, recent[0].Number, func(e Event, n uint64) int { return cmp.Compare(e.Number, n) })
	return slices.Concat(r.notable[:older], recent)
}

// Events returns the newest events, and older events that were not routine, in the order of the
// responses.
func (j *Journal) Events() (all []Event) {
	j.withLock(func() { all = j.state.events.all() })
	j.shortenProducerIDs(all)
	return all
}

func (j *Journal) shortenProducerIDs(all []Event) {
	for i := range all {
		all[i].ProducerID = j.ProducerTag.Short(all[i].ProducerID)
	}
}
