package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sort"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

const (
	// heartbeat is the interval of comments in a stream without events. Without them, proxies
	// and browsers would close the connection.
	heartbeat = 15 * time.Second

	// streamTimeout is how long a write may take. A client that does not read is disconnected,
	// and can reconnect with Last-Event-ID.
	streamTimeout = 30 * time.Second

	// streamBufferSize is how much is buffered while more events are waiting, in bytes.
	streamBufferSize = 64 << 10

	// retryInterval is when a browser reconnects.
	retryInterval = time.Second
)

// A stream sends events to one client, as server-sent events:
//
//	id: 41
//	event: batch
//	data: {"number":41, ...}
//
// The event types are batch and request; missed, with the number of events that are no longer
// stored; and reset, after which numbers start again at 1.
type stream struct {
	query eventsQuery
	ctx   context.Context
	w     http.ResponseWriter
	rc    *http.ResponseController
	buf   bytes.Buffer
	last  uint64 // the number of the last event sent
}

// stream sends the stored events that a client has not got yet, and then new events until ctx ends or
// the client stops reading.
func (s *Server) stream(ctx context.Context, w http.ResponseWriter, q *eventsQuery) error {
	st := &stream{query: *q, ctx: ctx, w: w, rc: http.NewResponseController(w), last: q.since}
	// The deadline ends a write that is blocked.
	defer context.AfterFunc(ctx, func() {
		st.rc.SetWriteDeadline(time.Now()) // test servers do not support it
	})()
	incoming := s.o.Journal.Subscribe(ctx)
	stored := s.o.Journal.Events()
	fmt.Fprintf(&st.buf, "retry: %d\n\n", retryInterval.Milliseconds())
	events, reset := eventsSince(stored, q.since)
	if reset {
		st.reset()
	}
	if newest := q.newest(events); len(newest) < len(events) {
		events, st.last = newest, newest[0].Number-1
	}
	for i := range events {
		if err := st.add(&events[i]); err != nil {
			return err
		}
	}
	if err := st.flush(); err != nil {
		return err
	}
	return st.follow(incoming, sentEvents(stored))
}

// follow sends new events, except those that were sent already.
func (st *stream) follow(incoming <-chan journal.Event, sent sentEvents) error {
	ticker := time.NewTicker(heartbeat)
	defer ticker.Stop()
	for {
		select {
		case e, ok := <-incoming:
			if !ok {
				return st.ctx.Err()
			}
			if sent.has(&e) {
				continue
			}
			sent = nil // all further events are new
			if err := st.add(&e); err != nil {
				return err
			}
			if len(incoming) > 0 {
				continue
			}
		case <-ticker.C:
			st.buf.WriteString(": heartbeat\n\n")
		}
		if err := st.flush(); err != nil {
			return err
		}
	}
}

// add buffers an event. Before it, it buffers a missed event if the numbers have a gap.
func (st *stream) add(e *journal.Event) error {
	if e.Kind == journal.KindReset {
		st.reset()
		return nil
	}
	if missed := e.Number - st.last - 1; missed > 0 {
		fmt.Fprintf(&st.buf, "event: missed\ndata: {\"missed\":%d}\n\n", missed)
	}
	st.last = e.Number
	if !st.query.matches(e) {
		return nil
	}
	e.Missed = 0 // replaced by the event above
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	fmt.Fprintf(&st.buf, "id: %d\nevent: %s\ndata: %s\n\n", e.Number, e.Kind, data)
	if st.buf.Len() < streamBufferSize {
		return nil
	}
	return st.flush()
}

func (st *stream) reset() {
	st.last = 0
	st.buf.WriteString("event: reset\ndata: {}\n\n")
}

// flush sends the buffer.
func (st *stream) flush() error {
	st.rc.SetWriteDeadline(time.Now().Add(streamTimeout)) // test servers do not support it
	if err := st.ctx.Err(); err != nil {
		return err // ctx ended before the deadline was set
	}
	if _, err := st.w.Write(st.buf.Bytes()); err != nil {
		return err
	}
	st.buf.Reset()
	return st.rc.Flush()
}

// sentEvents are the stored events that a stream began with. Events between Subscribe and Events
// arrive a second time, because both have them.
type sentEvents []journal.Event

// has compares number and time, because numbers start again after a reset.
func (r sentEvents) has(e *journal.Event) bool {
	if e.Kind == journal.KindReset {
		return false
	}
	i := sort.Search(len(r), func(i int) bool { return r[i].Number >= e.Number })
	if i == len(r) {
		return false
	}
	if r[i].Number == e.Number {
		return r[i].Time.Equal(e.Time)
	}
	return !e.Time.After(r[len(r)-1].Time) // it was no longer stored
}
