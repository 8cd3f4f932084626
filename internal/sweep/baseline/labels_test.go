package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/google/go-cmp/cmp"
)

func TestLabelsOfKindsDiffer(t *testing.T) {
	b := &Baseline{App: &Application{}}
	for line, label := range []string{"events type=order", "events type=refund", "events type=order", "events"} {
		b.Profile.Kinds = append(b.Profile.Kinds, trial.Kind{Source: "events", Label: label, Line: line + 1})
	}
	b.labelByExamples()
	var got []string
	for _, k := range b.Profile.Kinds {
		got = append(got, k.Label)
	}
	want := []string{"events type=order like line 1", "events type=refund", "events type=order like line 3", "events like line 4"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
