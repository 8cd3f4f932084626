//go:build unix

package stage

import "testing"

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
