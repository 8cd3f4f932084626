package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

func TestOwesToChosenOrder(t *testing.T) {
	sink := compare.TableSink.Named("orders")
	better := &spec.Order{SideBySide: map[string][]string{sink: {"cents"}}}
	status, cents, last := compare.Subject{Field: "status", IsStatus: true}, compare.Subject{Field: "cents"}, compare.Subject{Field: "last_cents"}
	for name, c := range map[string]struct {
		order   *spec.Order
		subject compare.Subject
		want    bool
	}{
		"side by side":                           {nil, last, false},
		"a status with --in-order":               {&spec.Order{IsGiven: true}, status, false},
		"a status after a disagreement":          {&spec.Order{}, status, true},
		"an amount after a disagreement":         {&spec.Order{}, cents, false},
		"a column that is compared side by side": {better, cents, false},
		"a column that varies side by side":      {better, last, true},
	} {
		b := &Baseline{Spec: &spec.Spec{Input: &spec.Input{Order: c.order}}}
		if got := b.OwesToChosenOrder(compare.Difference{Kind: compare.WrongValue, Sink: sink, Subject: c.subject}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
