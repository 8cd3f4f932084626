package spec

import (
	"strings"
	"testing"
)

func TestInvalidResponses(t *testing.T) {
	const file = "../../report/result/testdata/report-format1.json"
	for entries, want := range map[string]string{
		"API": "want NAME=FILE", "CACHE=" + file: "needs --dependency CACHE with an http URL", "API=missing.json": "missing.json",
		"API=" + file + " API=" + file: "given twice",
	} {
		p := Program{Inputs: []string{"orders=orders.jsonl"}, Dependencies: []string{"API=stub", "CACHE=redis://localhost"}, Responses: strings.Fields(entries)}
		specs, err := p.dependencies()
		if err == nil {
			_, err = p.readResponses(specs)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", entries, err, want)
		}
	}
}
