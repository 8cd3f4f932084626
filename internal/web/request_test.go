package web

import (
	"strings"
	"testing"
)

func TestAccepts(t *testing.T) {
	h := newHarness(t)
	for accept, want := range map[string]string{
		"": typeJSON, "*/*": typeJSON, "application/json, text/plain, */*": typeJSON, "text/html": typeJSON,
		"text/plain": "text/plain; charset=utf-8", "text/html, text/plain;q=0.5": "text/plain; charset=utf-8",
	} {
		w := h.do(httpCall{method: "GET", path: "/verdict", header: map[string]string{"Accept": accept}})
		if got := w.Header().Get("Content-Type"); got != want {
			t.Errorf("Accept %q: got Content-Type %q, want %q", accept, got, want)
		}
	}
}

func TestRuleAsEditorsSaveIt(t *testing.T) {
	h := newHarness(t)
	for _, body := range []string{"\ufeffdrop after produce\r\n", "\xff\xfe" + strings.Join(strings.Split(`{"rule": "drop after produce"}`, ""), "\x00") + "\x00"} {
		if got := decode[Rule](t, h.do(postFault("text/plain", body))); got.Text != "drop after produce" {
			t.Errorf("%q: got %+v", body, got)
		}
	}
	wantError(t, h.do(postFault("text/plain", `{"rule": "drop after produce client=b`+"\xfc"+`ro"}`)), 400,
		Error{Message: "invalid body: line 1: the text is not UTF-8: save it as UTF-8"})
}
