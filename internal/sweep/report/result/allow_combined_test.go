package result_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

var (
	outageBefore = cell.New("produce", cell.Before, cell.LongOutage, "second", "")
	outageAfter  = cell.New("produce", cell.After, cell.LongOutage, "second", "")
	partialFatal = cell.New("produce", cell.Before, cell.OnePartitionFatal, cell.First, "")
)

// endedRun returns the run of a program that has ended with exit code 0. It has stored none of its three records if the findings have a wrong count.
func endedRun(c cell.Cell, kinds ...verdict.Kind) *recording.Recording {
	topic := verdict.Topic{State: verdict.NotExactlyOnce, Expected: new(uint64(3)), Totals: map[verdict.Kind]int{}}
	for _, kind := range kinds {
		topic.Totals[kind] = 1
	}
	return &recording.Recording{Cell: c, Reached: true, Verdict: &verdict.Report{State: topic.State, Topics: []verdict.Topic{topic}}}
}

func programThatEnds(timeout time.Duration) *baseline.Baseline {
	b := &baseline.Baseline{Program: spec.Ends, Spec: &spec.Spec{Input: &spec.Input{}}}
	b.Spec.Timeout = timeout
	return b
}

func TestExcusesOfCombinedCells(t *testing.T) {
	duplicate := endedRun(outageAfter, verdict.ProbablyDuplicated)
	loss := endedRun(outageBefore, verdict.Missing, verdict.WrongCount)
	stopsEarly := endedRun(outageAfter, verdict.Unconfirmed, verdict.WrongCount)
	for name, c := range map[string]struct {
		run         *recording.Recording
		allow, skip string
		known       cell.Outcome
		breaks      bool
	}{
		"a duplicate":                             {run: duplicate, breaks: true},
		"a duplicate, allowed at a disconnect":    {run: duplicate, allow: "produce/after/disconnect=duplicated"},
		"a duplicate, allowed in an outage":       {run: duplicate, allow: "outage"},
		"a duplicate, allowed at another fault":   {run: duplicate, allow: "drop", breaks: true},
		"a duplicate, with a loss allowed":        {run: endedRun(outageAfter, verdict.Missing, verdict.Duplicated), allow: "long-outage=missing", breaks: true},
		"a duplicate, with any count allowed":     {run: duplicate, allow: "*=wrong count", breaks: true},
		"a duplicate, without the fatal cells":    {run: duplicate, skip: "fatal", breaks: true},
		"a known duplicate":                       {run: duplicate, known: cell.Duplicated},
		"a duplicate beside a known loss":         {run: duplicate, known: "missing", breaks: true},
		"a loss":                                  {run: loss, breaks: true},
		"a loss, allowed after a fatal error":     {run: loss, allow: "fatal=missing"},
		"a loss, allowed only at a disconnect":    {run: loss, allow: "disconnect", breaks: true},
		"a loss, without the fatal cells":         {run: loss, skip: "fatal"},
		"only unconfirmed":                        {run: endedRun(outageAfter, verdict.Unconfirmed)},
		"unconfirmed, and too few":                {run: stopsEarly, breaks: true},
		"too few, with the flag of the advice":    {run: stopsEarly, allow: "long-outage=missing"},
		"too few, as allowed after a fatal error": {run: stopsEarly, allow: "produce/after/fatal=unconfirmed"},
		"too few, and a known loss":               {run: stopsEarly, known: "missing"},
		"one partition":                           {run: endedRun(partialFatal, verdict.Missing, verdict.WrongCount), breaks: true},
		"one partition, allowed as fatal":         {run: endedRun(partialFatal, verdict.Missing, verdict.WrongCount), allow: "fatal=missing"},
		"one partition, allowed as that":          {run: endedRun(partialFatal, verdict.Missing, verdict.WrongCount), allow: "one-partition"},
	} {
		t.Run(name, func(t *testing.T) {
			excused := result.Policy{Skipped: strings.Fields(c.skip), KnownBugs: []result.Bug{{Outcome: c.known, Class: cell.ClassFailure}}}
			if c.allow != "" {
				a, err := sweep.ParseSelector(new(spec.Program), c.allow)
				if err != nil {
					t.Fatal(err)
				}
				excused.Allow = []ended.Selector{a}
			}
			if got := result.Judge(c.run, programThatEnds(0), excused); got.Breaks != c.breaks {
				t.Errorf("%q breaks: %v, want %v", got.Outcome, got.Breaks, c.breaks)
			}
		})
	}
}

func TestSkipOfCombinedCells(t *testing.T) {
	all := []cell.Cell{outageBefore, outageAfter, partialFatal}
	for pattern, skipped := range map[string][]cell.Cell{
		"outage": {outageBefore, outageAfter}, "disconnect": {outageAfter}, "fatal": {partialFatal}, "one-partition": {partialFatal},
		"delay": nil, "each": nil, "init_producer_id": nil,
	} {
		for _, c := range all {
			if got := (sweep.Selection{Skip: []string{pattern}}).Includes(c); got == slices.Contains(skipped, c) {
				t.Errorf("without %s, %s runs: %v", pattern, c.Name(), got)
			}
		}
	}
}

func TestHangInLenientCell(t *testing.T) {
	run := endedRun(outageBefore, verdict.Missing)
	run.Ending = recording.TimedOut
	for name, c := range map[string]struct {
		allowed  []ended.Selector
		warnings int
	}{"is a warning": {nil, 1}, "unless it is allowed": {[]ended.Selector{{Pattern: "outage", Outcome: cell.Hung}}, 0}} {
		t.Run(name, func(t *testing.T) {
			got := result.Judge(run, programThatEnds(0), result.Policy{Allow: c.allowed})
			if findings := result.FindingsOf([]result.CellResult{got}); got.Outcome != cell.Hung || got.Breaks || len(findings) != c.warnings {
				t.Errorf("%q breaks: %v, with %d findings; want %d warnings", got.Outcome, got.Breaks, len(findings), c.warnings)
			}
		})
	}
}

func TestOutageOfTopic(t *testing.T) {
	ofAudit := cell.New("produce", cell.After, cell.LongOutage, cell.FirstIn+"audit", "")
	for _, kinds := range [][]verdict.Kind{{verdict.Missing, verdict.WrongCount}, {verdict.ProbablyDuplicated}, {verdict.Reordered}} {
		if got := result.Judge(endedRun(ofAudit, kinds...), programThatEnds(0), result.Policy{}); got.Breaks {
			t.Errorf("%q breaks without a surplus of records", kinds)
		}
	}
	duplicate := []result.Problem{result.Breaking(judge.Problem{Outcome: cell.Duplicated, Sink: "orders"})}
	earlier := &result.Result{Cells: []result.CellResult{{Cell: outageAfter, Problems: duplicate}}}
	if all := (result.Policy{}).Since(earlier).Allow; !ended.Allows(all, ofAudit, cell.Duplicated) || ended.Allows(all, outageAfter, cell.Duplicated) {
		t.Errorf("a report with one outage allows %v, want only the outages of topics", all)
	}
	earlier.Cells = append(earlier.Cells, result.CellResult{Cell: ofAudit})
	if all := (result.Policy{}).Since(earlier).Allow; all != nil {
		t.Errorf("a report in which the topic has passed allows %v", all)
	}
}
