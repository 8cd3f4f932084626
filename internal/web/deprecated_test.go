package web

import (
	"net/http"
	"testing"
)

func TestDeprecatedSentence(t *testing.T) {
	for body, want := range map[string]int{
		`{"sentence": "drop after produce"}`:                                http.StatusCreated,
		`{"sentence": "drop after produce", "rule": "drop before produce"}`: http.StatusBadRequest,
		`{"sentence": null}`:                                                http.StatusBadRequest,
	} {
		if w := newHarness(t).do(httpCall{method: "POST", path: "/faults", body: body}); w.Code != want {
			t.Errorf("POST /faults with %s: status %d, want %d", body, w.Code, want)
		}
	}
}
