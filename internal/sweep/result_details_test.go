package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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

// checkUntested wants one untested part, and saves it with its remedy. gist is what it must mean, or "" if there must be none.
func checkUntested(t *testing.T, label string, r *result.Result, gist string) {
	t.Helper()
	switch {
	case gist == "" && len(r.Untested) == 0:
	case gist == "" || len(r.Untested) != 1:
		t.Errorf("%s: untested are %q, want %q", label, r.Untested, gist)
	default:
		savedtext.Check(t, label+" means: "+gist, r.Untested[0]+"\n"+r.Remedies[r.Untested[0]])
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
		gist, remedy string // gist is "" if no part is untested; remedy is the flag that it advises
	}{
		"an empty topic of a service":      {relayThatLogs, staysEmpty, `topic "refunds" got no record`, "--input refunds=FILE"},
		"an empty topic of an application": {apiWithOutbox, staysEmpty, `topic "refunds" got no record`, "--ignore refunds"},
		"a topic that a cell only reads":   {relayThatLogs, cellWrites(trace.Topic{}), `topic "refunds" got no record`, "--ignore refunds"},
		"a topic that a cell writes":       {relayThatLogs, cellWrites(trace.Topic{Starts: map[int32]int64{0: 0}}), "", ""},
		"a topic that does not exist": {
			relayThatLogs, func(b *baseline.Baseline, r *recording.Recording) {
				staysEmpty(b, r)
				b.Survey.Unknown = b.Survey.Unused
			},
			`topic "refunds" got no record`, "--topic refunds",
		},
		"only dead letters": {
			relayThatLogs, func(b *baseline.Baseline, _ *recording.Recording) { b.Spec.GivenUp = []string{"invoices"} },
			"its only outputs without faults are dead letters (give it input that it accepts)", "",
		},
		"an input topic that the program writes": {
			relayThatLogs, func(b *baseline.Baseline, _ *recording.Recording) {
				b.Survey.Skipped = []string{"app-changelog", "orders"}
			},
			`nothing that the program writes to topic "orders" is compared`, "",
		},
		"a kind without a cell": {
			relayThatLogs, func(b *baseline.Baseline, _ *recording.Recording) {
				b.Profile.Kinds = append(b.Profile.Kinds, trial.Kind{Label: "orders type=refund", IsLeftOut: true})
			},
			"orders type=refund got no cell", "",
		},
	} {
		b, cells := c.saved.learn(t)
		c.edit(b, cells[0])
		r := sweep.ResultOf(b, cells)
		if got := strings.Join(r.Untested, "\n"); !strings.Contains(r.Remedies[got], c.remedy) {
			t.Errorf("%s: got %q with the remedy %q, want %q", name, got, r.Remedies[got], c.remedy)
		}
		checkUntested(t, name, r, c.gist)
	}
}

func TestKindsBeyondLimit(t *testing.T) {
	b, cells := relayThatLogs.learn(t)
	b.Profile.Kinds = append(b.Profile.Kinds, trial.Kind{IsLeftOut: true})
	if r := sweep.ResultOf(b, cells); !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.Flag == "--max-kinds 2" }) {
		t.Errorf("not tried are %+v, want the second kind", r.NotTried)
	}
}

func TestCellsOfKinds(t *testing.T) {
	for _, c := range []struct {
		saved      recordedSweep
		kind, step string
	}{
		{relayThatLogs, "orders", "Produce"},
		{recordedSweep{design: "api", bug: "commits-first", as: "api-pays", requests: "orders-with-login.http"}, "POST /orders/{id}/pay", "Produce"},
		{recordedSweep{design: "sql-events", bug: "swallows-errors", input: "events.jsonl", schema: billing}, "orders type=amended", "INSERT INTO inbox"},
	} {
		var got []string
		for _, k := range c.saved.result(t).Kinds {
			for _, s := range k.Steps {
				if len(s.Cells) > 0 {
					got = append(got, k.Label+": "+s.Text)
				}
			}
		}
		if len(got) != 1 || !strings.HasPrefix(got[0], c.kind+": "+c.step) {
			t.Errorf("%s has cells at %q, want one at %s of %s", c.saved.name(), got, c.step, c.kind)
		}
	}
}

