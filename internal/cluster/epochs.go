package cluster

import (
	"slices"
	"sort"
)

// Epochs says at which offset of a partition's log each leader epoch began. The zero value has
// epoch 0 from the beginning on. Epochs without records are left out, but for the last one.
type Epochs []EpochStart

// An EpochStart is the first offset of a leader epoch.
type EpochStart struct {
	Epoch int32
	Start int64
}

// Begin returns e with the epoch of a new leader. logEnd is the offset of the leader's first record. Begin does not
// change e, because other goroutines may be reading it.
func (e Epochs) Begin(epoch int32, logEnd int64) Epochs {
	if e = slices.Clone(e); len(e) == 0 {
		e = Epochs{{}}
	}
	if last := &e[len(e)-1]; last.Start == logEnd {
		last.Epoch = epoch
		return e
	}
	return append(e, EpochStart{epoch, logEnd})
}

// Last returns the current epoch.
func (e Epochs) Last() int32 {
	if len(e) == 0 {
		return 0
	}
	return e[len(e)-1].Epoch
}

// LastStart returns the offset at which the current epoch began.
func (e Epochs) LastStart() int64 {
	if len(e) == 0 {
		return 0
	}
	return e[len(e)-1].Start
}

// At returns the epoch in which the record at an offset was written.
func (e Epochs) At(offset int64) int32 {
	i := sort.Search(len(e), func(i int) bool { return e[i].Start > offset })
	if i == 0 {
		return 0
	}
	return e[i-1].Epoch
}

// End returns where an epoch ended, as Kafka's LeaderEpochFileCache.endOffsetFor does: the last
// epoch up to the requested one that has records, and the offset after its last record. ok is
// false if the requested epoch is in the future. logStart and logEnd are offsets of the log.
func (e Epochs) End(requested int32, logStart, logEnd int64) (epoch int32, end int64, ok bool) {
	switch last := e.Last(); {
	case requested == last:
		return last, logEnd, true
	case requested > last:
		return -1, -1, false
	}
	next := sort.Search(len(e), func(i int) bool { return e[i].Epoch > requested })
	if next == 0 { // before the first epoch
		return requested, logStart, true
	}
	return e[next-1].Epoch, e[next].Start, true
}
