package sweep

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

func TestResponseCells(t *testing.T) {
	get, token, bulk := dependency.Point{Text: "GET /user"}, dependency.Point{Text: "POST /token", Writes: true}, dependency.Point{Text: "POST /_bulk", Writes: true}
	for name, c := range map[string]struct {
		points         []dependency.Point
		patterns, want []string
	}{
		"--calls names one": {[]dependency.Point{get, token, bulk}, []string{"POST /_bulk"}, []string{"API/before/response/3"}},
		"two write":         {[]dependency.Point{get, token, bulk}, nil, []string{"API/before/response/2", "API/before/response/3"}},
		"none writes":       {[]dependency.Point{get}, nil, []string{"API/before/response/1"}},
	} {
		calls := []Calls{{Dependency: "OTHER", Points: c.points}, {Dependency: "API", Points: c.points}}
		trials, _ := responseFault.Cells(&Load{Calls: calls, Responses: []string{"API"}, CallPatterns: c.patterns})
		if got := names(cellsOf(trials)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestInvalidResponses(t *testing.T) {
	const file = "testdata/report-format1.json"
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
