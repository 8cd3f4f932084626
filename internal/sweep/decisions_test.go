package sweep_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A change alters the saved run of a cell, or the flags of its sweep.
type change func(*spec.Spec, *recording.Recording)

// A decisionCase is a saved run with some changes, and what docs/cells.md#what-is-compared says about such a run.
type decisionCase struct {
	changes []change
	outcome cell.Outcome
	breaks  bool
	says    string // in the cell's note, or in the text or the advice of a problem
}

// checkDecisions judges the last run of a saved sweep, once for each case.
func checkDecisions(t *testing.T, saved recordedSweep, cases map[string]decisionCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			program, runs := saved.load(t)
			for _, change := range c.changes {
				change(program, runs[len(runs)-1])
			}
			cells := judge(t, program, runs).Cells
			got := cells[len(cells)-1]
			said := got.Note
			for _, p := range got.Problems {
				said += "\n" + p.Lines("")
			}
			if got.Outcome != c.outcome || got.Breaks != c.breaks || !strings.Contains(said, c.says) {
				t.Errorf("got %s with breaks=%v, want %s with breaks=%v and %q:%s", got.Outcome, got.Breaks, c.outcome, c.breaks, c.says, said)
			}
		})
	}
}

func ends(e recording.Ending) change {
	return func(_ *spec.Spec, r *recording.Recording) { r.Ending = e }
}

// commitsUpTo sets the committed offset of the only input partition, at which each process then begins.
func commitsUpTo(offset int64) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		for p, in := range r.Trace.Inputs {
			in.Committed = offset
			r.Trace.Inputs[p] = in
			for _, life := range r.Trace.Lives {
				life.Positions[p] = trace.Position{First: min(offset, life.Positions[p].First), Fetched: life.Positions[p].Fetched}
			}
		}
	}
}

func writes(sink string, values ...string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		for _, value := range values {
			r.Outputs[sink] = append(r.Outputs[sink], compare.Record{Value: []byte(value)})
		}
	}
}

// drops removes the records of a sink that have a word.
func drops(sink, word string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		r.Outputs[sink] = slices.DeleteFunc(r.Outputs[sink], func(record compare.Record) bool { return hasWord(record, word) })
	}
}

func hasWord(r compare.Record, word string) bool {
	inColumn := func(h readback.Header) bool { return string(h.Value) == word }
	return strings.Contains(string(r.Value), word) || slices.ContainsFunc(r.Headers, inColumn)
}

// updates sets a column in the row of a table that has a word.
func updates(table, word, column, value string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		rows := r.Outputs[compare.TableSink.Named(table)]
		row := rows[slices.IndexFunc(rows, func(row compare.Record) bool { return hasWord(row, word) })]
		row.Headers[slices.IndexFunc(row.Headers, func(h readback.Header) bool { return h.Key == column })].Value = []byte(value)
	}
}

func givenUp(name string) change {
	return func(s *spec.Spec, _ *recording.Recording) { s.GivenUp = []string{name} }
}

func keepsLease(_ *spec.Spec, r *recording.Recording) {
	r.Expiries = []recording.Expiry{{Column: "outbox.locked_until", Error: "permission denied"}}
}

func keepsFailing(_ *spec.Spec, r *recording.Recording) {
	r.Failing = &trace.Streak{Error: "NOT_ENOUGH_REPLICAS", Count: 40}
}

func stalls(_ *spec.Spec, r *recording.Recording) { r.Stalled = 10 * time.Second }

