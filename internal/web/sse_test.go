package web

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An eventReader reads server-sent events.
type eventReader struct {
	t    testing.TB
	resp *http.Response
	r    *bufio.Reader
}

// follow opens an event stream.
func follow(t testing.TB, c net.Conn, path string, headers ...string) *eventReader {
	t.Helper()
	lines := append([]string{"GET " + path + " HTTP/1.1", "Host: localhost"}, headers...)
	if _, err := fmt.Fprintf(c, "%s\r\n\r\n", strings.Join(lines, "\r\n")); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	return &eventReader{t: t, resp: resp, r: bufio.NewReader(resp.Body)}
}

// A message is one server-sent event, or a comment.
type message struct{ id, event, data, comment, retry string }

func (r *eventReader) next() (m message, err error) {
	for {
		line, err := r.r.ReadString('\n')
		if err != nil {
			return m, err
		}
		if line = strings.TrimSuffix(line, "\n"); line == "" {
			return m, nil
		}
		field, value, _ := strings.Cut(line, ":")
		value = strings.TrimPrefix(value, " ")
		switch field {
		case "id":
			m.id = value
		case "event":
			m.event = value
		case "data":
			m.data = value
		case "retry":
			m.retry = value
		case "":
			m.comment = value
		default:
			r.t.Errorf("unknown field in %q", line)
		}
	}
}

// want compares the next messages with the format of message.String.
func (r *eventReader) want(all ...string) {
	r.t.Helper()
	for _, want := range all {
		m, err := r.next()
		if err != nil {
			r.t.Fatalf("got error %v, want %q", err, want)
		}
		if got := m.String(); got != want {
			r.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func (m message) String() string {
	switch {
	case m.comment != "":
		return ": " + m.comment
	case m.retry != "":
		return "retry " + m.retry
	case m.event == "missed":
		return "missed " + m.data
	case m.event == "reset":
		return "reset"
	}
	return m.event + " " + m.id
}

func TestStreamFilter(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		h.produceExamples()
		r := follow(t, l.dial(), "/events?topic=orders&limit=2")
		r.want("retry 1000", "batch 5", "batch 6")
		h.produceNonidempotent(2) // to audit
		h.produce(batch{topic: "orders", records: 1})
		r.want("batch 10")
	})
}

func TestStream(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		h.produceExamples()
		r := follow(t, l.dial(), "/events")
		if got := r.resp.Header.Get("Content-Type"); got != typeStream {
			t.Errorf("got Content-Type %q", got)
		}
		r.want("retry 1000", "batch 1", "batch 2", "batch 3", "batch 4", "batch 5", "batch 6", "batch 7")
		h.addRule("error 14 before init_producer_id")
		h.request(kmsg.NewPtrInitProducerIDRequest())
		h.produceNonidempotent(1)
		r.want("request 8", "batch 9")
	})
}

func TestStreamData(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		h.produceExamples()
		r := follow(t, l.dial(), "/events?since=1")
		r.want("retry 1000")
		m, err := r.next()
		if err != nil {
			t.Fatal(err)
		}
		var got journal.Event
		if err := json.Unmarshal([]byte(m.data), &got); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(h.journal.Events()[1], got); diff != "" {
			t.Errorf("the event differs (-want +got):\n%s", diff)
		}
		var raw any
		if err := json.Unmarshal([]byte(m.data), &raw); err != nil {
			t.Fatal(err)
		}
		root, _ := openAPI()
		if err := root.get("components", "schemas", "Event").validate(raw); err != nil {
			t.Error(err)
		}
	})
}

func TestStreamResume(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		h.produceExamples()
		follow(t, l.dial(), "/events?since=5").want("retry 1000", "batch 6", "batch 7")
		follow(t, l.dial(), "/events?since=6&follow=true", "Accept: application/json").want("retry 1000", "batch 7")
		r := follow(t, l.dial(), "/events?since=0", "Last-Event-ID: 6")
		r.want("retry 1000", "batch 7")
		h.produceNonidempotent(1)
		r.want("batch 8")
	})
}

func TestStreamAfterReset(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		h.produceExamples()
		r := follow(t, l.dial(), "/events?since=6")
		r.want("retry 1000", "batch 7")
		time.Sleep(time.Millisecond) // events with the same number and time count as the same
		h.journal.Reset()
		r.want("reset") // before the next event
		h.produceNonidempotent(2)
		r.want("batch 1", "batch 2")
		follow(t, l.dial(), "/events", "Last-Event-ID: 7").want("retry 1000", "reset", "batch 1", "batch 2")
	})
}

func TestStreamSlowReaderGetsReset(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		r := follow(t, l.dial(), "/events")
		r.want("retry 1000")
		h.produceNonidempotent(5000) // while the client does not read
		h.journal.Reset()
		for {
			m, err := r.next()
			if err != nil || m.comment != "" {
				t.Fatalf("got %v and error %v, want the reset", m, err)
			}
			if m.event == "reset" {
				return
			}
		}
	})
}

func TestStreamMissedEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarnessWith(t, journal.Options{RecentEvents: 3})
		l := h.serve()
		h.produceNonidempotent(10)
		r := follow(t, l.dial(), "/events?since=2")
		r.want("retry 1000", `missed {"missed":5}`, "batch 8", "batch 9", "batch 10")
		h.produceNonidempotent(1)
		r.want("batch 11")
	})
}

func TestStreamHeartbeat(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		r := follow(t, l.dial(), "/events")
		r.want("retry 1000")
		start := time.Now()
		for i := range 40 { // longer than writeTimeout
			r.want(": heartbeat")
			if got, want := time.Since(start), time.Duration(i+1)*heartbeat; got != want {
				t.Fatalf("got heartbeat %d after %v, want %v", i+1, got, want)
			}
		}
		h.produceNonidempotent(1)
		r.want("batch 1")
	})
}

func TestStreamSlowReader(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		r := follow(t, l.dial(), "/events")
		r.want("retry 1000")
		const produced = 5000
		h.produceNonidempotent(produced) // while the client does not read
		next, missed := uint64(1), uint64(0)
		for next <= produced+1 {
			m, err := r.next()
			if err != nil {
				t.Fatalf("the stream ended before event %d: %v", next, err)
			}
			if m.comment != "" { // the stream is idle, and the next event reports the gap
				h.produceNonidempotent(1)
				continue
			}
			var got struct{ Number, Missed uint64 }
			if err := json.Unmarshal([]byte(m.data), &got); err != nil {
				t.Fatalf("%v: %v", m, err)
			}
			switch {
			case m.event == "missed":
				next, missed = next+got.Missed, missed+got.Missed
			case got.Number != next || got.Missed != 0:
				t.Fatalf("got event %d with %d missed, want event %d", got.Number, got.Missed, next)
			default:
				next++
			}
		}
		if missed == 0 || missed > produced {
			t.Errorf("%d of %d events were missed", missed, produced)
		}
	})
}

func TestStreamTimeout(t *testing.T) {
	inBubble(t, func(t *testing.T, h *harness, l *memListener) {
		follow(t, l.dial(), "/events").want("retry 1000")
		h.produceNonidempotent(1)
		synctest.Wait() // the server writes, and the client does not read
		if len(h.server.streams) != 1 {
			t.Fatalf("got %d open streams, want 1", len(h.server.streams))
		}
		time.Sleep(streamTimeout)
		synctest.Wait()
		if len(h.server.streams) != 0 {
			t.Error("the stream is still open")
		}
	})
}

func TestStreamShutdown(t *testing.T) {
	for name, reads := range map[string]bool{"client reads": true, "client does not read": false} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, h *harness, l *memListener) {
				r := follow(t, l.dial(), "/events")
				r.want("retry 1000")
				if !reads {
					h.produceNonidempotent(1)
					synctest.Wait() // the server is blocked in a write
				}
				start := time.Now()
				go func() {
					for reads {
						if _, err := r.next(); err != nil {
							return
						}
					}
				}()
				if err := h.server.Shutdown(t.Context()); err != nil {
					t.Errorf("Shutdown: %v", err)
				}
				if took := time.Since(start); took > time.Second {
					t.Errorf("Shutdown took %v", took)
				}
			})
		})
	}
}

// TestStreamSendsEventsOnce has events that are both stored and incoming.
func TestStreamSendsEventsOnce(t *testing.T) {
	h := newHarness(t)
	h.produceNonidempotent(4)
	stored := h.journal.Events()
	incoming := make(chan journal.Event, len(stored))
	for _, e := range stored[1:] {
		incoming <- e
	}
	close(incoming)
	w := httptest.NewRecorder()
	st := &stream{ctx: t.Context(), w: w, rc: http.NewResponseController(w), last: 3}
	if err := st.follow(incoming, stored[:3]); err != nil {
		t.Error(err)
	}
	if got := strings.Count(w.Body.String(), "id: "); got != 1 || !strings.HasPrefix(w.Body.String(), "id: 4\n") {
		t.Errorf("got\n%s\nwant only event 4", w.Body)
	}
}

func TestSentEvents(t *testing.T) {
	at := time.Unix(1000, 0)
	event := func(number uint64, seconds int) *journal.Event {
		return &journal.Event{Number: number, Time: at.Add(time.Duration(seconds) * time.Second)}
	}
	sent := sentEvents{*event(1, 0), *event(5, 5), *event(6, 6)}
	for _, c := range []struct {
		name string
		e    *journal.Event
		want bool
	}{
		{"sent", event(5, 5), true},
		{"new", event(7, 7), false},
		{"same number after a reset", event(1, 9), false},
		{"no longer stored", event(3, 3), true},
		{"number of an event that was not stored, after a reset", event(3, 9), false},
	} {
		if got := sent.has(c.e); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
	if sentEvents(nil).has(event(1, 0)) {
		t.Error("got true without sent events")
	}
}
