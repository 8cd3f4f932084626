package broker

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/log"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/saved"
)

// A store gets only what a compaction has changed. So neither the compaction nor its replay costs more for the records that stay.

// maxCompactionEntry is about the most bytes of batches in one entry. A kill between two entries leaves the log compacted up to an offset.
const maxCompactionEntry = 1 << 20

// compactionEdits collects the entries of one compaction.
type compactionEdits struct {
	parts []compactionPart
	inRun bool // the batch before was removed, too
}

type compactionPart struct {
	saved.Compaction
	last  int64 // the first offset of its last batch
	bytes int
}

func (e *compactionEdits) add(batch, remains []byte) {
	if len(e.parts) == 0 || e.parts[len(e.parts)-1].bytes >= maxCompactionEntry {
		e.parts, e.inRun = append(e.parts, compactionPart{}), false
	}
	part := &e.parts[len(e.parts)-1]
	part.last = recordbatch.BaseOffset(batch)
	switch {
	case remains == nil && e.inRun:
		part.Removed[len(part.Removed)-1].Last = part.last
	case remains == nil:
		part.Removed = append(part.Removed, saved.OffsetRange{First: part.last, Last: part.last})
	case !bytes.Equal(batch, remains):
		part.Replaced, part.bytes = append(part.Replaced, bytes.Clone(remains)), part.bytes+len(remains)
	}
	e.inRun = remains == nil
}

// entries returns none for a compaction that has changed nothing.
func (e *compactionEdits) entries(name saved.Partition, emptied map[int64]bool) (all [][]byte) {
	markers := slices.Sorted(maps.Keys(emptied))
	for _, part := range e.parts {
		n, _ := slices.BinarySearch(markers, part.last+1)
		part.Partition, part.Emptied, markers = name, markers[:n], markers[n:]
		if len(part.Removed)+len(part.Replaced)+len(part.Emptied) > 0 {
			all = append(all, saved.Change{Compaction: &part.Compaction}.Encode())
		}
	}
	return all
}

// restoredCompactions are the entries of a partition that its log does not show yet. The log is rewritten once for all of them.
type restoredCompactions struct {
	removed  []saved.OffsetRange
	replaced map[int64][]byte // by first offset
}

func (r *restorer) restoreCompaction(p *partition, s *saved.Compaction) error {
	if r.compactions[p] == nil {
		r.compactions[p] = &restoredCompactions{replaced: map[int64][]byte{}}
	}
	c := r.compactions[p]
	c.removed = append(c.removed, s.Removed...)
	for _, batch := range s.Replaced {
		if _, err := recordbatch.ParseHeader(batch); err != nil {
			return errors.New("a compaction has an invalid batch")
		}
		c.replaced[recordbatch.BaseOffset(batch)] = batch
	}
	if len(s.Emptied) > 0 {
		p.txns.aborted = slices.DeleteFunc(p.txns.aborted, func(a abortedTxn) bool {
			_, isEmptied := slices.BinarySearch(s.Emptied, a.Last)
			return isEmptied
		})
	}
	return nil
}

// applyCompactions must be called before the log is truncated, because later batches then get the same offsets.
func (r *restorer) applyCompactions(p *partition) {
	c := r.compactions[p]
	delete(r.compactions, p)
	if c == nil || p.deleted {
		return
	}
	slices.SortFunc(c.removed, func(a, b saved.OffsetRange) int { return cmp.Compare(a.First, b.First) })
	var kept log.Replacement
	for batch := range p.log.Batches(p.log.End()) {
		offset := recordbatch.BaseOffset(batch)
		for len(c.removed) > 0 && c.removed[0].Last < offset {
			c.removed = c.removed[1:]
		}
		switch remains, isReplaced := c.replaced[offset]; {
		case len(c.removed) > 0 && c.removed[0].First <= offset:
		case isReplaced:
			kept.Add(remains)
		default:
			kept.Add(batch)
		}
	}
	p.log.Replace(p.log.End(), &kept)
}

// repeatUnsavedCompaction is for a folder of format 1, which lacks the compactions by the timer. Retention would count the replaced
// records that are back, and delete live keys for them.
func (p *partition) repeatUnsavedCompaction() {
	s := p.topic.settings.Load()
	isCompacted := s.CompactionDelay() > 0 && p.cleaners.disabled.Load() == nil
	exceedsRetention := s.Delete && s.RetentionBytes >= 0 && p.log.Size() > s.RetentionBytes
	if isCompacted && exceedsRetention {
		p.logFailure(p.compactAll(noObserver{})) // an observer reads the log, which applies retention
	}
}
