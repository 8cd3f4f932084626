package web

import (
	"net/http"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/google/go-cmp/cmp"
)

func TestListEvents(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	for _, c := range []struct {
		name string
		call httpCall
		want int // index of the first event
	}{
		{"follow=false", httpCall{path: "/events?follow=false"}, 0},
		{"Accept", httpCall{path: "/events", header: map[string]string{"Accept": "application/json, text/plain, */*"}}, 0},
		{"since", httpCall{path: "/events?follow=false&since=3"}, 3},
		{"since the newest", httpCall{path: "/events?follow=false&since=7"}, 7},
		{"since before a reset", httpCall{path: "/events?follow=false&since=8"}, 0},
		{"Last-Event-ID", httpCall{path: "/events?follow=false&since=1", header: map[string]string{"Last-Event-ID": "5"}}, 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.call.method = "GET"
			got := decode[[]journal.Event](t, h.do(c.call))
			if diff := cmp.Diff(h.journal.Events()[c.want:], got); diff != "" {
				t.Errorf("the events differ (-want +got):\n%s", diff)
			}
		})
	}
	t.Run("no events", func(t *testing.T) {
		if body := newHarness(t).get("/events?follow=false").Body.String(); body != "[]\n" {
			t.Errorf("got %q", body)
		}
	})
}

func TestFilterEvents(t *testing.T) {
	h := newHarness(t)
	h.produceExamples() // 1 to 6 to orders, 7 to audit; a rule fires on 2
	for query, want := range map[string][]uint64{
		"topic=audit": {7}, "topic=orders&limit=2": {5, 6}, "client=orders-app&faults-only=true": {2}, "faults-only=true&limit=5": {2},
		"topic=orders&since=4": {5, 6}, "client=nobody": nil, "limit=100": {1, 2, 3, 4, 5, 6, 7},
	} {
		var got []uint64
		for _, e := range decode[[]journal.Event](t, h.get("/events?follow=false&"+query)) {
			got = append(got, e.Number)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got events %v, want %v", query, got, want)
		}
	}
}

func TestEventsErrors(t *testing.T) {
	h := newHarness(t)
	const want = "the number of the last event that you have, or 0"
	wantError(t, h.get("/events?since=-1"), 400, Error{Message: `invalid since "-1"`, Want: want})
	wantError(t, h.get("/events?since="), 400, Error{Message: `invalid since ""`, Want: want})
	wantError(t, h.get("/events?limit=0"), 400, Error{Message: `invalid limit "0"`, Want: "a number from 1 on"})
	wantError(t, h.get("/events?follow=maybe"), 400, Error{Message: `invalid follow "maybe"`, Want: "true or false"})
	w := h.do(httpCall{method: "GET", path: "/events", header: map[string]string{"Last-Event-ID": "last"}})
	wantError(t, w, 400, Error{Message: `invalid Last-Event-ID "last"`, Want: want})

	for range maxStreams {
		h.server.streams <- struct{}{}
	}
	wantError(t, h.get("/events"), http.StatusServiceUnavailable, Error{
		Message: "too many event streams: 64 are open", Want: "GET /events?follow=false",
	})
	if w := h.get("/events?follow=false"); w.Code != http.StatusOK {
		t.Errorf("got status %d for a list", w.Code)
	}
}
