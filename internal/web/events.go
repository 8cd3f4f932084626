package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sort"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// An eventsQuery has the parameters of GET /events.
type eventsQuery struct {
	since  uint64 // the number of the last event that the client has, 0 for none
	follow bool   // stream new events
	limit  int    // of stored events, the newest ones; 0 for all

	topic, client string // "" for any
	faultsOnly    bool   // only those on which a fault rule fired
}

func (q *eventsQuery) matches(e *journal.Event) bool {
	return (q.topic == "" || e.Topic == q.topic) && (q.client == "" || e.Client == q.client) && (!q.faultsOnly || len(e.Rules) > 0)
}

// newest returns the last events. As many as limit match, or all if there is no limit.
func (q *eventsQuery) newest(events []journal.Event) []journal.Event {
	found := 0
	for i := len(events) - 1; i >= 0 && q.limit > 0; i-- {
		if q.matches(&events[i]) {
			found++
		}
		if found == q.limit {
			return events[i:]
		}
	}
	return events
}

func parseEventsQuery(r *http.Request) (q eventsQuery, err error) {
	values := r.URL.Query()
	q.topic, q.client = values.Get("topic"), values.Get("client")
	if q.follow, err = parseFollow(r, values); err != nil {
		return q, err
	}
	if q.faultsOnly, err = parseBool(values, "faults-only"); err != nil {
		return q, err
	}
	if text := values.Get("limit"); text != "" {
		if q.limit, err = strconv.Atoi(text); err != nil || q.limit < 1 {
			return q, badRequest(fmt.Sprintf("invalid limit %q", text), "a number from 1 on", "")
		}
	}
	// A browser that reconnects sends the header and the original parameter. The header is newer.
	if last := r.Header.Get("Last-Event-ID"); last != "" {
		q.since, err = parseEventNumber("Last-Event-ID", last)
	} else if values.Has("since") {
		q.since, err = parseEventNumber("since", values.Get("since"))
	}
	return q, err
}

func parseEventNumber(name, text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, badRequest(fmt.Sprintf("invalid %s %q", name, text), "the number of the last event that you have, or 0", "")
	}
	return n, nil
}

// parseFollow returns the parameter follow. The default is to stream, unless the client accepts
// only JSON.
func parseFollow(r *http.Request, values url.Values) (bool, error) {
	if !values.Has("follow") {
		return accepts(r, typeStream) || !accepts(r, typeJSON), nil
	}
	return parseBool(values, "follow")
}

// events returns the stored events as JSON, or streams them and all new ones.
func (s *Server) events(w http.ResponseWriter, r *http.Request) error {
	q, err := parseEventsQuery(r)
	if err != nil {
		return err
	}
	if !q.follow {
		events, _ := eventsSince(s.o.Journal.Events(), q.since)
		events = slices.DeleteFunc(q.newest(events), func(e journal.Event) bool { return !q.matches(&e) })
		return writeJSON(w, http.StatusOK, events)
	}
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		return &Error{
			Status:  http.StatusServiceUnavailable,
			Message: fmt.Sprintf("too many event streams: %d are open", maxStreams),
			Want:    "GET /events?follow=false",
		}
	}
	w.Header().Set("Content-Type", typeStream)
	w.WriteHeader(http.StatusOK)
	if r.Method == http.MethodHead {
		return nil
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	return s.stream(ctx, w, &q)
}

// eventsSince returns the events after number since. If since is higher than any number, there was
// a reset, and it returns all events.
func eventsSince(events []journal.Event, since uint64) (rest []journal.Event, reset bool) {
	newest := uint64(0)
	if len(events) > 0 {
		newest = events[len(events)-1].Number
	}
	if since > newest {
		return events, true
	}
	return events[sort.Search(len(events), func(i int) bool { return events[i].Number > since }):], false
}
