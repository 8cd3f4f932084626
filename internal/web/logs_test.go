package web

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// loggedCalls records the last call, and fails for the topic "plain".
type loggedCalls struct{ last string }

func (l *loggedCalls) call(topic, what string) error {
	if l.last = what + " " + topic; topic == "plain" {
		return errors.New("not possible")
	}
	return nil
}

func (l *loggedCalls) Compact(topic string) error         { return l.call(topic, "compact") }
func (l *loggedCalls) ExpireProducers(topic string) error { return l.call(topic, "producers") }
func (l *loggedCalls) ExpireRecords(topic string, after time.Duration) error {
	return l.call(topic, fmt.Sprint("records after ", after))
}

// TestLogs also compares each response with openapi.yaml.
func TestLogs(t *testing.T) {
	h := newHarness(t)
	h.server.o.Topics = func() []Topic { return []Topic{{Name: "prices"}, {Name: "plain"}} }
	h.server.o.HasTopic = func(name string) bool { return name == "prices" || name == "plain" }
	for path, want := range map[string]string{
		"prices/compact": "204 compact prices", "plain/compact": "409 compact plain", "other/compact": "404 ",
		"prices/expire-producers": "204 producers prices", "plain/expire-producers": "409 producers plain",
		"prices/expire-records": "204 records after 0s prices", "plain/expire-records?after=2h": "409 records after 2h0m0s plain",
		"prices/expire-records?after=-1s": "400 ",
	} {
		calls := &loggedCalls{}
		h.server.o.Logs = calls
		w := h.do(httpCall{method: "POST", path: "/topics/" + path})
		if got := fmt.Sprint(w.Code, " ", calls.last); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
