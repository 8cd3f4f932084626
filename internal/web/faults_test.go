package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

const loseEveryAck = "disconnect after produce attempt=1 times=all"

// postFault returns a request that adds a rule.
func postFault(contentType, body string) httpCall {
	return httpCall{method: "POST", path: "/faults", body: body, header: map[string]string{"Content-Type": contentType}}
}

func TestAddFault(t *testing.T) {
	for _, c := range []struct{ contentType, body string }{
		{"text/plain", "  disconnect  after produce times=all attempt=1\n"},
		{"text/plain; charset=utf-8", loseEveryAck},
		{"application/x-www-form-urlencoded", loseEveryAck}, // curl -d
		{"", "\n{\"rule\": \"" + loseEveryAck + "\"}"},
		{"application/json", `{"rule": "Disconnect after Produce attempt=1..1 times=all"}`},
	} {
		t.Run(c.contentType, func(t *testing.T) {
			h := newHarness(t)
			w := h.do(postFault(c.contentType, c.body))
			if w.Code != http.StatusCreated {
				t.Fatalf("got status %d: %s", w.Code, w.Body)
			}
			rule, _ := fault.Parse(loseEveryAck)
			want := Rule{Text: loseEveryAck, Description: rule.Describe()}
			if got := decode[Rule](t, w); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
			if rules := h.faults.Status(); len(rules) != 1 || rules[0].Rule.String() != loseEveryAck {
				t.Errorf("the broker has the rules %v", rules)
			}
			removed := h.do(httpCall{method: "DELETE", path: w.Header().Get("Location")})
			if removed.Code != http.StatusNoContent || len(h.faults.Status()) != 0 {
				t.Errorf("DELETE %q: got status %d", w.Header().Get("Location"), removed.Code)
			}
		})
	}
}

func TestListFaults(t *testing.T) {
	h := newHarness(t)
	if w := h.get("/faults"); w.Body.String() != "[]\n" {
		t.Errorf("got %s without rules", w.Body)
	}
	h.addRule("disconnect after produce topic=orders name=lost")
	h.addRule("error 6 before produce topic=order")
	h.produce(batch{topic: "orders", producer: 1000, records: 1})
	rules := decode[[]Rule](t, h.get("/faults"))
	if len(rules) != 2 {
		t.Fatalf("got rules %+v, want 2", rules)
	}
	first, second := rules[0], rules[1]
	if first.Name != "lost" || first.Seen != 1 || first.Matched != 1 || first.Fired != 1 || first.NearMiss != "" {
		t.Errorf("got %+v for the rule that fired", first)
	}
	if second.Text != "error NOT_LEADER_OR_FOLLOWER before produce topic=order" || second.Description == "" || second.Fired != 0 ||
		second.NearMiss == "" || second.Closest != "topic=orders" {
		t.Errorf("got %+v for the rule that did not fire", second)
	}
	savedtext.Check(t, "near miss", second.NearMiss)
}

func TestRemoveFaults(t *testing.T) {
	h := newHarness(t)
	for _, s := range []string{"drop after produce name=a.b-c", `drop before fetch client="a/b c?"`, loseEveryAck, "drop after fetch"} {
		h.addRule(s)
	}
	for _, c := range []struct {
		path string
		left int
	}{
		{"/faults/a.b-c", 3},
		{"/faults/" + url.PathEscape(`drop before fetch client="a/b c?"`), 2},
		{"/faults", 0},
		{"/faults", 0},
	} {
		if w := h.do(httpCall{method: "DELETE", path: c.path}); w.Code != http.StatusNoContent {
			t.Errorf("DELETE %s: got status %d: %s", c.path, w.Code, w.Body)
		}
		if got := len(h.faults.Status()); got != c.left {
			t.Errorf("DELETE %s: got %d rules, want %d", c.path, got, c.left)
		}
	}
}

func TestWaitFired(t *testing.T) {
	h := newHarness(t)
	h.addRule("disconnect after produce times=all name=lost")
	waiting := make(chan *httptest.ResponseRecorder)
	go func() { waiting <- h.get("/faults/lost?fired=2&wait=1h") }()
	h.produce(batch{topic: "orders", producer: 1000, records: 1})
	h.produce(batch{topic: "orders", producer: 1001, records: 1})
	if got := decode[Rule](t, <-waiting); got.Name != "lost" || got.Fired != 2 {
		t.Errorf("got %+v", got)
	}
	go func() { waiting <- h.get("/faults/lost?fired=3&wait=1h") }()
	h.server.Shutdown(t.Context())
	if w := <-waiting; w.Code != http.StatusGatewayTimeout {
		t.Errorf("got status %d after Shutdown", w.Code)
	}
	for _, c := range []struct {
		path   string
		status int
		want   Error
	}{
		{"/faults/lost?fired=3", 504, Error{Message: `fault "lost" has not fired in time, only 2 of 3 times`}},
		{"/faults/lost?fired=0", 400, Error{Message: `invalid fired "0"`, Want: "a number from 1 on"}},
		{"/faults/lost?fired=1&wait=5", 400, Error{Message: `invalid wait "5"`, Want: "a duration such as 5s"}},
	} {
		wantError(t, h.get(c.path), c.status, c.want)
	}
}

