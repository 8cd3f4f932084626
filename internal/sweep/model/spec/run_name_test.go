package spec

import (
	"strings"
	"testing"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
)

func TestRunName(t *testing.T) {
	for range 100 {
		if name := NewRunName(); !unicode.IsLower(rune(name[0])) || text.NeedsShellQuotes(name) {
			t.Fatalf("%q cannot name a database", name)
		} else if !strings.ContainsAny(name, "0123456789") {
			t.Fatalf("%q has no digit, so it would be a part of the shape of a call", name)
		}
	}
}
