package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file checks the parts of a result that the text of a saved report does not show.

func (s recordedSweep) result(t *testing.T) *result.Result {
	t.Helper()
	return sweep.ResultOf(s.learn(t))
}

func TestEarlyCommitIsMarked(t *testing.T) {
	events := recordedSweep{design: "relay", bug: "does-not-wait"}.result(t).Cells[0].Events
	i := slices.IndexFunc(events, func(e trace.Event) bool { return e.Mark != "" })
	if i < 0 || events[i].Kind != trace.Committed {
		t.Errorf("want a mark on the commit: %+v", events)
	}
}

func TestDirectionOfWrongAmount(t *testing.T) {
	for want, saved := range map[string]recordedSweep{
		"too high": {design: "sql-balance", bug: "retries-commit", schema: billing},
		"too low":  {design: "sql-transfer", bug: "two-statements", schema: billing},
		"":         relayThatLogs,
	} {
		if p := saved.result(t).Cells[0].Problems[0]; p.Direction != want {
			t.Errorf("%s: got %q, want %q", saved.name(), p.Direction, want)
		}
	}
}

func TestUndecidedCellsAreCounted(t *testing.T) {
	for want, saved := range []recordedSweep{relayThatLogs, {design: "forward", bug: "gives-up"}} {
		if got := saved.result(t).Undecided; got != want {
			t.Errorf("%s: got %d, want %d", saved.name(), got, want)
		}
	}
}

func TestUntested(t *testing.T) {
	type edit = func(*baseline.Baseline, *recording.Recording)
	staysEmpty := func(b *baseline.Baseline, _ *recording.Recording) { b.Survey.Unused = []string{"refunds"} }
	cellWrites := func(topic trace.Topic) edit {
		return func(b *baseline.Baseline, r *recording.Recording) {
			staysEmpty(b, r)
			r.Trace.Topics["refunds"] = topic
		}
	}
	for name, c := range map[string]struct {
		saved        recordedSweep
		edit         edit
		want, remedy string
	}{
		"an empty topic of a service":      {relayThatLogs, staysEmpty, `topic "refunds" got no record`, "--input refunds=FILE"},
		"an empty topic of an application": {apiWithOutbox, staysEmpty, `topic "refunds" got no record`, "add a request that fills it"},
		"a topic that a cell only reads":   {relayThatLogs, cellWrites(trace.Topic{}), `topic "refunds" got no record`, "--ignore refunds"},
		"a topic that a cell writes":       {relayThatLogs, cellWrites(trace.Topic{Starts: map[int32]int64{0: 0}}), "", ""},
		"only dead letters": {
			relayThatLogs, func(b *baseline.Baseline, _ *recording.Recording) { b.Spec.GivenUp = []string{"invoices"} },
			"its only outputs without faults are dead letters (give it input that it accepts)", "",
		},
		"a kind without a cell": {
			relayThatLogs, func(b *baseline.Baseline, _ *recording.Recording) {
				b.Profile.Kinds = append(b.Profile.Kinds, cell.Kind{Label: "orders type=refund", IsLeftOut: true})
			},
			"orders type=refund got no cell", "",
		},
	} {
		b, cells := c.saved.learn(t)
		c.edit(b, cells[0])
		r := sweep.ResultOf(b, cells)
		if got := strings.Join(r.Untested, "\n"); got != c.want || !strings.Contains(r.Remedies[got], c.remedy) {
			t.Errorf("%s: got %q with the remedy %q, want %q", name, got, r.Remedies[got], c.want)
		}
	}
}

func TestKindsBeyondLimit(t *testing.T) {
	b, cells := relayThatLogs.learn(t)
	b.Profile.Kinds = append(b.Profile.Kinds, cell.Kind{IsLeftOut: true})
	if r := sweep.ResultOf(b, cells); !slices.ContainsFunc(r.NotTried, func(u cell.Untried) bool { return u.Flag == "--max-kinds 2" }) {
		t.Errorf("not tried are %+v, want the second kind", r.NotTried)
	}
}
