package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/kafkatest"
)

var (
	keepsWindow = recordedSweep{design: "window", schema: "schema.sql", only: []string{"offset_commit/after/kill/first", "fetch/after/pause"}, want: []string{"wrong value: forgets-state in accounts"}}
	marksByHash = recordedSweep{design: "hashes", schema: "schema.sql", only: []string{"DATABASE_URL/after/kill/1"}, want: []string{"wrong value: marks-before-work in accounts"}, bugs: mistakes{cause.MarksBeforeWork}}
	remembers   = recordedSweep{
		design: "remembers", only: []string{"join"}, input: "orders-12.jsonl", broker: []kafkatest.Option{kafkatest.Topic("orders", 2)}, with: func(p *spec.Program) { p.InputKey = "id" },
		want: []string{"duplicated: keeps-position in invoices"},
	}
)

func TestCausesFromEvidence(t *testing.T) {
	checkSweeps(t, []recordedSweep{
		keepsWindow, marksByHash,
		{design: "statuses", schema: "schema.sql", only: []string{"produce/before/fatal/first"}, want: []string{"lost: commits-past-failure in invoices"}},
		remembers,
	})
}

// A pool of workers may commit a lower offset later. Then the next owner of the partition is right to read the record again.
func TestCommitThatGoesBack(t *testing.T) {
	program, runs := remembers.load(t)
	for _, r := range runs {
		for _, c := range r.Trace.Commits {
			c.Offset = 0
			r.Trace.Rewinds = append(r.Trace.Rewinds, c)
		}
	}
	if f := judge(t, program, runs).Findings[0]; f.Mistake == cause.KeepsPosition {
		t.Errorf("%s; %s", f.Cause, f.Advice)
	}
}

// checkUnexplained fails the test if a finding has the cause or the evidence that only a further run can show.
func checkUnexplained(t *testing.T, s recordedSweep, f *result.Finding) {
	t.Helper()
	if f.Mistake == cause.ForgetsState {
		t.Errorf("%s: no run shows %q", s.name(), f.Cause)
	}
	savedtext.Check(t, s.name()+" means: no word of a run in which the record came alone", f.Evidence)
}

// TestExperimentsOnlyExplain judges two sweeps with their further runs, and without.
func TestExperimentsOnlyExplain(t *testing.T) {
	for _, s := range []recordedSweep{keepsWindow, marksByHash} {
		program, runs := s.load(t)
		with := judge(t, program, runs)
		without := judge(t, program, slices.DeleteFunc(runs, func(r *recording.Recording) bool { return r.Purpose.IsExperiment() }))
		for i, c := range with.Cells {
			if other := without.Cells[i]; c.Outcome != other.Outcome || c.Breaks != other.Breaks || c.IsConfirmed() != other.IsConfirmed() {
				t.Errorf("%s is %s, and %s without the further runs", c.Name(), c.Outcome, other.Outcome)
			}
		}
		checkUnexplained(t, s, &without.Findings[0])
	}
}

// TestExperimentWithoutDamage gives each further run the outputs of a run without faults. It must then explain nothing.
func TestExperimentWithoutDamage(t *testing.T) {
	for _, s := range []recordedSweep{keepsWindow, marksByHash} {
		program, runs := s.load(t)
		for _, r := range experimentsOf(runs) {
			r.Outputs = runs[0].Outputs
		}
		checkUnexplained(t, s, &judge(t, program, runs).Findings[0])
	}
}

// TestRestartWithoutMemory has programs that a restart damages even while they are idle.
func TestRestartWithoutMemory(t *testing.T) {
	replays := recordedSweep{design: "replays", schema: "inventory.sql", only: []string{"DATABASE_URL/before/cut/3"}, outcome: cell.WrongValue, bugs: mistakes{cause.RepeatsWork}}
	releases := recordedSweep{design: "releases-at-start", schema: "inventory.sql", only: []string{"offset_commit/after/kill/first"}, outcome: cell.WrongValue}
	t.Run("saved", func(t *testing.T) { checkSweeps(t, []recordedSweep{replays, releases}) })
	for mistake, s := range map[cause.Mistake]recordedSweep{cause.RepeatsWork: replays, "": releases} {
		program, runs := s.load(t)
		if len(experimentsOf(runs)) == 0 {
			t.Errorf("%s has no run with idle restarts", s.name())
		}
		for _, f := range judge(t, program, runs).Findings {
			if f.IsBug() && f.Mistake != mistake {
				t.Errorf("%s: %s; %s", s.name(), f.Mistake, f.Text)
			}
		}
	}
}
