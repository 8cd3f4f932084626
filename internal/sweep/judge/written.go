package judge

import (
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file checks whether the program has written a wrong value, which may be on purpose, or whether a write is missing.

// A writeCheck holds the wrong values of one run against its writes.
type writeCheck struct {
	rec  *recording.Recording
	run  *story.Run // may be nil
	base *baseline.Baseline

	bySink map[string]baseline.WriteDiff
}

func (c *writeCheck) writesTo(sink string) baseline.WriteDiff {
	writes, ok := c.bySink[sink]
	if !ok {
		writes = c.base.CompareWrites(c.rec, c.run, sink)
		c.bySink[sink] = writes
	}
	return writes
}

// shownBy returns cause.Evidence.Shown for the nth difference. Only the first differences are examined.
func (c *writeCheck) shownBy(d compare.Difference, n int) compare.Kind {
	if n >= cause.MaxSuspects {
		return ""
	}
	return evidenceAbout(c.rec, c.run, c.base, d).Shown
}

// asFallback leaves a wrong status undecided if the program has written it after a failed call.
// For example, a payment goes to REVIEW if its risk is high, and also if the risk service does not respond.
func (c *writeCheck) asFallback(d compare.Difference, n int) *excuse {
	if !c.writesAfterFailedCall(d.Sink) {
		return nil
	}
	writes := c.writesTo(d.Sink)
	// The counts also cover a record without a failure of its own, as after a circuit breaker has opened.
	isWrittenAsOften := writes.IsKnown && writes.Missing == writes.Extra
	// The steps of the record also cover later writes that are rightly missing, because a payment in REVIEW is not shipped.
	if !isWrittenAsOften && c.shownBy(d, n) != compare.WrongValue {
		return nil
	}
	e := withStatus(d.Sink, d.Subject, false)
	e.why = "a program may choose another status on purpose when a call has failed"
	e.sink = "" // the status explains no missing write, as one that gives the record up would
	return e
}

// writesAfterFailedCall reports whether a process has gone on to write to a sink after another call had failed.
func (c *writeCheck) writesAfterFailedCall(sink string) (writes bool) {
	isToSink, hasFailed := recording.WritesTo(sink, c.rec.Name), map[int]bool{} // by life
	for _, a := range c.rec.Acts {
		fails := c.base.IsNewFailure(a) || a.Kind == trace.Called && a.Response == trace.NotDelivered
		switch isWrite := a.Writes && isToSink(&a); {
		case fails && isWrite:
			return false // that write may be lost, or its retry may have overwritten a newer status
		case fails:
			hasFailed[a.Life] = true
		case isWrite && hasFailed[a.Life]:
			writes = true
		}
	}
	return writes
}

const onlyInChosenOrder = "no write is missing, and that column varies unless the sweep feeds the input in order"

// mayBeLastWriter reports whether a wrong value may only tell in which order the records were written.
// For example, changed_by names the topic that has last changed a row, and a paused instance repeats its harmless write.
func (c *writeCheck) mayBeLastWriter(d compare.Difference, n int) bool {
	if d.Kind != compare.WrongValue || !c.base.OwesToChosenOrder(d) {
		return false
	}
	if d.Means != "" {
		return false // an amount is off by just that of a record
	}
	if writes := c.writesTo(d.Sink); writes.IsKnown {
		return writes.Missing == 0
	}
	return c.shownBy(d, n) != compare.Lost
}
