package check

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// checkGaps adds the doubt about sequence numbers that never arrived. For example, a record times out in its client while the broker
// is down, and the next one is rejected as out of order. It is no finding, because the program may have sent the record again.
func (c *topicChecker) checkGaps() {
	lowest := map[writer]int32{} // of the batches that were rejected, and never stored in their epoch
	for _, b := range c.batches {
		w := writer{b.Number, b.Producer}
		first, isKnown := lowest[w]
		switch {
		case b.ID < 0 || b.txn != nil: // a transaction cannot commit after such an error
		case b.Response == facts.Failure && b.Code == kerr.OutOfOrderSequenceNumber.Code:
			if !isKnown || producer.IsAfter(first, b.Sequence) {
				lowest[w] = b.Sequence
			}
		case isKnown && b.Offset >= 0 && producer.InRange(b.Sequence, b.Count, first):
			delete(lowest, w)
		}
	}
	for _, records := range c.gapsBefore(lowest) {
		if records > 0 {
			c.doubt(DoubtGap, int(records), nil)
		}
	}
}

// gapsBefore returns how many sequence numbers never arrived directly before one of each writer.
func (c *topicChecker) gapsBefore(sequences map[writer]int32) map[writer]int32 {
	gaps := map[writer]int32{}
	if c.Incomplete {
		return gaps
	}
	for w, sequence := range sequences {
		if c.NewProducers[w.ID] { // an older one has sent its first sequence numbers before the history began
			gaps[w] = sequence
		}
	}
	for _, b := range c.batches {
		w := writer{b.Number, b.Producer}
		sequence, isWanted := sequences[w]
		if !isWanted || !producer.IsAfter(sequence, b.Sequence) {
			continue
		}
		between := producer.Between(b.Sequence, b.Count, sequence)
		if gap, isKnown := gaps[w]; !isKnown || between < gap {
			gaps[w] = between
		}
	}
	return gaps
}
