//go:build unix

package stage

import (
	"strings"
	"testing"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
)

func TestExpand(t *testing.T) {
	values := map[string]string{"port": "15000", "dir": "/my files", "port:http": "15001"}
	value := func(name string) (string, bool) { v, ok := values[name]; return v, ok }
	for text, want := range map[string]string{
		"{port} {port:http}":          "15000 15001",
		"${port} {other} {} {{port}}": "${port} {other} {} {15000}",
		`{"dir": "{dir}"}`:            `{"dir": "/my files"}`,
	} {
		if got, _ := expandCommand([]string{text}, value); got[0] != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestRunName(t *testing.T) {
	for range 100 {
		if name := NewRunName(); !unicode.IsLower(rune(name[0])) || text.NeedsShellQuotes(name) {
			t.Fatalf("%q cannot name a database", name)
		} else if !strings.ContainsAny(name, "0123456789") {
			t.Fatalf("%q has no digit, so it would be a part of the shape of a call", name)
		}
	}
}

func TestNamedPorts(t *testing.T) {
	v := &Variables{status: newStatus(t.Context()), config: &Config{Managed: true, Setup: "cache --port {port:cache} &"}, ports: map[string]int{}}
	for text, isShared := range map[string]bool{"{port}": true, "{port:cache}": true, "{port:http}": false} {
		if first, second := v.Expand(text, 1), v.Expand(text, 2); first == text || (first == second) != isShared || v.Expand(text, 0) != first {
			t.Errorf("%s is %s and %s in the two instances", text, first, second)
		}
	}
	if text := "{port:8080} {instance}"; v.Expand(text, 1) != text {
		t.Errorf("%s has become %s", text, v.Expand(text, 1))
	}
}
