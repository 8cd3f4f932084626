package savedtext

import (
	"testing"
)

// A recorder notes a failure instead of failing its test.
type recorder struct {
	testing.TB
	hasFailed bool
}

func (r *recorder) Errorf(string, ...any) { r.hasFailed = true }

func TestCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	defer func(was bool) { *Update = was }(*Update)
	const report = "FAILED\n\n\tlost o-01\nTestCheck advice\n"
	*Update = true
	Check(t, "report", "an older text")
	Check(t, "report", report)
	Check(t, "advice", "")
	*Update = false
	for name, c := range map[string]struct {
		label, text string
		fails       bool
	}{
		"the saved text":          {"report", report, false},
		"a saved empty text":      {"advice", "", false},
		"another text":            {"report", "PASSED", true},
		"an empty text":           {"report", "", true},
		"an empty text, no label": {"", "", true},
	} {
		r := &recorder{TB: t}
		Check(r, c.label, c.text)
		if r.hasFailed != c.fails {
			t.Errorf("%s: the check fails: %t, want %t", name, r.hasFailed, c.fails)
		}
	}
}
