package baseline

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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
	savedtext.Check(t, "means: each label but that of the refund has its line", strings.Join(got, "\n"))
}
