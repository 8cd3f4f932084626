package web

import (
	"context"
	"fmt"
	"testing"
)

func (l *loggedCalls) CreateTopic(spec string) error { return l.call(spec, "create") }
func (l *loggedCalls) DeleteTopic(_ context.Context, topic string) error {
	return l.call(topic, "delete")
}

// TestTopicRoutes also compares each response with openapi.yaml.
func TestTopicRoutes(t *testing.T) {
	h := newHarness(t)
	type request struct{ method, path, body string }
	for call, want := range map[request]string{
		{method: "POST", path: "/topics", body: "prices:3\n"}:          "204 create prices:3",
		{method: "POST", path: "/topics", body: "plain"}:               "400 create plain",
		{method: "POST", path: "/topics", body: "orders:3"}:            "409 ",
		{method: "POST", path: "/topics", body: `{"topic": "prices"}`}: "400 ",
		{method: "POST", path: "/topics"}:                              "400 ",
		{method: "DELETE", path: "/topics/orders"}:                     "204 delete orders",
		{method: "DELETE", path: "/topics/prices"}:                     "404 ",
	} {
		calls := &loggedCalls{}
		h.server.o.TopicAdmin = calls
		w := h.do(httpCall{method: call.method, path: call.path, body: call.body})
		if got := fmt.Sprint(w.Code, " ", calls.last); got != want {
			t.Errorf("%v: got %q, want %q", call, got, want)
		}
	}
}