// The saved service has committed all six orders, and has lost the invoice of o-01.
func TestDecisionsOfService(t *testing.T) {
	const order = `{"id": "o-01", "customer": "bob", "cents": 1}`
	catchesUp := writes("invoices", `{"number": 1, "order": "o-01", "at": "2026-12-26T10:34:29Z"}`)
	hidesOutputs := func(_ *spec.Spec, r *recording.Recording) { r.Hidden = true }
	missesFault := func(_ *spec.Spec, r *recording.Recording) { r.Reached = false }
	missesInput := func(_ *spec.Spec, r *recording.Recording) { r.MissedInput = true }
	fails := func(_ *spec.Spec, r *recording.Recording) { r.Error = "--effects has failed" }
	checkDecisions(t, recordedSweep{design: "relay", bug: "logs-errors"}, map[string]decisionCase{
		"a committed record without an output":        {nil, cell.Lost, true, `orders "o-01" (line 1)`},
		"all outputs":                                 {[]change{catchesUp}, cell.ExactlyOnce, false, ""},
		"all outputs, and no fault":                   {[]change{catchesUp, missesFault}, cell.NotReached, false, ""},
		"a run that was abandoned":                    {[]change{ends(recording.Abandoned)}, cell.NotReached, false, ""},
		"a fault that has hit only a timer's record":  {[]change{catchesUp, missesInput}, cell.NotReached, false, "turn its timer off"},
		"such a fault, and a loss":                    {[]change{missesInput}, cell.Lost, true, `orders "o-01"`},
		"an error of the sweep":                       {[]change{fails}, cell.CouldNotRun, true, "--effects has failed"},
		"an output twice":                             {[]change{catchesUp, catchesUp}, cell.Duplicated, true, `orders "o-01"`},
		"an output twice, in a run that hangs":        {[]change{catchesUp, catchesUp, ends(recording.TimedOut)}, cell.Duplicated, true, "did not finish"},
		"a loss, in a run that hangs":                 {[]change{ends(recording.TimedOut)}, cell.Lost, true, "did not finish"},
		"an uncommitted record, in a run that hangs":  {[]change{commitsUpTo(0), ends(recording.TimedOut)}, cell.Hung, true, "raise --timeout"},
		"a run that hangs at an error":                {[]change{catchesUp, keepsFailing, ends(recording.TimedOut)}, cell.Hung, true, "NOT_ENOUGH_REPLICAS"},
		"an open transaction hides outputs":           {[]change{hidesOutputs, ends(recording.TimedOut)}, cell.Hung, true, "an open transaction hides"},
		"a program that keeps exiting":                {[]change{catchesUp, ends(recording.Crashing)}, cell.ProgramFailed, true, "without any work"},
		"a program that stops before the end":         {[]change{catchesUp, ends(recording.Stuck)}, cell.Stalled, true, "stopped before the end"},
		"all outputs, but only after a restart":       {[]change{catchesUp, stalls}, cell.Stalled, false, "let the program exit after a fatal error"},
		"a stall at an error":                         {[]change{catchesUp, stalls, keepsFailing}, cell.Stalled, false, "NOT_ENOUGH_REPLICAS"},
		"a silence after a loss is no stall":          {[]change{stalls}, cell.Lost, true, "a silence of 10s, a restart"},
		"the last record waits for a full batch":      {[]change{catchesUp, drops("invoices", "o-06"), commitsUpTo(5)}, cell.Undecided, false, "only full batches"},
		"a lease that could not be ended":             {[]change{commitsUpTo(0), keepsLease}, cell.Undecided, false, "outbox.locked_until"},
		"a loss, and a lease that could not be ended": {[]change{keepsLease}, cell.Lost, true, "if the program writes it later than that"},
		"a dead letter with the value":                {[]change{writes("failures", order)}, cell.Moved, false, `"failures"`},
		"a dead letter with the id":                   {[]change{writes("orders.dlq", "o-01")}, cell.Moved, false, `"orders.dlq"`},
		"a log with the id":                           {[]change{writes("audit", "o-01")}, cell.Undecided, false, "--given-up audit"},
		"a topic that --given-up names":               {[]change{writes("audit", "o-01"), givenUp("audit")}, cell.GivenUp, false, "records that it is given up"},
	})
}

