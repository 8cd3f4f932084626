package journal

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

const (
	// DefaultHistorySize bounds the history: a record counts 1, a batch 2 more, and a run or a transactional request requestSize.
	// That takes up to 150 MB, and a check up to 800 MB more while it runs.
	DefaultHistorySize = 1_000_000
	requestSize        = 8
	batchSize          = 2

	// eagerShare is the part of the history that is hashed at once even if nothing has gone wrong: one hundredth. So the
	// verdict on a short run does not depend on what retention leaves.
	eagerShare = 100

	// runTime is how long a run may grow. It is far below check.ClientTimeout, so no rule can tell its batches apart.
	runTime = 10 * time.Millisecond

	// maxCrashes and maxResets are the numbers of crashes and of reset connections that are kept.
	maxCrashes = 1000
	maxResets  = 100_000

	// maxFaultSources is the number of fault rules that are told apart. Further ones count as faults without a rule.
	maxFaultSources = 10_000
)

// A history records facts. Until something goes wrong, a batch that is stored and acknowledged is not hashed: it becomes part of a
// run, which is only a count and a range of offsets. readRuns gets the records from the log if a verdict needs them.
type history struct {
	facts.History // its deliveries and requests are only appended to, so a snapshot may share them

	runs      []facts.Delivery // without records
	reading   bool             // readRuns has taken runs, and will add them again
	disturbed bool             // a fault fired, a request failed or was late, or input was read again
	limit     int              // see DefaultHistorySize
	size      int
	hashed    int    // size of all batches that were ever hashed
	foldedTo  uint64 // the request number of the last fold
}

// fault records that a rule fired, a broker crashed or a leader moved.
func (h *history) fault(at time.Time, source facts.FaultSource) {
	first, isKnown := h.FirstFaults[source]
	if !isKnown && len(h.FirstFaults) >= maxFaultSources {
		source = facts.FaultSource{}
		first, isKnown = h.FirstFaults[source]
	}
	if !isKnown || at.Before(first) {
		h.FirstFaults[source] = at
	}
	if h.disturbed = true; h.FirstFault.IsZero() || at.Before(h.FirstFault) {
		h.FirstFault = at
	}
}

func (h *history) crashed(at time.Time, cause string) {
	h.fault(at, facts.FaultSource{Rule: cause})
	h.Crashes = append(h.Crashes[max(0, len(h.Crashes)+1-maxCrashes):], facts.Crash{At: at, Cause: cause})
}

// reset records that a client may not have read the last responses on a connection.
func (h *history) reset(connection int64, rule string) {
	if h.disturbed = true; len(h.Reset) < maxResets {
		h.Reset[connection] = cmp.Or(h.Reset[connection], rule)
	}
}

// ambiguous records that a Fetch fits each of some groups.
func (h *history) ambiguous(p facts.Partition, groups ...*reader) {
	for _, r := range groups {
		if !h.Incomplete { // then there are no events, which limit the number of groups
			h.Ambiguous[facts.Input{Group: r.group, Partition: p}] = true
		}
	}
}

// lazy reports whether a batch that is stored and acknowledged may become part of a run.
func (h *history) lazy() bool { return !h.disturbed && h.hashed >= h.limit/eagerShare }

// extendRun adds a batch to the last run of its partition, if it continues that.
func (h *history) extendRun(p *partition, e *Event, response facts.Response) bool {
	if p.run >= len(h.runs) {
		return false
	}
	r := &h.runs[p.run]
	if r.Request != p.runRequest || r.Number != p.Partition || r.Offset+int64(r.Count) != e.Result.BaseOffset || r.Connection != e.Connection ||
		r.ID != e.ProducerID || r.Epoch != e.Epoch || r.Response != response || r.Count > 1<<30-e.Records || e.Time.Sub(r.Arrived) >= runTime ||
		r.Topic != p.topic.log.Topic {
		return false
	}
	r.Count, r.Responded = r.Count+e.Records, e.Time
	return true
}

func (j *Journal) addRunLocked(p *partition, d *facts.Delivery) {
	h := &j.state.history
	p.run, p.runRequest = len(h.runs), d.Request
	h.runs = append(h.runs, *d)
	j.growLocked(requestSize)
}

func (j *Journal) addDeliveryLocked(d *facts.Delivery) {
	if h := &j.state.history; !h.Incomplete {
		h.Deliveries, h.hashed = append(h.Deliveries, *d), h.hashed+sizeOf(d)
		j.growLocked(sizeOf(d))
	}
}

func (j *Journal) addTxnRequestLocked(r *facts.TxnRequest) {
	if h := &j.state.history; !h.Incomplete {
		h.TxnRequests = append(h.TxnRequests, *r)
		j.growLocked(requestSize + len(r.Offsets))
	}
}

func sizeOf(d *facts.Delivery) int {
	if d.Records == nil {
		return requestSize
	}
	return batchSize + len(d.Records)
}

// growLocked counts what was added. If the history is full, it folds the older half, and the next half of the rest if that was not enough.
func (j *Journal) growLocked(size int) {
	h := &j.state.history
	if h.size += size; h.size <= h.limit || h.reading {
		return
	}
	for range 3 {
		h.foldedTo += (j.inFlight.last - h.foldedTo + 1) / 2
		if j.foldLocked(); h.size <= h.limit/4*3 {
			return
		}
	}
	h.Incomplete, h.disturbed = true, true
}

// foldLocked drops what is settled and older than foldedTo. Only the counts remain of it.
func (j *Journal) foldLocked() {
	s, h := j.state, &j.state.history
	count := func(d *facts.Delivery, sign int) {
		if t := s.topics[d.Topic.Name]; t != nil && t.log.Topic == d.Topic && d.Offset >= 0 && !d.Recognized {
			t.uncompared += sign * int(d.Count)
		}
	}
	all := h.History
	all.Deliveries = slices.Clip(all.Deliveries)
	runs := h.runs[:0]
	for i := range h.runs {
		switch r := &h.runs[i]; {
		case r.TxnID != "":
			all.Deliveries = append(all.Deliveries, *r)
		case r.Request < h.foldedTo:
			count(r, 1)
		default:
			runs = append(runs, *r)
		}
	}
	for i := range all.Deliveries {
		count(&all.Deliveries[i], 1)
	}
	for l := range s.openLedgers {
		l.useInferred(len(l.inferred) / 2)
	}
	kept, requests := check.Fold(&all, j.logLocked(), h.foldedTo)
	h.Deliveries, h.TxnRequests, h.size = nil, requests, len(runs)*requestSize
	for i := range kept {
		d := &kept[i]
		if count(d, -1); d.Records == nil {
			runs = append(runs, *d)
		} else {
			h.Deliveries = append(h.Deliveries, *d)
		}
		h.size += sizeOf(d)
	}
	for i := range requests {
		h.size += requestSize + len(requests[i].Offsets)
	}
	h.runs = runs
}

// snapshot returns the facts so far. Later ones do not change it.
func (h *history) snapshot() facts.History {
	c := h.History
	c.Deliveries, c.TxnRequests, c.EqualToEarlier = slices.Clip(c.Deliveries), slices.Clip(c.TxnRequests), slices.Clip(c.EqualToEarlier)
	c.GroupEvents, c.Reset, c.Ambiguous = slices.Clip(c.GroupEvents), maps.Clone(c.Reset), maps.Clone(c.Ambiguous)
	c.NewProducers, c.ManualAborts = maps.Clone(c.NewProducers), slices.Clip(c.ManualAborts)
	c.FirstFaults = maps.Clone(c.FirstFaults)
	return c
}
