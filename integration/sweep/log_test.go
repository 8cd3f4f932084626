//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// TestLog has a service that logs an error among thousands of usual lines, and prints nothing new after a kill.
func TestLog(t *testing.T) {
	t.Parallel()
	const token = "tok-4711-0815"
	flags := []string{"--env", "API_TOKEN=" + token, "--only", "PAYMENTS_URL/before/cut", "--only", "PAYMENTS_URL/after/kill"}
	_, r, texts := sweepWithReports(t, nil, slices.Concat(dependencyFlags(t, nil, "payments"), flags, service(t, "logging", ""))...)
	if len(r.Findings) != 2 || r.Findings[0].Outcome != cell.Lost || r.Findings[0].Log == nil {
		t.Fatalf("want a loss with a log, and a duplicate:\n%s", texts["r.txt"])
	}
	if log := r.Findings[1].Log; log != nil {
		t.Errorf("the duplicate quotes the log: %+v", log)
	}
	quote := r.Findings[0].Log
	if len(quote.Lines) != 2 || !strings.Contains(quote.Lines[1], "logging.go:") {
		t.Errorf("want the error and its frame, got %q", quote.Lines)
	}
	if len(quote.Entries) != 1 || !strings.Contains(quote.Entries[0].Text, "main.eachOrder(") {
		t.Errorf("want the whole trace, got %+v", quote.Entries)
	}
	for name, want := range map[string]string{
		"r.txt":  "ERROR <b>skipping</b> o-02 with token ***",
		"r.xml":  "ERROR &lt;b&gt;skipping&lt;/b&gt; o-02 with token ***",
		"r.html": "ERROR &lt;b&gt;skipping&lt;/b&gt; o-02 with token ***\ngoroutine 1",
	} {
		if !strings.Contains(texts[name], want) {
			t.Errorf("%s does not have %q", name, want)
		}
	}
	for where, text := range texts {
		if strings.Contains(text, token) {
			t.Errorf("%s has the token", where)
		}
	}
}
