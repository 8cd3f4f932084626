package services

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// withHandlers gives a design three handlers. The second gets the orders 6 and 11, and the third the order 9.
func withHandlers(d design, by selector, hasOwn bool, flawed int, f flaw) *design {
	d.handlers = handlers{Handlers: 3, By: by, handlerOf: []int{0, 0, 0, 0, 0, 1, 0, 0, 2, 0, 1, 0}, hasOwn: []bool{false, hasOwn, hasOwn}, Flawed: flawed, Flaw: f}
	return plain(d)
}

const skips, repeats flaw = "skips a failed write", "repeats work"

var table = design{Sink: toTable, Key: true}

func (s *swept) names() (all []string) {
	for _, c := range s.Cells {
		all = append(all, c.Name())
	}
	for _, c := range s.Listed {
		all = append(all, c.Name())
	}
	return all
}

func TestRareHandler(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	batches, relayed := table, design{Sink: toOutbox, Key: true, RelayEvery: time.Second}
	batches.Works, batches.BatchSize = fullBatches, 4
	for name, c := range map[string]struct {
		design *design
		cell   string
		kind   string
	}{
		"a field":                     {withHandlers(table, byField, false, 1, skips), "STORE/before/cut/1@orders-6", "orders type=refunded"},
		"a header":                    {withHandlers(design{Sink: toTopic, AtLeastOnce: true}, byHeader, false, 2, skips), "produce/before/fatal/first@orders-9", "orders header type=amended"},
		"a topic":                     {withHandlers(table, byTopic, false, 2, skips), "STORE/before/cut/1@orders-amended-1", "orders-amended"},
		"a topic before the last":     {withHandlers(table, byTopic, false, 0, skips), "STORE/before/cut/1@orders-2", "orders"},
		"the state of a table":        {withHandlers(table, byState, true, 2, skips), "STORE/before/cut/2@orders-9", `orders like "o-09"`},
		"a record in a full batch":    {withHandlers(batches, byField, false, 1, skips), "STORE/before/cut/1@orders-6", "orders type=refunded"},
		"a Produce in a full batch":   {withHandlers(design{Sink: toTopic, AtLeastOnce: true, Works: fullBatches, BatchSize: 4}, byField, false, 1, skips), "produce/before/fatal/first@orders-6", "orders type=refunded"},
		"a handler before a relay":    {withHandlers(relayed, byField, false, 1, skips), "STORE/before/cut/1@orders-6", "orders type=refunded"},
		"a repeat that no kind shows": {withHandlers(design{Sink: toFile, Key: true}, "", false, 2, repeats), "offset_commit/before/kill/first@orders-9", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, c.design, onlyAmong(t, c.design, "cut", "fatal", "offset_commit/before/kill"))
			if r.Passed() || !slices.Contains(r.Findings[0].Cells, c.cell) || strings.Join(r.Findings[0].Kinds, ", ") != c.kind {
				t.Errorf("want a finding for %q in %s:\n%s", c.kind, c.cell, r)
			}
			if again := sweepDesign(t, c.design, only(c.cell)); again.Passed() || len(again.Cells) != 1 {
				t.Errorf("--only %s does not repeat it:\n%s", c.cell, again)
			}
			if slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Kind != "" && strings.Contains(c.Call, "outbox") }) {
				t.Errorf("the relay has cells for a second kind:\n%s", r)
			}
		})
	}
}

func TestOneHandlerHasNoFurtherCells(t *testing.T) {
	d := table
	d.handlers = handlers{Handlers: 1, handlerOf: make([]int, 12)}
	r := sweepDesign(t, plain(d), func(o *sweep.Options) { o.List = true })
	if len(r.Kinds) != 1 || r.Kinds[0].Cells != len(r.Listed) || strings.Contains(strings.Join(r.names(), " "), "@") {
		t.Error(r)
	}
	r.want(t, says(inNotTried, "each value of customer"))
	if r = sweepDesign(t, plain(d), func(o *sweep.Options) { o.List, o.MaxKinds = true, 12 }); len(r.Kinds) != len(customers) {
		t.Errorf("with --max-kinds, want a kind for each customer:\n%s", r)
	}
}

func TestKindsBeyondTheLimit(t *testing.T) {
	d := withHandlers(table, byField, true, 2, skips)
	r := sweepDesign(t, d, func(o *sweep.Options) { o.Only, o.MaxKinds = []string{"cut"}, 2 })
	wantUntested(t, r, `orders type=amended has no cell, and no fault hit "POST /insert/ledger_amended"`)
	r.want(t, mentions("--max-kinds 3"))
}

func TestKindWithoutWork(t *testing.T) {
	d := table
	d.Filters = true
	r := sweepDesign(t, plain(d), only("STORE/before/cut"))
	wantUntested(t, r, "orders test=true got no cell")
	r.want(t, countsOneEach(compare.TableSink.Named("ledger"), 10), says(inCompared, "1 each for 10 of 12 records"))
}

