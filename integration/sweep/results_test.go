//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// This file has the sweeps whose result does not follow from the outcome of a cell alone.

// afterFault returns a producer of three orders that goes on with a script in each cell. In the script, "$@" is that producer.
func afterFault(t *testing.T, script string) []string {
	writer := commandtest.Writer(t, "confluent-kafka", "3", "each", "enable.idempotence=true")
	return append([]string{"--", "sh", "-c", `"$@" && { [ $FENCEPOST_CELL = none ] || ` + script + "; }", "sh"}, writer...)
}

const (
	lostResponse = "produce/after/disconnect/first"
	oneMoreOrder = `echo late | kcat -b $KAFKA_BOOTSTRAP_SERVERS -P -X enable.idempotence=true -t orders`
)

func TestResultOfWrongCount(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]result.State{"--seed=1": result.Undecided, "--records=orders=3": result.Failed} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, []string{flag, "--only=" + lostResponse}, afterFault(t, oneMoreOrder))
			wantCell(t, r, lostResponse, cell.WrongCount)
			wantState(t, r, want)
		})
	}
}

func TestResultOfHangInLenientCell(t *testing.T) {
	t.Parallel()
	const outage = "produce/before/long-outage"
	r := sweepCommand(t, nil, []string{"--only=" + outage, "--outage=1s", "--timeout=15s"}, afterFault(t, "tail -f /dev/null"))
	wantCells(t, r, 1, cell.Hung)
	wantState(t, r, result.Undecided)
}

// TestAnswerToUndecidedSweep pastes the two commands of a report into a shell.
func TestAnswerToUndecidedSweep(t *testing.T) {
	t.Parallel()
	code, r, texts := sweepWithReports(t, nil, append([]string{"--only=" + lostResponse}, afterFault(t, oneMoreOrder)...)...)
	report := texts["standard output"]
	if code != 3 || r.Question == nil || !strings.Contains(report, "UNDECIDED") || strings.Contains(report, "PASSED") {
		t.Fatalf("exit code %d:\n%s", code, report)
	}
	for command, want := range map[string]int{r.Question.Forbid: 1, r.Question.Allow: 0} {
		if !strings.Contains(report, command) {
			t.Errorf("the report lacks %s:\n%s", command, report)
		}
		if code, r := pasteCommand(t, command); code != want || len(r.Cells) != 1 {
			t.Errorf("exit code %d after %d cells, want %d after one, of %s", code, len(r.Cells), want, command)
		}
	}
}

// TestApplicationWithoutIdempotence loses the response to a Produce, so the client stores an event twice.
func TestApplicationWithoutIdempotence(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for name, c := range map[string]struct {
		application
		bug   string
		flags []string
		want  result.State
	}{
		"nothing else repeats the event": {forwarding, "no-idempotence", nil, result.Failed},
		"with idempotence":               {forwarding, "", nil, result.Passed},
		"its readers expect repeats":     {forwarding, "no-idempotence", []string{"--expect=orders=at-least-once"}, result.Passed},
		"an outbox repeats it anyway":    {withOutbox, "no-idempotence", nil, result.Passed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, append(c.flags, "--only=produce/after/disconnect"), c.args(t, postgres.Get(t), c.bug))
			if wantState(t, r, c.want); c.want == result.Failed {
				wantFinding(t, r, problem{outcome: cell.Duplicated, mistake: cause.Resends, sink: "orders"})
			}
		})
	}
}

// TestBaselineOfEarlierRelease has reports of commit 0afee729, in which each of these sweeps has passed.
func TestBaselineOfEarlierRelease(t *testing.T) {
	t.Parallel()
	ofService := func(design, bug string) func(*testing.T) []string {
		return func(t *testing.T) []string { return slices.Concat(flagsOf(t, design), service(t, design, bug)) }
	}
	for name, c := range map[string]struct {
		only    string
		program func(*testing.T) []string
	}{
		"noted-loss":   {"end_txn/before/transaction-timeout", ofService("txn-renews", "reads-on")},
		"noted-repeat": {"produce/after/disconnect", func(t *testing.T) []string { return forwarding.args(t, nil, "no-idempotence") }},
		"undecided":    {"fatal", ofService("forward", "gives-up")},
		"stalled":      {"fatal", ofService("relay", "stalls")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			baseline := "--baseline=../../internal/sweep/report/result/testdata/report-0afee729-" + name + ".json"
			r := sweepCommand(t, nil, []string{baseline, "--only=" + c.only}, c.program(t))
			if wantState(t, r, result.Passed); len(r.Cells) != 1 || len(r.Cells[0].Problems) == 0 {
				t.Errorf("want one cell that still has its problem: %+v", r.Cells)
			}
		})
	}
}
