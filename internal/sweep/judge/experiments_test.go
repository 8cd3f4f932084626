package judge

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

func TestDamageWithoutWords(t *testing.T) {
	reference, err := compare.NewReference(compare.Rules{Input: compare.NewIndex(nil)}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	one, two := compare.Run{"alerts": make([]compare.Record, 1)}, compare.Run{"alerts": make([]compare.Record, 2)}
	for _, c := range []struct {
		kind         compare.Kind
		run, control compare.Run
		want         bool
	}{
		{compare.Lost, one, two, true},
		{compare.Lost, two, one, false},
		{compare.Lost, two, two, false},
		{compare.Duplicated, two, one, true},
		{compare.Duplicated, one, two, false},
	} {
		if got := isDamaged(&compare.Finding{Kind: c.kind, Sink: "alerts"}, reference, c.run, c.control); got != c.want {
			t.Errorf("%s with %d outputs in place of %d: got %v", c.kind, len(c.run["alerts"]), len(c.control["alerts"]), got)
		}
	}
}

func TestFieldsWithOneDoubtAreOneWarning(t *testing.T) {
	b := &baseline.Baseline{Spec: &spec.Spec{}}
	b.Spec.Input = &spec.Input{}
	warning := func(sink, field string) Problem {
		x := evidence{Difference: compare.Difference{Kind: compare.WrongValue, Sink: sink, Subject: compare.WrongField(field, compare.Loose, "a", "b")}}
		var f compare.Finding
		f.Add(x.Difference)
		return excusedProblem(cause.NewEvidence(&recording.Recording{}, nil, b, &f), x.excuse())
	}
	bank, currency, other := warning("orders", "bank"), warning("orders", "currency"), warning("refunds", "bank")
	if bank.Outcome != cell.Undecided || bank.Key != currency.Key || bank.Key == other.Key {
		t.Errorf("%s has the keys %q, %q and %q", bank.Outcome, bank.Key, currency.Key, other.Key)
	}
}
