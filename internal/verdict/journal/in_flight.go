package journal

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// inFlightTime is how long a verdict waits for the requests in flight.
const inFlightTime = time.Second

// A request is a request in flight, with its response. The topics of its batches may be read
// under the journal's lock.
type request struct {
	arrival
	number   uint64 // counts from 1, in the order of arrival
	req      *wire.Request
	state    *state   // when it arrived
	recorded bool     // it is in the history
	deleted  []string // topics that were deleted since
	acks     int16
	txnID    string // of a Produce request

	// What arrive found for the last batch, see deliveries.findLocked.
	partition *partition
	sent      *sentBatch

	status      ResponseStatus
	responded   time.Time
	late        bool   // the client may have given up before
	crashed     bool   // its broker has crashed
	undisturbed bool   // no fault rule has delayed it or an earlier response
	slowRule    string // that delayed or dropped the response, or an earlier one
}

// inFlight has the Produce requests and the transactional ones that are being handled.
type inFlight struct {
	requests  []*request    // in the order of arrival; after the last one are others for reuse
	last      uint64        // number of the newest request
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

// exchange returns the facts about the request and its response.
func (r *request) exchange(response *ClientResponse, rule string) facts.Exchange {
	produce, isProduce := r.req.Body.(*kmsg.ProduceRequest)
	return facts.Exchange{
		Request: r.number, Client: r.req.Client, Software: r.req.Software, Connection: r.req.Conn.ID, Arrived: r.at, Responded: r.responded,
		Response: responseOf(response), Code: response.Code, Rule: rule, WeakAcks: isProduce && produce.Acks != wire.AcksAll,
	}
}

// txnRequests returns the transactional requests of a state that have no response yet.
func (f *inFlight) txnRequests(s *state, now time.Time) (all []facts.TxnRequest) {
	for _, r := range f.requests {
		if fact := txnRequestOf(r.req.Body); fact.TxnID != "" && r.state == s && !r.recorded {
			fact.Exchange = facts.Exchange{Request: r.number, Client: r.req.Client, Connection: r.req.Conn.ID, Arrived: r.at, Responded: now}
			all = append(all, fact)
		}
	}
	return all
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

func (j *Journal) newestRequest() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.inFlight.last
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
