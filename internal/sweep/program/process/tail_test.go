package process

import (
	"bytes"
	"strings"
	"testing"
)

func TestTail(t *testing.T) {
	var out Tail
	for range 3 {
		out.Write(bytes.Repeat([]byte("x"), tailSize)) // it cannot fail
	}
	out.Write([]byte("the end")) // it cannot fail
	if s := out.String(); len(s) != tailSize || !strings.HasSuffix(s, "xthe end") {
		t.Errorf("got %d bytes that end with %q", len(s), s[max(0, len(s)-10):])
	}
}

func TestTailWithoutColours(t *testing.T) {
	var out Tail
	for _, part := range []string{"\x1b[3", "1mERROR\x1b[0m no table\n"} {
		out.Write([]byte(part)) // it cannot fail
	}
	if s := out.String(); s != "ERROR no table\n" {
		t.Errorf("got %q", s)
	}
}

func TestTailCutsNoAddress(t *testing.T) {
	const line = "127.0.0.1:9092 refused\n"
	for pad := range len(line) {
		var out Tail
		out.Write([]byte(strings.Repeat(line, tailSize) + strings.Repeat(" ", pad))) // it cannot fail
		if first := strings.Fields(out.String())[0]; first != "127.0.0.1:9092" && first != "refused" {
			t.Errorf("with %d more bytes, it begins with %q", pad, first)
		}
	}
}