// The saved application has confirmed three orders, and has sent the event of o-02 twice.
func TestDecisionsOfApplication(t *testing.T) {
	orders := compare.TableSink.Named("orders")
	losesEvent := drops("orders", "o-02")
	healsAtRestart := func(s *spec.Spec, r *recording.Recording) {
		r.Requests.Restarted = compare.Run{}
		for sink, records := range r.Outputs {
			r.Requests.Restarted[sink] = slices.Clone(records)
		}
	}
	overtaken := func(_ *spec.Spec, r *recording.Recording) { r.Requests.Overtaken = true }
	forbidsRepeats := func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{"orders": false} }
	checkDecisions(t, recordedSweep{design: "api-worker", bug: "books-again", requests: "orders.http"}, map[string]decisionCase{
		"a row twice": {nil, cell.Duplicated, true, "idempotent"},
		"a row twice, as --expect allows": {
			[]change{func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{"ledger": true} }}, cell.Duplicated, false, `table "ledger"`,
		},
	})
	checkDecisions(t, recordedSweep{design: "api", requests: "orders.http"}, map[string]decisionCase{
		"an event twice":                     {nil, cell.ExactlyOnce, false, ""},
		"an event twice, which is forbidden": {[]change{forbidsRepeats}, cell.Duplicated, true, `topic "orders"`},
		"a missing event":                    {[]change{losesEvent}, cell.Lost, true, `not in topic "orders"`},
		"a missing row":                      {[]change{drops(orders, "o-03")}, cell.Lost, true, `not in table "orders"`},
		"an event of no request":             {[]change{writes("orders", `{"ref": "x-99"}`)}, cell.Unexpected, true, `topic "orders"`},
		"a wrong amount":                     {[]change{updates("orders", "o-02", "cents", "1660")}, cell.WrongValue, true, "1660"},
		"a wrong amount after late work":     {[]change{updates("orders", "o-03", "cents", "7"), overtaken}, cell.Undecided, false, "after those of later requests"},
		"an event that a restart brings":     {[]change{healsAtRestart, losesEvent}, cell.Stalled, false, "only after a restart"},
		"a missing event under a lease":      {[]change{losesEvent, keepsLease}, cell.Undecided, false, "outbox.locked_until"},
		"a status that says failed":          {[]change{losesEvent, updates("orders", "o-02", "status", "FAILED")}, cell.GivenUp, false, `"FAILED"`},
		"a status that no write has set":     {[]change{losesEvent, updates("orders", "o-02", "status", "VOID")}, cell.Lost, true, `not in topic "orders"`},
		"a status that --given-up names":     {[]change{losesEvent, updates("orders", "o-02", "status", "VOID"), givenUp("VOID")}, cell.GivenUp, false, `"VOID"`},
		"a dead letter":                      {[]change{losesEvent, writes("orders.dlq", `{"ref": "o-02", "cents": 830}`)}, cell.Moved, false, `"orders.dlq"`},
		"a run that hangs":                   {[]change{ends(recording.TimedOut)}, cell.Hung, true, "did not finish"},
		"a run that was abandoned":           {[]change{ends(recording.Abandoned)}, cell.NotReached, false, ""},
	})
}

// The saved application has confirmed three orders. A request that it gives up or moves excuses only its own missing work.
func TestDecisionsBesideUndoneRequest(t *testing.T) {
	fails := func(order, status string) change {
		return together(drops("orders", order), updates("orders", order, "status", status))
	}
	moves := func(topic, order, cents string) change {
		return together(drops("orders", order), writes(topic, `{"ref": "`+order+`", "cents": `+cents+`}`))
	}
	givesUp := fails("o-02", "FAILED")
	checkDecisions(t, apiWithOutbox, map[string]decisionCase{
		"another event is missing, too":      {[]change{givesUp, drops("orders", "o-03")}, cell.Lost, true, "(line 15)"},
		"an earlier event is missing, too":   {[]change{givesUp, drops("orders", "o-01")}, cell.Lost, true, "(line 3)"},
		"two requests are given up":          {[]change{givesUp, fails("o-03", "REJECTED")}, cell.GivenUp, false, `(line 15) got 201, and`},
		"another request has a wrong amount": {[]change{givesUp, updates("orders", "o-03", "cents", "7")}, cell.WrongValue, true, "cents"},
		"its own amount is cleared":          {[]change{givesUp, updates("orders", "o-02", "cents", "7")}, cell.GivenUp, false, `"FAILED"`},
		"its own amount is doubled":          {[]change{givesUp, updates("orders", "o-02", "cents", "1660")}, cell.WrongValue, true, "1660"},
		"its row is there twice":             {[]change{repeatsRow("orders", "o-02"), moves("orders.dlq", "o-02", "830")}, cell.Duplicated, true, `table "orders"`},
		"a dead letter, and another loss":    {[]change{moves("orders.dlq", "o-02", "830"), drops("orders", "o-03")}, cell.Lost, true, "(line 15)"},
		"a copy in a topic of any name":      {[]change{moves("sink-2", "o-02", "830")}, cell.Moved, false, `"sink-2"`},
		"a copy in a table that is unused":   {[]change{moves(compare.TableSink.Named("jobs"), "o-02", "830")}, cell.Moved, false, `table "jobs"`},
		"a row without its id in that table": {[]change{drops("orders", "o-02"), writes(compare.TableSink.Named("jobs"), "timeout")}, cell.Lost, true, `topic "orders"`},
		"a record without its id":            {[]change{drops("orders", "o-02"), writes("sink-2", "timeout")}, cell.Undecided, false, `"sink-2"`},
		"a word of failure in an amount":     {[]change{drops("orders", "o-02"), updates("orders", "o-02", "ref", "see the error log of o-02")}, cell.Lost, true, `topic "orders"`},
	})
}