// The saved service has lost an amendment. Only refunds have rows in its ledger, so a row that is missing there is about them.
func TestKindOfProblem(t *testing.T) {
	b, cells := recordedSweep{design: "sql-events", bug: "swallows-errors", input: "events.jsonl", schema: billing}.learn(t)
	drops(ledgerRows, "o-03")(b.Spec, cells[0])
	kinds := map[string]string{}
	for _, p := range sweep.ResultOf(b, cells).Cells[0].Problems {
		kinds[p.Sink] = p.Kind
	}
	if kinds["inbox"] != "orders type=amended" || kinds["ledger"] != "orders type=refunded" {
		t.Errorf("got %q", kinds)
	}
}

func TestHiddenLosses(t *testing.T) {
	hasNoSinks := func(b *baseline.Baseline) { b.Profile.Kinds[0].Sinks = nil }
	changesNoLedger := func(b *baseline.Baseline) {
		hit := b.Profile.Kinds[0].Record
		b.App.Effects[hit] = slices.DeleteFunc(slices.Clone(b.App.Effects[hit]), func(sink string) bool { return sink == ledgerRows })
	}
	for name, c := range map[string]struct {
		saved recordedSweep
		edit  func(*baseline.Baseline)
		gist  string
	}{
		"a record that waits for a batch": {fullBatches, hasNoSinks, `may not show in table "latest" (the program did not write the record when it came alone`},
		"a record that is filtered out":   {readModel, hasNoSinks, ""},
		"a kind that gets no fault":       {fullBatches, func(b *baseline.Baseline) { b.Profile.Kinds[0].IsLeftOut = true }, ""},
		"a request that changes no row":   {rightWorker, changesNoLedger, `may not show in table "ledger" (the request changes no compared value there`},
		"the same in one transaction": {rightWorker, func(b *baseline.Baseline) {
			changesNoLedger(b)
			k := &b.Profile.Kinds[0]
			k.Steps = k.Steps[len(k.Steps)-1:]
			k.Steps[0].Writes, k.Steps[0].InTxn = true, false
		}, "an insert got no fault, and no loss is said to be hidden"},
	} {
		b, cells := c.saved.learn(t)
		c.edit(b)
		checkUntested(t, name, sweep.ResultOf(b, cells), c.gist)
	}
}

func TestProcessWithoutCell(t *testing.T) {
	b, cells := rightWorker.learn(t)
	b.Spec.Members = append(b.Spec.Members, spec.Member{Name: "mailer"})
	checkUntested(t, "", sweep.ResultOf(b, cells), "mailer got no cell")
}

func TestOrderIsNotTried(t *testing.T) {
	for key, want := range map[string]string{"": "--input-key", "id": ""} {
		saved := relayThatLogs
		saved.with = func(p *spec.Program) { p.InputKey = key }
		notTried := func(isOrdered bool) []trial.Untried {
			return sweep.ResultOf(saved.learn(t, func(_ *spec.Spec, r *recording.Recording) { r.Survey.Ordered = isOrdered })).NotTried
		}
		usual, left := notTried(false), notTried(true)
		order := usual[slices.IndexFunc(usual, func(u trial.Untried) bool { return strings.Contains(u.Flag, "--ordered") })].What
		if i := slices.IndexFunc(left, func(u trial.Untried) bool { return u.What == order }); i < 0 || left[i].Flag != want {
			t.Errorf("with the key %q: got %+v, want the order and the flag %q", key, left, want)
		}
	}
}

func TestBrokersThatProducerHasNotTried(t *testing.T) {
	for brokers, want := range map[int]bool{1: true, 3: false} {
		b, _ := relayThatLogs.learn(t)
		b.Program, b.Profile.Brokers = spec.Ends, brokers
		r := &result.Result{}
		r.Conclude(b, nil, nil, result.Policy{})
		if got := slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.Flag == "--brokers 3" }); got != want {
			t.Errorf("with %d brokers, not tried are %+v", brokers, r.NotTried)
		}
	}
}
