package main

import (
	"testing"
)

func TestShorten(t *testing.T) {
	for columns, want := range map[int]string{0: "a läng line", 11: "a läng line", 5: "a lä…"} {
		if got := fitWidth("a läng line", columns); got != want {
			t.Errorf("%d columns: got %q, want %q", columns, got, want)
		}
	}
}
