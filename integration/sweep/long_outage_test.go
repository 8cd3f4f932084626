//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestLongOutage has the same four programs on two clients. The tests of the package virtual have those on franz-go.
func TestLongOutage(t *testing.T) {
	t.Parallel()
	for client, needs := range map[string]tier.Tier{"confluent-kafka": tier.EndToEnd, "Java": tier.Weekly} {
		for mode, c := range map[string]struct {
			before, after cell.Outcome
			advice        string // a part of that of the only bug; "" if the sweep passes
		}{
			"exits":   {cell.ProgramFailed, cell.ProgramFailed, ""},
			"aborts":  {cell.ExactlyOnce, cell.ExactlyOnce, ""},
			"resends": {cell.ExactlyOnce, "probably duplicated", verdict.AdviceOnResend},
			"logs":    {"missing", "unconfirmed", "--allow long-outage=missing"},
		} {
			t.Run(client+" "+mode, func(t *testing.T) {
				tier.Need(t, needs)
				t.Parallel()
				program := append([]string{"--"}, commandtest.Writer(t, client+" that gives up", mode)...)
				r := sweepCommand(t, nil, []string{"--topic", "orders", "--only", "long-outage", "--strict"}, program)
				var outcomes []cell.Outcome
				for _, c := range r.Cells {
					outcomes = append(outcomes, c.Outcome)
				}
				if want := []cell.Outcome{c.before, c.after}; !slices.Equal(outcomes, want) || hasUntried(r, "--outage") || len(r.Untested) > 0 {
					t.Errorf("got %q, want %q; not tried: %v", outcomes, want, r.NotTried)
				}
				if c.advice == "" && !r.Passed() || c.advice != "" && (r.Broken != 1 || !strings.Contains(r.Findings[0].Advice, c.advice)) {
					t.Errorf("%d cells break with %+v, want the advice %q", r.Broken, r.Findings, c.advice)
				}
			})
		}
	}
}

// TestLongOutageIsOutlasted has a loop around a client that gives up only after the outage. The printed command must find its duplicate.
func TestLongOutageIsOutlasted(t *testing.T) {
	t.Parallel()
	program := append([]string{"--"}, commandtest.Writer(t, "confluent-kafka that gives up", "resends")...)
	r := sweepCommand(t, nil, []string{"--topic", "orders", "--only", "produce/after/long-outage", "--outage", "1ms", "--strict"}, program)
	wantCells(t, r, 1, cell.ExactlyOnce)
	if len(r.Untested) != 1 || !hasUntried(r, "--outage") || !strings.Contains(r.TestWith, " --outage 6m ") {
		t.Fatalf("untested are %q, not tried %v, and the command is %q", r.Untested, r.NotTried, r.TestWith)
	}
	code, r := pasteCommand(t, r.TestWith)
	if code != 1 || r.Broken != 1 || r.Findings[0].Outcome != cell.ProbablyDuplicated {
		t.Errorf("the command ends with %d, and finds %+v", code, r.Findings)
	}
}

// TestLongOutageAwaitsClient has a client that gives up after the time limit of its run, and a program that then hangs or ends.
func TestLongOutageAwaitsClient(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for afterwards, want := range map[string]cell.Outcome{"exit 1": cell.ProgramFailed, "tail -f /dev/null": cell.Hung} {
		t.Run(afterwards, func(t *testing.T) {
			t.Parallel()
			writer := commandtest.Writer(t, "confluent-kafka", "3", "each", "enable.idempotence=true", "delivery.timeout.ms=18000")
			program := append([]string{"--", "sh", "-c", `"$@"; [ $FENCEPOST_CELL = none ] || ` + afterwards, "sh"}, writer...)
			r, p := sweepProcess(t, nil, []string{"--only", "produce/before/long-outage", "--timeout", "15s"}, program)
			wantCells(t, r, 1, want)
			if len(r.Untested) > 0 || !strings.HasPrefix(r.Cells[0].Rule, "outage 6m0s ") || !(data{"6m", "--outage"}).in(p.Stderr.String()) {
				t.Errorf("the rule is %q, and untested are %q:\n%s", r.Cells[0].Rule, r.Untested, p.Stderr.String())
			}
		})
	}
}

// TestLongOutageOfUser has a client with its default limit of five minutes.
func TestLongOutageOfUser(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	program := append([]string{"--"}, commandtest.Writer(t, "confluent-kafka", "3", "each", "enable.idempotence=true")...)
	r := sweepCommand(t, nil, []string{"--outage", "35s", "--only", "long-outage", "--timeout", "30s"}, program)
	wantCells(t, r, 2, cell.ExactlyOnce)
	if !hasUntried(r, "delivery.timeout.ms") || !strings.HasPrefix(r.Cells[0].Rule, "outage 35s ") {
		t.Errorf("the rule is %q, and not tried are %v", r.Cells[0].Rule, r.NotTried)
	}
}

func TestPromiseOfOneTopic(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		expect string
		tier   tier.Tier
		broken int
	}{
		{"audit=at-least-once", tier.EndToEnd, 0},
		{"orders=at-least-once", tier.Full, 1},
		{"at-least-once --expect audit=exactly-once", tier.Full, 1},
	} {
		t.Run(c.expect, func(t *testing.T) {
			tier.Need(t, c.tier)
			t.Parallel()
			r := sweepAudit(t, strings.Fields("--only produce/after/long-outage/first-in-audit --expect "+c.expect)...)
			if len(r.Cells) != 1 || r.Broken != c.broken || !strings.Contains(string(r.Cells[0].Outcome), "duplicated") {
				t.Errorf("want a duplicate that breaks %d cells: %+v", c.broken, r.Cells)
			}
		})
	}
}
