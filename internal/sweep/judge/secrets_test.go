package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// TestSecretInEffects has lines with a key of the user's data, which neither the command nor a request has.
func TestSecretInEffects(t *testing.T) {
	file, err := httpfile.Parse("a.http", []byte("POST localhost/customers/ada"))
	if err != nil {
		t.Fatal(err)
	}
	end := &endState{base: &baseline.Baseline{Spec: &spec.Spec{Program: spec.Program{Effects: "echo total"}, RequestFile: &spec.RequestFile{File: file}}}}
	const key = "sk_live_0123456789"
	for name, c := range map[string]struct {
		Got, Want string
		Excess    int
		Beside    []string
	}{
		"beside the key, no word names the line":          {Got: "2", Want: "1", Excess: 1, Beside: []string{key}},
		"ada names the line":                              {Got: "2", Want: "1", Excess: 1, Beside: []string{key, "ada"}},
		"total names the line":                            {Got: "2", Want: "1", Excess: 1, Beside: []string{"total"}},
		"the value is the key, so neither value is shown": {Got: key, Want: "revoked"},
	} {
		d := state.Difference{Beside: c.Beside}
		d.Sink, d.Field, d.Got, d.Want, d.Excess = compare.Effects, "word 2", c.Got, c.Want, c.Excess
		got := end.valueText(d)
		if strings.Contains(got, key) {
			t.Errorf("%s: got %s", name, got)
		}
		savedtext.Check(t, name, got)
	}
}

func TestSecretInArray(t *testing.T) {
	for field, isShown := range map[string]bool{"orders": true, "passwords": false} {
		var d state.Difference
		d.Field, d.Name, d.Means = field, "o-1", compare.Lost
		got := listText(d)
		if strings.Contains(got, "o-1") != isShown {
			t.Errorf("%s: got %s", field, got)
		}
		savedtext.Check(t, field+" means: less often", got)
	}
}
