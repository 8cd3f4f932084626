package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestLeniency(t *testing.T) {
	problems := []Problem{
		{Outcome: cell.Lost, IsWrong: true},
		{Outcome: cell.Duplicated, IsWrong: true},
		{Outcome: cell.WrongValue, IsWrong: true, Direction: phrase.Direction(false)},
		{Outcome: cell.WrongValue, IsWrong: true, Direction: phrase.Direction(true)}, // it may count the bad record
	}
	rules := &Rules{Wrong: []cell.Outcome{cell.Lost, cell.WrongValue}}
	rules.Goal = pace.PastBadRecord
	rules.applyLeniency(problems)
	for i, want := range []bool{true, false, true, false} {
		if p := problems[i]; p.IsWrong != want {
			t.Errorf("%s %s: IsWrong is %v", p.Outcome, p.Direction, p.IsWrong)
		}
	}
}

func TestSameExcuse(t *testing.T) {
	moved := &excuse{outcome: cell.Moved}
	if !isSameExcuse(nil, nil) || !isSameExcuse(moved, &excuse{outcome: cell.Moved}) || isSameExcuse(moved, nil) || isSameExcuse(moved, allowedRepeat) {
		t.Error("want excuses to be the same only if they have the same content")
	}
}

func TestDoubtAboutMissingRecord(t *testing.T) {
	inOutbox := compare.Finding{Kind: compare.Waiting, Holder: compare.Holder{Sink: compare.TableSink.Named("outbox")}}
	for name, c := range map[string]struct {
		fate    shortfall.Fate
		finding compare.Finding
		ending  recording.Ending
		goal    pace.Goal
		want    *doubt
	}{
		"a row in an outbox":                   {fate: shortfall.InTransit, finding: inOutbox, want: waitsIn(inOutbox.Holder.Sink, 0)},
		"a retry topic that is not committed":  {fate: shortfall.InTransit, finding: compare.Finding{Kind: compare.Lost}, want: waitsIn("later", 0)},
		"a silent group, in a whole run":       {fate: shortfall.Unproven},
		"a silent group, in a run that hangs":  {fate: shortfall.Unproven, ending: recording.TimedOut, want: &SilentGroup},
		"a silent group, which may be blocked": {fate: shortfall.Unproven, goal: pace.PastBadRecord, want: &SilentGroup},
	} {
		got := doubtAbout(&shortfall.Shortfall{Base: &baseline.Baseline{Spec: &spec.Spec{}}, BehindIn: "later"}, c.fate, c.finding, &recording.Recording{Ending: c.ending}, c.goal)
		if (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestProducerThatHangs(t *testing.T) {
	b := &baseline.Baseline{Program: spec.Ends, Spec: &spec.Spec{Input: &spec.Input{Index: compare.NewIndex(nil)}}}
	for _, failing := range []*trace.Streak{nil, {Error: "NOT_ENOUGH_REPLICAS", Count: 40}} {
		r := &recording.Recording{Ending: recording.TimedOut, Reached: true, Failing: failing, Verdict: &verdict.Report{State: verdict.ExactlyOnce}}
		problems := Decide(r, b, &Rules{}).Problems
		if len(problems) != 1 || problems[0].Outcome != cell.Hung || strings.Contains(problems[0].Text, "NOT_ENOUGH_REPLICAS") != (failing != nil) {
			t.Errorf("with the errors %+v: got %+v", failing, problems)
		}
	}
}
