package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

func TestRecords(t *testing.T) {
	h := newHarness(t)
	if got := h.get("/records/orders").Body.String(); got != "[]\n" {
		t.Errorf("got %s for an empty topic", got)
	}
	h.produce(batch{topic: "orders", records: 3})
	records := decode[[]readback.Record](t, h.get("/records/orders"))
	if len(records) != 3 || string(records[2].Key) != "o-2" || records[2].Offset != 2 {
		t.Errorf("got %+v", records)
	}
	if got := decode[[]Topic](t, h.get("/topics")); len(got) != 2 {
		t.Errorf("got topics %+v", got)
	}
	wantError(t, h.get("/records/order"), 404, Error{Message: `there is no topic "order"`, Suggestion: "orders"})
	wantError(t, h.get("/records/orders?committed=maybe"), 400, Error{Message: `invalid committed "maybe"`, Want: "true or false"})
}

func TestWriteRecords(t *testing.T) {
	h := newHarness(t)
	post := func(topic, body string) httpCall {
		return httpCall{method: "POST", path: "/records/" + topic, body: body}
	}
	w := h.do(post("orders", `[{"key": "o-1", "value": {"base64": "/w=="}}, {"partition": 1, "value": null}]`))
	if w.Code != http.StatusCreated {
		t.Fatalf("got status %d: %s", w.Code, w.Body)
	}
	records := decode[[]readback.Record](t, w)
	if len(records) != 2 || records[0].Partition != -1 || string(records[0].Value) != "\xff" || records[1].Partition != 1 || records[1].Value != nil {
		t.Errorf("got %+v", records)
	}
	wantError(t, h.do(post("audit", "[]")), 409, Error{Message: "the records cannot be written: it is not orders"})
	wantError(t, h.do(post("orders", `[{"value": "a"}] [{"value": "b"}]`)), 400, Error{
		Message: "invalid records: line 1: there is more text after the list", Want: wantRecords,
	})
	wantError(t, h.do(post("orders", "[{\"value\": \"M\xfcller\"}]")), 400, Error{Message: "invalid records: line 1: the text is not UTF-8: save it as UTF-8"})
	wantError(t, h.do(post("orders", strings.Repeat(" ", maxRecordsBody+1))), 413, Error{Message: "the body is larger than 16777216 bytes"})
}

func TestRecordsQuery(t *testing.T) {
	h := newHarness(t)
	for partition := range int32(2) {
		h.produce(batch{topic: "orders", partition: partition, records: 6})
		h.produce(batch{topic: "orders", partition: partition, first: 6, records: 6})
	}
	for query, want := range map[string]string{
		"partition=1&offset=10":             "1:10 1:11",
		"partition=0&offset=4&limit=3":      "0:4 0:5 0:6",
		"offset=-1":                         "0:11 1:11",
		"partition=1&offset=-99&limit=1":    "1:0",
		"contains=o-1":                      "0:1 0:10 0:11 1:1 1:10 1:11",
		"contains=o-1&offset=5&limit=3":     "0:10 0:11 1:10",
		"contains=an+order&offset=11":       "0:11 1:11",
		"partition=0&offset=12":             "",
		"partition=0&contains=nothing+here": "",
	} {
		var got []string
		for _, r := range decode[[]readback.Record](t, h.get("/records/orders?"+query)) {
			got = append(got, fmt.Sprintf("%d:%d", r.Partition, r.Offset))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	wantError(t, h.get("/records/orders?partition=2"), http.StatusNotFound, Error{Message: "there is no partition orders-2"})
	wantError(t, h.get("/records/orders?limit=-1"), http.StatusBadRequest, Error{Message: `invalid limit "-1"`, Want: "a number"})
}
