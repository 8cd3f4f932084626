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

func TestWrapEvent(t *testing.T) {
	const line = "#12 rdkafka/3 orders-0 producer 1000 epoch 0 sequence 0: accepted at offset 0; connection closed (disconnect after produce)"
	for columns, want := range map[int]string{
		0:  line,
		80: "#12 rdkafka/3 orders-0 producer 1000 epoch 0 sequence 0: accepted at offset 0;\n    connection closed (disconnect after produce)",
	} {
		if got := wrapEvent(line, columns); got != want {
			t.Errorf("%d columns: got %q, want %q", columns, got, want)
		}
	}
}
