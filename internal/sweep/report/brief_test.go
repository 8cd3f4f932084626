package report

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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
		line := resultLine(r)
		if differs := line != resultLine(passing()); differs != want {
			t.Errorf("%d records: got %s", records, line)
		}
		if want {
			savedtext.Check(t, fmt.Sprint(records, " means: the sweep has tested little"), line)
		}
	}
}

func TestBriefPass(t *testing.T) {
	savedtext.Check(t, "means: no reasons, no tuning, no kind that is left out, and only a count of the usual cases", written(t, wordy(), Text, false))
}

func TestWholeCoverage(t *testing.T) {
	verbose, list := wordy(), wordy()
	verbose.Verbose, list.Listed = true, []result.ListedCell{}
	whySkipped := regexp.MustCompile(`ledger\.id[\w ,:]*`).FindString(written(t, verbose, Text, false))
	savedtext.Check(t, "means: ledger.id differs from run to run", whySkipped)
	for name, got := range map[string]string{
		"--verbose": written(t, verbose, Text, false), "--list": written(t, list, Text, false),
		"JSON": written(t, wordy(), JSON, false), "JUnit": written(t, wordy(), JUnit, false), "HTML": written(t, wordy(), HTML, false),
	} {
		for _, want := range []string{"brokers that crash", "--brokers 3", whySkipped, "orders type=rare", "the JVM compiles less", "4 calls to DATABASE_URL"} {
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
	savedtext.Check(t, "means: no value was compared", resultLine(r))
}
