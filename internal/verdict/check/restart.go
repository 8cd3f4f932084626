package check

import "github.com/fencepostmq/fencepost/internal/verdict/facts"

// checkRestart adds the doubt about records that equal one from before the start. It is never a finding, because nothing shows
// whether the earlier record was acknowledged.
func (c *checker) checkRestart() {
	isVisible := func(at facts.Place) bool { return c.log.Partitions[at.Partition].Fate(at.Offset) == facts.Visible }
	for i := range c.EqualToEarlier {
		if e := &c.EqualToEarlier[i]; isVisible(e.Earlier) && isVisible(e.Later) {
			c.topic(e.Later.Topic).doubt(DoubtBeforeRestart, 1, &e.Record)
		}
	}
}
