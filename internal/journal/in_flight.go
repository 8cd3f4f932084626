package journal

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
)

const (
	// inFlightTime is how long a verdict waits for the requests in flight.
	inFlightTime = time.Second

	// slowTime is how long after a slow request all deliveries are remembered. Requests
	// on other connections may be older than they look.
	slowTime = time.Second
)

// A request is a Produce or EndTxn request in flight, with its response. The topics of its batches may be read
// under the journal's lock.
type request struct {
	arrival
	number     uint64 // counts from 1, in the order of arrival
	req        *wire.Request
	state      *state               // when it arrived
	inDoubt    bool                 // records of one of its topics were in doubt when it arrived
	deleted    []string             // topics that were deleted since
	txn        *verdict.Transaction // that it is part of, nil for none
	txnEnded   bool                 // txn had ended before the request was handled
	firedAfter bool                 // the first fault rule fired after the broker had handled the request

	// What arrive found for the last batch, see deliveries.findLocked.
	partition *partition
	sent      *sentBatch

	status      ResponseStatus
	responded   time.Time
	failure     int16  // the first error in the response to several batches, 0 for none
	failedBy    string // the fault rules that fired then
	slow        bool   // the application may have written again what is in flight
	late        bool   // the client may have given up before
	undisturbed bool   // no fault rule has delayed it or an earlier response
	slowRule    string // that delayed or dropped the response, or an earlier one
}

// inFlight has the Produce and EndTxn requests that are being handled.
type inFlight struct {
	requests  []*request    // in the order of arrival; after the last one are others for reuse
	last      uint64        // number of the newest request
	reordered time.Time     // until then copies may arrive in any order, see reorderUntil
	changed   chan struct{} // closed when a request ends; nil if nobody waits
	searching int           // requests whose result is not known, see judgeLater
}

// add registers a request. It allocates nothing if as many were in flight before.
func (f *inFlight) add(req *wire.Request, a arrival, s *state) *request {
	n := len(f.requests)
	f.requests = slices.Grow(f.requests, 1)[:n+1]
	if f.requests[n] == nil {
		f.requests[n] = new(request)
	}
	r := f.requests[n]
	f.last++
	r.arrival, r.number, r.req, r.state = a, f.last, req, s
	return r
}

// remove ends a request, and wakes those who wait for it.
func (f *inFlight) remove(r *request) {
	*r = request{}
	last := len(f.requests) - 1
	if f.requests[last] != r {
		i := slices.Index(f.requests, r)
		copy(f.requests[i:], f.requests[i+1:])
		f.requests[last] = r
	}
	f.requests = f.requests[:last]
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// reorderUntil states that copies may arrive in any order for some time, after a slow request or the crash of a broker.
func (f *inFlight) reorderUntil(t time.Time) {
	if f.reordered.Before(t) {
		f.reordered = t
	}
}

// mayReorder reports whether copies may arrive in any order when a request in flight has its response. That is so also while a
// client may have given up on it, or on another one.
func (f *inFlight) mayReorder(own *request) bool {
	now := own.responded
	if own.slow || f.searching > 0 || !f.reordered.IsZero() && now.Before(f.reordered) {
		return true
	}
	if len(f.requests) == 1 || now.Sub(f.requests[0].at) < time.Millisecond {
		return false
	}
	return slices.ContainsFunc(f.requests, func(r *request) bool { return now.Sub(r.at) >= r.patience || !r.req.Conn.ClosedDuringWait().IsZero() })
}

// awaitsResponse reports whether a transaction has a batch in flight, and no retry of that batch was acknowledged.
func (f *inFlight) awaitsResponse(x *verdict.Transaction) bool {
	return slices.ContainsFunc(f.requests, func(r *request) bool { return r.txn == x && r.sent != nil && r.sent.acknowledged == 0 })
}

// topics counts the records for each topic in the requests up to a number.
func (f *inFlight) topics(upTo uint64) map[string]int {
	n := make(map[string]int)
	for _, r := range f.requests {
		for i := range r.req.Batches {
			if b := &r.req.Batches[i]; b.Topic != "" && r.number <= upTo {
				n[b.Topic] += int(max(b.Header.NumRecords, 1))
			}
		}
	}
	return n
}

// AwaitInFlight waits until the requests that are in flight now have ended, for inFlightTime
// at most. It returns the number of the newest request.
func (j *Journal) AwaitInFlight(ctx context.Context) (upTo uint64) {
	ctx, cancel := context.WithTimeout(ctx, inFlightTime)
	defer cancel()
	j.mu.Lock()
	defer j.mu.Unlock()
	f := &j.inFlight
	upTo = f.last
	j.awaitLocked(ctx, func() bool { return len(f.requests) > 0 && f.requests[0].number <= upTo })
	return upTo
}

// AwaitResults waits until the results of all Produce requests are known, see judgeLater.
func (j *Journal) AwaitResults(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.awaitLocked(ctx, func() bool { return j.inFlight.searching > 0 })
}

// awaitLocked waits until ongoing returns false. It asks again whenever a request has ended.
func (j *Journal) awaitLocked(ctx context.Context, ongoing func() bool) {
	for f := &j.inFlight; ctx.Err() == nil && ongoing(); {
		if f.changed == nil {
			f.changed = make(chan struct{})
		}
		changed := f.changed
		j.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		j.mu.Lock()
	}
}
