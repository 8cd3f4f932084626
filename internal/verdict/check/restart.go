package check

import (
	"maps"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// checkRestart adds the doubt about records that equal one from before the start. It is never a finding, because nothing shows
// whether the earlier record was acknowledged.
func (c *checker) checkRestart() {
	isVisible := func(at facts.Place) bool { return c.log.Partitions[at.Partition].Fate(at.Offset) == facts.Visible }
	for i := range c.EqualToEarlier {
		if e := &c.EqualToEarlier[i]; isVisible(e.Earlier) && isVisible(e.Later) {
			d := c.topic(e.Later.Topic).doubt(DoubtBeforeRestart, 1, &e.Record)
			d.Places = append(d.Places, e.Later)
		}
	}
}

// isInputSentAgain reports whether a transaction from before the start named offsets, and its group was later sent the records before
// each of them. The history lacks the first reading, so nothing else shows that. For example, the restart has removed the member, and
// Kafka Streams aborts and goes back.
func (c *checker) isInputSentAgain(x *Transaction) bool {
	if !x.resumed || len(x.offsets) == 0 {
		return false
	}
	missing := maps.Clone(x.offsets)
	for _, e := range c.GroupEvents {
		offset, ok := missing[e.Input]
		if !ok || e.Kind != facts.Sent || e.At.Before(x.Began) {
			continue
		}
		if e.From < offset {
			delete(missing, e.Input)
		}
	}
	return len(missing) == 0
}
