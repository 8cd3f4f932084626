package report

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/google/go-cmp/cmp"
)

// wordy is a pass with something of each part that the short form leaves out.
func wordy() *result.Result {
	r := passing()
	r.Notes, r.Replayed, r.Tuned = nil, true, []string{"the JVM compiles less"}
	r.Compared = []compare.Sink{
		{Name: compare.TableSink.Named("ledger"), Method: compare.ByWords, PerRecord: []int{1, 1}, Traced: r.Input, Skipped: []compare.Skipped{{Field: "id", Why: compare.Varies}}},
		{Name: compare.TableSink.Named("settings"), Method: compare.NotAtAll},
	}
	r.Kinds = []result.CoveredKind{{Label: "orders type=placed", Writes: []string{`table "ledger"`}}, {Label: "orders type=refund"}, {Label: "orders type=rare", LeftOut: true}}
	r.NotTried = append(r.NotTried, trial.Untried{What: "faults at CACHE", Why: "TLS hides the calls"})
	for _, name := range []string{"DB/before/cut/1", "DB/after/cut/1", "fetch/after/sigterm/first"} {
		c := cellResult(name, cell.ExactlyOnce)
		if c.API == "DB" {
			c.Call = insert
		}
		r.Cells = append(r.Cells, c)
	}
	return r
}

func TestPassWithFewRecords(t *testing.T) {
	for records, want := range []bool{false, true, true, false} {
		r := passing()
		r.Input = records
		if line := resultLine(r); strings.Contains(line, "has tested little") != want {
			t.Errorf("%d records: got %s", records, line)
		}
	}
}

func TestBriefPass(t *testing.T) {
	const want = `Sweep of billing, with 12 records of orders

  compared      table ledger, by number (1 for each record)
  not compared  table settings; ledger.id
  kinds         orders type=placed; orders type=refund
  tried         2 kills, 2 failed calls to DB, SIGTERM and a rewind to the first offset
  not tried     - faults at CACHE: TLS hides the calls
                - 2 cases that most sweeps leave out; see --verbose

PASSED in 14 s: no record was lost or duplicated under 5 faults
0 of 5 cells break (seed 42)
`
	if diff := cmp.Diff(want, written(t, wordy(), Text, false)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWholeCoverage(t *testing.T) {
	verbose, list := wordy(), wordy()
	verbose.Verbose, list.Listed = true, []result.ListedCell{}
	for name, got := range map[string]string{
		"--verbose": written(t, verbose, Text, false), "--list": written(t, list, Text, false),
		"JSON": written(t, wordy(), JSON, false), "JUnit": written(t, wordy(), JUnit, false), "HTML": written(t, wordy(), HTML, false),
	} {
		for _, want := range []string{"brokers that crash (use --brokers 3)", "ledger.id, which differs from run to run", "orders type=rare: left out", "the JVM compiles less", "4 calls to DATABASE_URL"} {
			if !strings.Contains(got, want) {
				t.Errorf("%s does not have %q", name, want)
			}
		}
	}
}

func TestTriviaNeedVerbose(t *testing.T) {
	for _, verbose := range []bool{false, true} {
		r := wordy()
		r.Verbose, r.Trivia = verbose, map[string]bool{"ledger.id": true, compare.TableSink.Named("settings"): true}
		got := written(t, r, Text, false)
		if strings.Contains(got, "ledger.id") != verbose || strings.Contains(got, "settings") != verbose {
			t.Errorf("verbose is %v:\n%s", verbose, got)
		}
	}
}

func TestPassByCountsAlone(t *testing.T) {
	r := wordy()
	r.Compared[0].Method = compare.ByCount
	if got, want := resultLine(r), "PASSED in 14 s: no value was compared, and the number of outputs showed no bug under 5 faults"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
