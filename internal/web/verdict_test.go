package web

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestVerdict(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	v := decode[Verdict](t, h.get("/verdict?final=true"))
	if v.Seed != testSeed || v.State != verdict.NotExactlyOnce || len(v.Topics) != 2 {
		t.Fatalf("got %+v", v)
	}
	if audit, orders := v.Topics[0], v.Topics[1]; audit.State != verdict.ExactlyOnce || orders.Totals[verdict.Missing] != 2 {
		t.Errorf("got topics %+v", v.Topics)
	}
	v = decode[Verdict](t, h.get("/verdict?topic=audit"))
	if len(v.Topics) != 1 || v.State != verdict.ExactlyOnce || v.Topics[0].Counts.Records != 2 {
		t.Errorf("got %+v for one topic", v)
	}
}

func TestVerdictWithoutTopics(t *testing.T) {
	w := newHarness(t).get("/verdict")
	if body := w.Body.String(); !strings.Contains(body, `"topics":[]`) {
		t.Errorf("got %s", body)
	}
}

func TestPendingVerdict(t *testing.T) {
	h := newHarness(t)
	h.addRule("disconnect after produce")
	h.produce(batch{topic: "orders", producer: 1000, records: 3})
	for _, c := range []struct {
		query   string
		state   verdict.State
		pending int
	}{
		{"", verdict.Pending, 3},
		{"?wait=1ms", verdict.Pending, 3},
		{"?final=true", verdict.NotExactlyOnce, 0},
		{"?final=true&wait=1ms", verdict.NotExactlyOnce, 0},
	} {
		topic := decode[Verdict](t, h.get("/verdict"+c.query)).Topics[0]
		if topic.State != c.state || topic.Pending != c.pending {
			t.Errorf("%q gives state %s with %d records pending, want %s with %d", c.query, topic.State, topic.Pending, c.state, c.pending)
		}
	}
	go h.produce(batch{topic: "orders", producer: 1000, records: 3})
	if v := decode[Verdict](t, h.get("/verdict?wait=10s")); v.State != verdict.ExactlyOnce {
		t.Errorf("got %s after the retry", v)
	}
}

func TestFinalVerdictCallsFinish(t *testing.T) {
	h := newHarness(t)
	h.server.o.Finish = func(context.Context) { h.produce(batch{topic: "orders", records: 1}) }
	if v := decode[Verdict](t, h.get("/verdict?final=true")); len(v.Topics) != 1 {
		t.Errorf("got %+v", v)
	}
}

func TestVerdictRecords(t *testing.T) {
	h := newHarness(t)
	h.produce(batch{topic: "orders", records: 3})
	for query, want := range map[string]verdict.State{
		"?records=orders=3": verdict.ExactlyOnce, "?records=orders=2": verdict.NotExactlyOnce, "?records=orders=4": verdict.Pending,
		"?records=orders=4&final=true": verdict.NotExactlyOnce, "?records=orders=3&records=audit=1": verdict.Pending,
	} {
		if v := decode[Verdict](t, h.get("/verdict"+query)); v.State != want {
			t.Errorf("%s gives %s, want %s", query, v.State, want)
		}
	}
}

func TestVerdictOK(t *testing.T) {
	const final = "/verdict?final=true"
	h := newHarness(t)
	h.addRule("disconnect after produce")
	check := func(when, path string, want bool, unfired int) {
		t.Helper()
		if v := decode[Verdict](t, h.get(path)); v.OK != want || len(v.Unfired) != unfired {
			t.Errorf("%s: got %+v, want ok %v and %d rules", when, v, want, unfired)
		}
	}
	check("before the test", "/verdict", false, 0)
	check("without records", final, false, 1)
	h.faults.Clear()
	check("without records and rules", final, false, 0)
	check("without records, as expected", final+"&records=orders=0", true, 0)
	h.produce(batch{topic: "orders", records: 1})
	check("with a record", final, true, 0)
	h.addRule("drop before fetch")
	check("with a rule that never fired", final, false, 1)
	check("while it may still fire", "/verdict", true, 0)
}

func TestVerdictErrors(t *testing.T) {
	h := newHarness(t)
	for query, want := range map[string]Error{
		"?wait=5":         {Message: `invalid wait "5"`, Want: "a duration such as 5s"},
		"?final=maybe":    {Message: `invalid final "maybe"`, Want: "true or false"},
		"?records=orders": {Message: `invalid records "orders"`, Want: "TOPIC=N, such as orders=10"},
	} {
		wantError(t, h.get("/verdict"+query), 400, want)
	}
}

func TestVerdictText(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	h.addRule("drop before fetch")
	want := decode[Verdict](t, h.get("/verdict?final=true")).Text
	if !strings.Contains(want, "drop before fetch") || !strings.Contains(want, "FAILED") {
		t.Errorf("want the rule and the result in the field text:\n%s", want)
	}
	savedtext.Check(t, "", want)
	w := h.do(httpCall{method: "GET", path: "/verdict?final=true", header: map[string]string{"Accept": "text/plain"}})
	if got := w.Header().Get("Content-Type"); got != "text/plain; charset=utf-8" {
		t.Errorf("got type %q", got)
	}
	if got := w.Body.String(); got != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}

func TestVerdictOfUnknownTopic(t *testing.T) {
	h := newHarness(t)
	wantError(t, h.get("/verdict?topic=orders"), 404, Error{
		Message: `nothing was produced to topic "orders"`, Want: "a topic with batches; there is none yet",
	})
	h.produceExamples()
	wantError(t, h.get("/verdict?topic=audit&topic=order"), 404, Error{
		Message: `nothing was produced to topic "order"`, Want: `one of "audit", "orders"`, Suggestion: "orders",
	})
}

func TestShortList(t *testing.T) {
	names := strings.Split("abcdefghijkl", "")
	if got := shortList(names[:2]); got != `"a", "b"` {
		t.Error(got)
	}
	if got := shortList(names); !strings.HasSuffix(got, `"i", "j" and 2 more`) {
		t.Error(got)
	}
}

func TestVerdictFindings(t *testing.T) {
	h := newHarness(t)
	h.addRule(loseEveryAck)
	for n := range int32(5) {
		h.produce(batch{topic: "orders", first: n, records: 1})
		h.produce(batch{topic: "orders", first: n, records: 1})
	}
	whole := decode[Verdict](t, h.get("/verdict")).Text
	for query, want := range map[string]int{"": 5, "?findings=2": 2, "?findings=0": 0, "?findings=9": 5} {
		v := decode[Verdict](t, h.get("/verdict"+query))
		if got := len(v.Topics[0].Findings); got != want || v.Topics[0].Totals[verdict.Duplicated] != 5 || v.Text != whole {
			t.Errorf("/verdict%s has %d findings, want %d, and the text\n%s", query, got, want, v.Text)
		}
	}
	wantError(t, h.get("/verdict?findings=all"), http.StatusBadRequest, Error{Message: `invalid findings "all"`, Want: "a number from 0 on"})
}