func TestShardsOfKinds(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	d := withHandlers(design{Sink: toTable, Key: true, Works: inPool, Partitions: 3}, byHeader, true, 0, "")
	list := func(s sweep.Shard) []string {
		return sweepDesign(t, d, func(o *sweep.Options) { o.List, o.Shard = true, s }).names()
	}
	whole, parts := list(sweep.Shard{}), slices.Concat(list(sweep.Shard{Index: 1, Count: 3}), list(sweep.Shard{Index: 2, Count: 3}), list(sweep.Shard{Index: 3, Count: 3}))
	if !slices.Equal(slices.Sorted(slices.Values(whole)), slices.Sorted(slices.Values(parts))) || !slices.Contains(whole, "STORE/after/kill/1@orders-9") {
		t.Errorf("the sweep has %q, and its shards %q", whole, parts)
	}
}

func TestAllowCoversKinds(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for pattern, passes := range map[string]bool{"STORE/before/cut/1": true, "kill": true, "@orders-6": true, "STORE/before/cut/1@1": false, "@orders-9": false} {
		r := sweepDesign(t, withHandlers(table, byField, false, 1, skips), func(o *sweep.Options) {
			allowance, err := sweep.ParseSelector(&o.Program, pattern)
			if o.Only, o.Allow = []string{"STORE/before/cut"}, []ended.Selector{allowance}; err != nil {
				t.Fatal(err)
			}
		})
		if r.Passed() != passes {
			t.Errorf("--allow %s:\n%s", pattern, r)
		}
	}
}

func saved(t *testing.T, r *swept) string {
	data, err := json.Marshal(r.Result)
	file := filepath.Join(t.TempDir(), "known.json")
	if err != nil || os.WriteFile(file, data, 0o600) != nil {
		t.Fatal("the report cannot be saved: ", err)
	}
	return file
}

func TestOneFindingForAllHandlers(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const pattern = "STORE/before/cut"
	skipping := table
	skipping.OnFailure = skipsFailure
	if r := sweepDesign(t, withHandlers(skipping, byField, false, 0, ""), only(pattern)); len(r.Findings) != 1 {
		t.Errorf("want one finding for kinds with the same calls:\n%s", r)
	}
	d := withHandlers(skipping, byField, true, 0, "")
	earlier := sweepDesign(t, d, only(pattern+firstKind))
	r := sweepDesign(t, d, only(pattern))
	if len(r.Findings) != 1 || r.Findings[0].Story == nil || len(r.Findings[0].Kinds) != 3 {
		t.Errorf("want one finding that names all handlers, because the loop around them skips each failure:\n%s", r)
	}
	r.Findings = earlier.Findings // as a report had them that did not tell handlers apart
	if again := sweepDesign(t, d, func(o *sweep.Options) { o.Only, o.Earlier = []string{pattern}, saved(t, r) }); !again.Passed() || again.Changes.Count(result.BugNew) > 0 {
		t.Errorf("want no new bug:\n%s", again)
	}
}

// TestBaselineGetsItsCells has a bug that only a kill after the second delivery shows. Once it is corrected, that kill has to run all the same.
func TestBaselineGetsItsCells(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const kill = "offset_commit/before/kill"
	file := design{Sink: toFile, Key: true}
	earlier := saved(t, sweepDesign(t, withHandlers(file, "", false, 2, repeats), only(kill)))
	r := sweepDesign(t, withHandlers(file, "", false, 0, ""), func(o *sweep.Options) { o.Earlier = earlier })
	if r.Changes.Count(result.BugGone) != 1 || !slices.Contains(r.names(), kill+"/first@orders-9") {
		t.Error(r)
	}
}

func TestGridOfKinds(t *testing.T) {
	r := sweepDesign(t, withHandlers(table, byField, false, 1, skips), only("cut", "STORE/after/kill"))
	refunded := r.Kinds[slices.IndexFunc(r.Kinds, func(k result.CoveredKind) bool { return k.Name == "orders-6" })]
	want := []result.CoveredCell{
		{Name: "STORE/before/cut/1@orders-6", Phase: "before", Fault: "cut", Outcome: cell.Lost, Breaks: true},
		{Name: "STORE/after/cut/1@orders-6", Phase: "after", Fault: "cut", Outcome: cell.ExactlyOnce},
	}
	if !slices.Equal(refunded.Steps[0].Cells, want) || refunded.Label != "orders type=refunded" || refunded.Count != 2 || refunded.Cells != 2 {
		t.Errorf("%+v\n%s", refunded, r)
	}
	if len(refunded.Writes) != 1 || !strings.Contains(refunded.Writes[0], "ledger") || refunded.Line != 1 {
		t.Errorf("want line 1, and a write to the ledger: %+v", refunded)
	}
	var page strings.Builder
	report.Write(&page, r.Result, report.HTML, report.Style{})
	if strings.Count(page.String(), `class="untried"`) != 2 || !strings.Contains(page.String(), `<span class="mark bad" title="STORE/before/cut/1@orders-6: lost">lost</span>`) {
		t.Errorf("want a gap for the kill of each further kind, and the loss:\n%s", &page)
	}
}

// TestKindThatIsMoved has a balance whose amounts do not all show in the input.
func TestKindThatIsMoved(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	if r := sweepDesign(t, retryDesignOf(3000014), only("503")); !r.Passed() || len(r.Cells) != 2 || r.Cells[1].Outcome != cell.Moved {
		t.Error(r)
	}
}

// TestKindThatWaitsForABatch has a record that is written only if it is fed alone.
func TestKindThatWaitsForABatch(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	wantUntested(t, sweepDesign(t, designOf(2000982), only("STORE/after/cut")), "like line 12 got no cell")
}
