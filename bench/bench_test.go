//go:build unix

package main

import (
	"os"
	"strings"
	"testing"
)

// TestMain lets the test binary serve as the baseline, which bench starts as a process.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == baselineCommand {
		runBaseline(os.Args[2:], os.Stdout) //nolint:errcheck // the test fails when it gets no response
		return
	}
	m.Run()
}

func TestBench(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	var out strings.Builder
	if err := run(t.Context(), []string{"-short"}, &out); err != nil {
		t.Fatal(err)
	}
	for _, w := range workloads {
		for _, m := range w.metrics {
			if row := "| " + w.name + ": " + m.name + " |"; !strings.Contains(out.String(), row) {
				t.Errorf("no row begins with %q in:\n%s", row, &out)
			}
		}
	}
}