// together combines changes.
func together(changes ...change) change {
	return func(s *spec.Spec, r *recording.Recording) {
		for _, change := range changes {
			change(s, r)
		}
	}
}

// repeatsRow adds a copy of the row of a table that has a word.
func repeatsRow(table, word string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		sink := compare.TableSink.Named(table)
		rows := r.Outputs[sink]
		r.Outputs[sink] = append(rows, rows[slices.IndexFunc(rows, func(row compare.Record) bool { return hasWord(row, word) })])
	}
}

// A request that fails long after the fault gets a note, although it may have all its effects.
func TestRequestThatStillFails(t *testing.T) {
	for status, want := range map[int]bool{503: true, 201: false} {
		program, runs := apiWithOutbox.load(t)
		runs[len(runs)-1].Requests.Exchanges[2].Status = status
		if got := summaryOf(judge(t, program, runs)); slices.Contains(got, note.StillFailing) != want {
			t.Errorf("with status %d: got %q", status, got)
		}
	}
}

// The saved service has booked each order once. It sends the orders of ana through its retry topic, and o-02 after a failed call.
func TestDecisionsAboutRetryTopic(t *testing.T) {
	ledger := compare.TableSink.Named("ledger")
	meetsNoError := func(_ *spec.Spec, r *recording.Recording) { r.FailedCalls, r.Events = nil, nil }
	checkDecisions(t, recordedSweep{design: "sql-defers", schema: billing}, map[string]decisionCase{
		"a retry after an error":        {nil, cell.ExactlyOnce, false, ""},
		"a retry without an error":      {[]change{meetsNoError}, cell.Unexpected, true, `"later"`},
		"a retry that books nothing":    {[]change{drops(ledger, "o-02"), drops(compare.TableSink.Named("inbox"), "o-02")}, cell.Lost, true, `not expected  orders "o-02"`},
		"a record twice in that topic":  {[]change{writes("later", `{"id":"o-03","customer":"ana","cents":3}`)}, cell.Duplicated, true, `"o-03"`},
		"a missing record of the topic": {[]change{drops("later", "o-03")}, cell.Lost, true, `"o-03"`},
	})
}

// The saved service has charged each order, and has stored the status FAILED for those that met the outage.
func TestDecisionsAboutStatuses(t *testing.T) {
	hasStatus := func(status string) change {
		return func(_ *spec.Spec, r *recording.Recording) {
			for _, row := range r.Outputs[compare.TableSink.Named("orders")] {
				for i, column := range row.Headers {
					if string(column.Value) == "FAILED" {
						row.Headers[i].Value = []byte(status)
					}
				}
			}
		}
	}
	checkDecisions(t, recordedSweep{design: "charges-or-fails", schema: "api.sql", with: paysAtStub}, map[string]decisionCase{
		"a word for a failure":         {nil, cell.GivenUp, false, `"FAILED"`},
		"another word":                 {[]change{hasStatus("VOID")}, cell.Undecided, false, "--given-up VOID"},
		"a word that --given-up names": {[]change{hasStatus("VOID"), givenUp("VOID")}, cell.GivenUp, false, `"VOID"`},
		"a text that is no status":     {[]change{hasStatus("failed at attempt 3 of 5, see the log")}, cell.Lost, true, "POST /charges"},
	})
}

// The saved service has stopped at a record without a value, and has billed the orders before it.
func TestDecisionsAtBadRecord(t *testing.T) {
	exits := func(restarts, code int) change {
		return func(_ *spec.Spec, r *recording.Recording) { r.Restarts, r.ExitCode = restarts, code }
	}
	for want, change := range map[string]change{
		"a record without a value blocks its partition: the program exits with code 1 again and again": exits(3, 1),
		"a record without a value blocks its partition":                                                exits(1, 0),
	} {
		program, runs := (&recordedSweep{design: "loader", schema: loader}).load(t)
		change(program, runs[len(runs)-1])
		if c := judge(t, program, runs).Cells[0]; c.Problems[0].Text != want {
			t.Errorf("got %q, want %q", c.Problems[0].Text, want)
		}
	}
}
