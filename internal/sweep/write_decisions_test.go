package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// This file has the decisions that depend on which statements a run has made, and on what the user allows.

var (
	inboxRows  = compare.TableSink.Named("inbox")
	ledgerRows = compare.TableSink.Named("ledger")
)

func mayRepeat(output string) change {
	return func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{output: true} }
}

// cleansUp lets the program delete the old rows of a table at the end of the run.
func cleansUp(table string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		end, text := r.Acts[len(r.Acts)-1].Ended, "DELETE FROM "+table+" WHERE seen < $1"
		r.Acts = append(r.Acts, trace.Act{
			Event: trace.Event{Kind: trace.Called, Seconds: end + 1, Text: text}, Ended: end + 1, Life: -1, SQL: postgres.Dialect.Read(text).SQL, Writes: true, Applied: true,
		})
	}
}

// leavesOut takes the acts out of a run whose text begins so.
func leavesOut(text string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		r.Acts = slices.DeleteFunc(r.Acts, func(a trace.Act) bool { return strings.HasPrefix(a.Text, text) })
	}
}

func lacksActs(_ *spec.Spec, r *recording.Recording) { r.Acts = nil }

func TestDecisionsAboutAllowedRepeats(t *testing.T) {
	allows := mayRepeat("accounts")
	checkDecisions(t, recordedSweep{design: "sql-balance", bug: "retries-commit", schema: billing}, map[string]decisionCase{
		"an order is added twice":      {[]change{allows}, cell.WrongValue, false, means(inText, "booked twice")},
		"the same without the acts":    {[]change{allows, lacksActs}, cell.WrongValue, false, means(inText, "booked twice")},
		"no orders add up to that sum": {[]change{allows, updates("accounts", "cem", "balance", "100010")}, cell.Undecided, false, means(inText, "no amounts of the input add up")},
	})
	checkDecisions(t, recordedSweep{design: "sql-transfer", bug: "two-statements", schema: billing}, map[string]decisionCase{
		"an order is missing in a sum": {[]change{allows}, cell.WrongValue, true, mentions("accounts.balance")},
		"no order explains the sum":    {[]change{allows, updates("accounts", "shop", "balance", "1000")}, cell.WrongValue, true, mentions("accounts.balance")},
	})
	// The right service has got an order again, and its inbox has kept it from a second write.
	checkDecisions(t, recordedSweep{design: "sql-balance", schema: billing}, map[string]decisionCase{
		"a sum that no write explains": {[]change{allows, updates("accounts", "cem", "balance", "100009")}, cell.WrongValue, true, mentions("accounts.balance")},
	})
}

// After a restart, the saved service has another number of rows in its table loads, which names no order.
func TestDecisionsAboutOwnTable(t *testing.T) {
	checkDecisions(t, recordedSweep{design: "loader", bug: "lists-its-loads", input: "orders-12.jsonl", schema: loader}, map[string]decisionCase{
		"an allowed duplicate beside it": {[]change{repeatsRow("ledger", "o-03"), mayRepeat("ledger")}, cell.Undecided, false, mentions("--ignore loads")},
		"a duplicate beside it":          {[]change{repeatsRow("ledger", "o-03")}, cell.Duplicated, true, quotes("o-03")},
	})
}

func TestDecisionsAboutWorker(t *testing.T) {
	lacksMark, wrongAmount := drops(inboxRows, "o-01"), updates("ledger", "o-02", "cents", "7")
	checkDecisions(t, rightWorker, map[string]decisionCase{
		"an old mark is deleted":           {[]change{lacksMark, cleansUp("inbox")}, cell.Undecided, false, mentions("--ignore inbox")},
		"two old marks are deleted":        {[]change{lacksMark, drops(inboxRows, "o-02"), cleansUp("inbox")}, cell.Undecided, false, mentions("--ignore inbox")},
		"a mark is missing":                {[]change{lacksMark}, cell.Lost, true, namesTable("inbox")},
		"an order is deleted":              {[]change{drops(compare.TableSink.Named("orders"), "o-01"), cleansUp("orders")}, cell.Lost, true, namesTable("orders")},
		"a mark that was never stored":     {[]change{lacksMark, leavesOut("INSERT INTO inbox"), cleansUp("inbox")}, cell.Lost, true, namesTable("inbox")},
		"a mark twice, beside a cleanup":   {[]change{repeatsRow("inbox", "o-01"), cleansUp("inbox")}, cell.Duplicated, true, namesTable("inbox")},
		"an amount without a second write": {[]change{updates("ledger", "o-02", "cents", "1660"), mayRepeat("ledger")}, cell.WrongValue, true, mentions("1660")},
		"a wrong amount without the acts":  {[]change{wrongAmount, lacksActs}, cell.WrongValue, true, mentions("cents")},
	})
	for gist, change := range map[string]change{
		`worker has left out "INSERT INTO inbox`: leavesOut("INSERT INTO inbox"),
		`relay has left out "Produce to orders"`: leavesOut("Produce"),
		"no step is left out":                    together(),
	} {
		b, cells := rightWorker.learn(t)
		together(wrongAmount, change)(b.Spec, cells[0])
		p := sweep.ResultOf(b, cells).Cells[0].Problems[0]
		savedtext.Check(t, "means: "+gist, p.Because)
	}
}

// The response to o-02 has a field that it never has without faults, so it may report a failure.
func TestDecisionsAboutDoubtfulResponse(t *testing.T) {
	hasErrors := func(_ *spec.Spec, r *recording.Recording) {
		r.Requests.Exchanges[1].Outline.Members["errors"] = httpfile.Data
	}
	losesEvent := drops("orders", "o-02")
	checkDecisions(t, rightWorker, map[string]decisionCase{
		"it has no effect": {
			[]change{hasErrors, losesEvent, drops(compare.TableSink.Named("orders"), "o-02"), drops(inboxRows, "o-02"), drops(ledgerRows, "o-02")},
			cell.Undecided, false, means(inAdvice, "let it have an error status"),
		},
		"it is partly done": {[]change{hasErrors, losesEvent}, cell.Lost, true, namesTopic("orders")},
	})
}

func TestTextOfExcusedRequest(t *testing.T) {
	b, cells := rightWorker.learn(t)
	together(drops(inboxRows, "o-02"), drops(ledgerRows, "o-02"), writes("orders.dlq", `{"ref": "o-02", "cents": 830}`))(b.Spec, cells[0])
	problems := sweep.ResultOf(b, cells).Cells[0].Problems
	if len(problems) != 1 || !strings.Contains(problems[0].Text, phrase.PlaceName(inboxRows)) || !strings.Contains(problems[0].Text, phrase.PlaceName(ledgerRows)) {
		t.Errorf("got %+v, want one problem that names both tables", problems)
	}
}
