package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func inputFrom(file string) func(*spec.Program) {
	return func(p *spec.Program) { p.Inputs = []string{"orders=testdata/" + file} }
}

// These services do not simply write one row for each record.
var (
	dropsItem   = recordedSweep{design: "items", bug: "drops-later", schema: "rows.sql", with: inputFrom("lists.jsonl"), only: []string{"DATABASE_URL/before/cut/2"}, want: []string{"lost: commits-past-failure in items"}}
	storesItems = recordedSweep{design: "items", schema: "rows.sql", with: inputFrom("lists.jsonl"), only: []string{"DATABASE_URL/before/cut/2"}}
	lacksTable  = recordedSweep{design: "unmigrated", schema: "rows.sql", only: []string{"offset_commit/before/kill/first"}, want: []string{"failing-call"}}
	purgesMarks = recordedSweep{design: "purges", schema: "rows.sql", only: []string{"offset_commit/after/kill/first"}, want: []string{"undecided in marks"}}
	hasNulls    = recordedSweep{design: "read-model", as: "read-model-nulls", schema: "nulls.sql", only: []string{"offset_commit/before/kill/first"}}
	bringsBack  = recordedSweep{design: "read-model", as: "read-model-paused", schema: "rows.sql", with: inputFrom("deletes.jsonl"), only: []string{"DATABASE_URL/before/pause/1"}, want: []string{"not expected: overwrites in latest"}}
)

func TestRows(t *testing.T) {
	checkSweeps(t, []recordedSweep{dropsItem, storesItems, lacksTable, purgesMarks, hasNulls, bringsBack})
}

func mayRepeatIn(sink string) change {
	return func(s *spec.Spec, _ *recording.Recording) { s.Duplicates = map[string]bool{sink: true} }
}

// addsItem adds a row to the table items.
func addsItem(id, name string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		row := compare.Record{Headers: []readback.Header{{Key: "id", Value: []byte(id)}, {Key: "name", Value: []byte(name)}}}
		r.Outputs[items] = append(r.Outputs[items], row)
	}
}

var items = compare.TableSink.Named("items")

// The second record of the saved service has the items bolt-146 and bolt-169.
func TestDecisionsAboutItems(t *testing.T) {
	checkDecisions(t, storesItems, map[string]decisionCase{
		"all items":      {nil, cell.ExactlyOnce, false, nil},
		"a missing item": {[]change{drops(items, "bolt-169")}, cell.Lost, true, means(inText, "(line 2): only in part")},
		"a missing item, and a dead letter without a word": {[]change{drops(items, "bolt-169"), writes("orders.dlq", "item failed")}, cell.Undecided, false, means(inText, "may be about it")},
		"both items are missing":                           {[]change{drops(items, "bolt-146"), drops(items, "bolt-169")}, cell.Lost, true, means(inText, "(line 2): not in")},
		"a missing item, uncommitted":                      {[]change{drops(items, "bolt-169"), commitsUpTo(0)}, cell.Undecided, false, means(inText, "is not committed")},
		"an item twice, and a missing one":                 {[]change{drops(items, "bolt-169"), addsItem("2", "bolt-146"), mayRepeatIn("items")}, cell.Undecided, false, means(inText, `1 output is missing and 0 extra; a missing one has id "3" and name "bolt-169"`)},
		"an item twice":                                    {[]change{addsItem("2", "bolt-146")}, cell.Duplicated, true, means(inText, `written to table "items" again`)},
		"an item twice, as is allowed":                     {[]change{addsItem("2", "bolt-146"), mayRepeatIn("items")}, cell.Duplicated, false, nil},
	})
}

// The outcome of a row that is back was duplicated, and users have that in their baselines.
func TestRowIsBack(t *testing.T) {
	program, runs := bringsBack.load(t)
	p := judge(t, program, runs).Cells[0].Problems[0]
	if len(p.Aliases) == 0 || p.Aliases[0].Outcome != cell.Duplicated {
		t.Errorf("%s (%s) has the aliases %v", p.Text, p.Because, p.Aliases)
	}
	savedtext.Check(t, "", p.Because)
	mayRepeatIn("latest")(program, nil)
	if r := judge(t, program, runs); r.Broken > 0 || len(r.Notes) != 1 || r.Notes[0].Name != note.Stale {
		t.Errorf("with duplicates allowed, %d cells break, and the notes are %v", r.Broken, r.Notes)
	}
}

// Words do not show the row that is back. Without the look before the pause ends, only the multiset does.
func TestExtraRowIsNotExactlyOnce(t *testing.T) {
	hasNoLook := func(_ *spec.Spec, r *recording.Recording) { r.BeforeResume = nil }
	checkDecisions(t, bringsBack, map[string]decisionCase{
		"no look": {[]change{hasNoLook}, cell.Undecided, false, means(inText, `0 outputs are missing and 1 extra; an extra one has cents "410" and customer "bob"`)},
	})
}

func TestUniqueColumnWithNulls(t *testing.T) {
	program, runs := hasNulls.load(t)
	if r := judge(t, program, runs); r.Untested != nil {
		t.Errorf("untested: %q", r.Untested)
	}
}
