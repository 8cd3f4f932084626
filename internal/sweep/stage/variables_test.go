//go:build unix

package stage

import (
	"os/exec"
	"testing"
	"unicode"
)

func TestExpand(t *testing.T) {
	values := map[string]string{"port": "15000", "dir": "/my files", "port:http": "15001"}
	value := func(name string) (string, bool) { v, ok := values[name]; return v, ok }
	for text, want := range map[string]string{
		"{port} {port:http}":          "15000 15001",
		"${port} {other} {} {{port}}": "${port} {other} {} {15000}",
		`{"dir": "{dir}"}`:            `{"dir": "/my files"}`,
	} {
		if got := expand(text, false, value); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

// TestExpandInShell lets a real shell print a value that stands without quotes, in single and in double ones.
func TestExpandInShell(t *testing.T) {
	for _, v := range []string{"plain", "my files", "postgres://a:p$w`x`@h/db?a=1&b=2;c", `it's "so" \ $(exit 1) *`, "two\nlines"} {
		line := expand(`printf '%s|' {v} '<{v}>' "it's \"{v}" \'{v}`, true, func(string) (string, bool) { return v, true })
		got, err := exec.Command("sh", "-c", line).Output()
		if want := v + "|<" + v + `>|it's "` + v + "|'" + v + "|"; string(got) != want {
			t.Errorf("%s prints %q, want %q: %v", line, got, want, err)
		}
	}
}

func TestRunName(t *testing.T) {
	for range 100 {
		if name := NewRunName(); !unicode.IsLower(rune(name[0])) || needsQuotes(name) {
			t.Fatalf("%q cannot name a database", name)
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