func TestReleaseFault(t *testing.T) {
	h := newHarness(t)
	h.addRule("hold before produce name=late")
	release := httpCall{method: "POST", path: "/faults/late/release"}
	wantError(t, h.do(release), 409, Error{Message: `fault "hold before produce name=late": it holds no request now`, Want: "GET /faults/NAME?fired=1&wait=30s first"})
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.produce(batch{topic: "orders", producer: 1000, records: 1})
	}()
	if got := decode[Rule](t, h.get("/faults/late?fired=1&wait=1h")); got.Held != 1 {
		t.Errorf("got %+v", got)
	}
	if w := h.do(release); w.Code != http.StatusNoContent {
		t.Errorf("got status %d: %s", w.Code, w.Body)
	}
	<-done
}

func TestFaultErrors(t *testing.T) {
	h := newHarness(t)
	h.addRule("drop after fetch name=taken")
	const wantJSON = `{"rule": "disconnect after produce attempt=1 times=all"}`
	for _, c := range []struct {
		name   string
		call   httpCall
		status int
		want   Error
	}{
		{"misspelled action", postFault("text/plain", "disconect after produce"), 400,
			Error{Message: `unknown action "disconect"`, Want: "drop, disconnect, error CODE, nack, outage DURATION, lag DURATION, hide, crash, move, kill, pause DURATION, throttle DURATION, delay DURATION, hold or observe", Suggestion: "disconnect"}},
		{"taken name", postFault("text/plain", "drop after produce name=taken"), 409,
			Error{Message: `fault "drop after produce name=taken": that name is taken by "drop after fetch name=taken"`, Want: "another name, or none"}},
		{"no cluster", postFault("text/plain", "move before produce"), 409,
			Error{Message: `fault "move before produce": it needs the brokers of a cluster`}},
		{"not JSON", postFault("application/json", "{drop"), 400,
			Error{Message: "invalid JSON: invalid character 'd' looking for beginning of object key string", Want: wantJSON}},
		{"no rule", postFault("application/json", "{}"), 400,
			Error{Message: `invalid JSON: missing field "rule"`, Want: wantJSON}},
		{"null", postFault("application/json", `{"rule":null}`), 400,
			Error{Message: `invalid JSON: missing field "rule"`, Want: wantJSON}},
		{"text after the object", postFault("application/json", `{"rule":"drop after fetch"} {}`), 400,
			Error{Message: "invalid JSON: there is text after the object", Want: wantJSON}},
		{"unknown field", postFault("application/json", `{"Rules":"drop after fetch"}`), 400,
			Error{Message: `invalid JSON: json: unknown field "Rules"`, Want: wantJSON}},
		{"too large", postFault("text/plain", strings.Repeat(" ", maxBody+1)), 413,
			Error{Message: "the body is larger than 1048576 bytes"}},
		{"removing an unknown rule", httpCall{method: "DELETE", path: "/faults/nobody"}, 404,
			Error{Message: `no such fault rule: "nobody"; in force: "drop after fetch name=taken"`, Want: "the name or the text of a rule that GET /faults lists"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h.t = t
			wantError(t, h.do(c.call), c.status, c.want)
			if n := len(h.faults.Status()); n != 1 {
				t.Errorf("got %d rules, want 1", n)
			}
		})
	}
}

func TestFaultSyntaxError(t *testing.T) {
	h := newHarness(t)
	const rule = "drop after producee"
	got := decode[Error](t, h.do(postFault("text/plain", rule)))
	_, err := fault.Parse(rule)
	if got.Syntax == nil || got.Error() != err.Error() {
		t.Errorf("got error %q, want %q", got.Error(), err)
	}
}

func TestMaxFaults(t *testing.T) {
	h := newHarness(t)
	for range fault.MaxRules {
		h.addRule("drop after fetch")
	}
	w := h.do(postFault("text/plain", "drop after fetch"))
	wantError(t, w, 409, Error{Message: fault.ErrFull.Error(), Want: "DELETE /faults first"})
}

func TestLargeFaultBody(t *testing.T) {
	h := newHarness(t)
	w := h.do(postFault("text/plain", strings.Repeat(" ", maxBody)))
	if w.Code != http.StatusBadRequest {
		t.Errorf("got status %d, want 400", w.Code)
	}
}
