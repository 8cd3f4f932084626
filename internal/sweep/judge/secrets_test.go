package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
)

// TestSecretInEffects has lines with a key of the user's data, which neither the command nor a request has.
func TestSecretInEffects(t *testing.T) {
	file, err := httpfile.Parse("a.http", []byte("POST localhost/customers/ada"))
	if err != nil {
		t.Fatal(err)
	}
	end := &endState{base: &baseline.Baseline{Spec: &spec.Spec{Program: spec.Program{Effects: "echo total"}, RequestFile: &spec.RequestFile{File: file}}}}
	const key = "sk_live_0123456789"
	for want, c := range map[string]struct {
		Got, Want string
		Excess    int
		Beside    []string
	}{
		`word 2 in --effects is 2, and 1 without faults`:                          {Got: "2", Want: "1", Excess: 1, Beside: []string{key}},
		`word 2 of the line with "ada" in --effects is 2, and 1 without faults`:   {Got: "2", Want: "1", Excess: 1, Beside: []string{key, "ada"}},
		`word 2 of the line with "total" in --effects is 2, and 1 without faults`: {Got: "2", Want: "1", Excess: 1, Beside: []string{"total"}},
		`word 2 in --effects is not as without faults`:                            {Got: key, Want: "revoked"},
	} {
		d := state.Difference{Beside: c.Beside}
		d.Sink, d.Field, d.Got, d.Want, d.Excess = compare.Effects, "word 2", c.Got, c.Want, c.Excess
		if got := end.valueText(d); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSecretInArray(t *testing.T) {
	for field, want := range map[string]string{"orders": `lists "o-1" less often`, "passwords": "lists an id less often"} {
		var d state.Difference
		d.Field, d.Name, d.Means = field, "o-1", compare.Lost
		if got := listText(d); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
