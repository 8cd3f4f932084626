package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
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
		calls := []trial.Calls{{Dependency: "OTHER", Points: c.points}, {Dependency: "API", Points: c.points}}
		trials, _ := responseFault.Cells(&trial.Profile{Calls: calls, Responses: []string{"API"}, CallPatterns: c.patterns})
		var got []string
		for _, trial := range trials {
			got = append(got, trial.Name())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
