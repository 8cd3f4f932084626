package process

import (
	"bytes"
	"strings"
	"testing"
)

func TestTail(t *testing.T) {
	var out Tail
	for range 3 {
		out.Write(bytes.Repeat([]byte("x"), tailSize)) //nolint:errcheck // it cannot fail
	}
	out.Write([]byte("the end")) //nolint:errcheck // it cannot fail
	if s := out.String(); len(s) != tailSize || !strings.HasSuffix(s, "xthe end") {
		t.Errorf("got %d bytes that end with %q", len(s), s[max(0, len(s)-10):])
	}
}
