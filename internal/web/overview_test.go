package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/web/overview"
)

func TestOverview(t *testing.T) {
	h := newHarness(t)
	h.produceMuch()
	for query, want := range map[string]string{
		"":                           "orders-1 nowhere-0 audit-1 audit-0 orders-0 InitProducerId",
		"?topic=audit":               "audit-1 audit-0",
		"?until=7&final=true":        "audit-0 orders-0",
		"?topic=other&feature=other": "",
	} {
		names := map[string]bool{}
		for _, row := range decode[overview.Overview](t, h.get("/overview"+query)).List.Rows {
			names[row.Name] = true
		}
		for _, name := range strings.Fields(want) {
			if !names[name] {
				t.Errorf("%q does not list %s", query, name)
			}
		}
		if len(names) != len(strings.Fields(want)) {
			t.Errorf("%q lists %v, want %s", query, names, want)
		}
	}
	for _, query := range []string{"until=x", "findings=-1", "notable=maybe", "wait=x"} {
		if got := h.get("/overview?" + query).Code; got != http.StatusBadRequest {
			t.Errorf("%q got the status %d", query, got)
		}
	}
}

// A rule that never fired fails the final verdict, although each topic is exactly once.
func TestOverviewOfFailedRun(t *testing.T) {
	h := newHarness(t)
	h.addRule("disconnect after produce topic=order")
	h.produce(batch{topic: "orders", records: 1})
	o := decode[overview.Overview](t, h.get("/overview?final=true"))
	if o.Headline.Look != "bad" || len(o.Todo) != 1 || !strings.Contains(o.Todo[0].Text, "disconnect after produce topic=order") {
		t.Errorf("got %v: %v", o.Headline, o.Todo)
	}
}
