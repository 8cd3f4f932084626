package judge

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// TestNoFateExcusesADuplicate gives each kind of difference to a unit that is given up.
func TestNoFateExcusesADuplicate(t *testing.T) {
	givenUp := &excuse{outcome: cell.GivenUp}
	for kind, want := range map[compare.Kind]*excuse{compare.Lost: givenUp, compare.WrongValue: givenUp, compare.Duplicated: nil, compare.Reordered: nil} {
		x := evidence{Difference: compare.Difference{Kind: kind}, undone: givenUp}
		if got := x.excuse(); got != want {
			t.Errorf("%s: got %+v, want %+v", kind, got, want)
		}
	}
}

// TestFailureOfACancellation has a first request that is declined, and a second whose job is to cancel and to refund.
func TestFailureOfACancellation(t *testing.T) {
	first := compare.Run{"events": {{Value: []byte(`{"ref": "a", "status": "DECLINED"}`)}}}
	second := compare.Run{"events": {first["events"][0], {Value: []byte(`{"ref": "b", "status": "cancelled", "next": "Refund"}`)}}}
	steps := []state.Change{state.Diff(nil, first), state.Diff(first, second)}
	comparer, err := state.NewComparer(state.Runs{Steps: steps, Other: second})
	if err != nil {
		t.Fatal(err)
	}
	b := &baseline.Baseline{Spec: &spec.Spec{Program: spec.Program{GivenUp: []string{"VOID", "9"}}}, App: &baseline.Application{Comparer: comparer, Whole: &baseline.Expected{Steps: comparer.Views(steps)}}}
	for status, want := range map[string]bool{
		"cancelled": false, "CANCELLING": false, "refund": false, "PENDING": false, "the payment has failed again": false,
		"refund_failed": true, "DECLINED": true, "OrderRejected": true, "VOID": true, "9": true,
	} {
		if got := shortfall.IsFailure(b, 1, compare.Subject{Field: "value.status", Got: status}); got != want {
			t.Errorf("%s: got %t, want %t", status, got, want)
		}
	}
	if shortfall.IsFailure(b, 1, compare.Subject{Field: "last_error", Got: "timeout"}) {
		t.Error("the last error of a row that waits is taken for its status")
	}
}

func TestLimitOfDiffers(t *testing.T) {
	notes := []note.Note{{Name: note.Twice}}
	for range maxDiffers + 3 {
		notes = append(notes, note.Note{Name: note.Differs, Forbidden: true})
	}
	kept := LimitDiffers(append(notes, note.Note{Name: note.Stale}))
	countsRest := func(n note.Note) bool {
		return n.Name == note.Differs && n.Forbidden && slices.Contains(strings.Fields(n.Text), "3")
	}
	if len(kept) != maxDiffers+3 || kept[maxDiffers+1].Name != note.Stale || !countsRest(kept[maxDiffers+2]) {
		t.Errorf("got %+v", kept)
	}
}

func TestSecretValues(t *testing.T) {
	for _, c := range []struct {
		field, value string
		want         bool
	}{
		{"password_hash", "abc", true}, {"value.pwd", "Hunter", true}, {"note", "sk_live_1Zq8RtVb1mKp", true}, {"settings.dsn", "user:Pw9x8y7z@db", true},
		{"cents", "123456789012345", false}, {"word 2", "cents=1250", false}, {"status", "needs_review", false}, {"order", "o-01", false}, {"due", "2031-02-12", false},
	} {
		f := &compare.Finding{Kind: compare.WrongValue, Sink: "out", Subjects: []compare.Subject{{Input: compare.NoInput, Field: c.field, Want: c.value, IsOwn: true}}}
		line := cause.ProblemText(&cause.Evidence{Base: &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{}}}, Finding: f}, "")
		if strings.Contains(line, c.value) == c.want {
			t.Errorf("%s=%s: %s", c.field, c.value, line)
		}
	}
}

func TestLogOfDeliveriesIsUndecided(t *testing.T) {
	orders, deliveries := compare.TableSink.Named("orders"), compare.TableSink.Named("deliveries")
	run := func(id string, times int) compare.Run {
		key := readback.Header{Key: "id", Value: []byte(id)}
		return compare.Run{
			orders:     {{Headers: []readback.Header{key, {Key: "number", Value: []byte("o-1")}}}},
			deliveries: slices.Repeat([]compare.Record{{Headers: []readback.Header{key}}}, times),
		}
	}
	input := &spec.Input{Records: []compare.Record{{Value: []byte("o-1")}}}
	input.Index = compare.NewIndex([]compare.Input{{Record: input.Records[0]}})
	reference, err := compare.NewReference(compare.Rules{Input: input.Index, Tables: map[string][]compare.Column{
		orders: {{Name: "id"}, {Name: "number"}}, deliveries: {{Name: "id", References: compare.Target{Sink: orders, Column: "id"}}},
	}}, run("5", 1), run("6", 1))
	if err != nil {
		t.Fatal(err)
	}
	r, b := &recording.Recording{Outputs: run("7", 2)}, &baseline.Baseline{Spec: &spec.Spec{Input: input}, Reference: reference}
	got := ownTables(r, nil, b, reference.Compare(r.Outputs))[deliveries]
	if got == nil || !strings.Contains(got.offer.OtherAdvice, "--expect deliveries=exactly-once") || !strings.Contains(got.advice, got.offer.OtherAdvice) {
		t.Fatalf("got %+v, want advice with --expect", got)
	}
	want := asOwnTable(deliveries, hasOnlyReference)
	want.offer.OtherAdvice, want.advice = got.offer.OtherAdvice, got.advice
	if !isSameExcuse(got, want) {
		t.Errorf("got %+v", got)
	}
	b.Spec.Duplicates = map[string]bool{"deliveries": false}
	if got := ownTables(r, nil, b, reference.Compare(r.Outputs)); got != nil {
		t.Errorf("with that flag: got %v", got)
	}
}
