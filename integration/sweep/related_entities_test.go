//go:build unix

package sweep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// This file has the designs of ../service/files.go, whose events have no id but that of their entity.

// entityLines returns an event for each number from first to last. Without cents, it has only the id.
func entityLines(first, last int, cents func(n int) int) (lines []string) {
	for n := first; n <= last; n++ {
		if cents == nil {
			lines = append(lines, fmt.Sprintf(`{"id": "p-%d"}`+"\n", n))
		} else {
			lines = append(lines, fmt.Sprintf(`{"id": "p-%d", "cents": %d}`+"\n", n, cents(n)))
		}
	}
	return lines
}

func hundreds(n int) int { return 137 * n }

// parcelFlags returns the flags for twelve paid parcels, of which eight are sent and three refused. A payment repeats the amount of its parcel.
func parcelFlags(t *testing.T, cents func(n int) int) []string {
	return []string{
		"--in-order", inputOf(t, "placed", entityLines(10, 21, cents)), inputOf(t, "paid", entityLines(10, 21, cents)),
		inputOf(t, "sent", entityLines(10, 17, nil)), inputOf(t, "refused", entityLines(19, 21, nil)), withTables(t, "files.sql"),
	}
}

// statusFlags is parcelFlags with a status and a sender in each event.
func statusFlags(t *testing.T) []string {
	file := func(topic, status, by string, first, last int) string {
		var lines []string
		for n := first; n <= last; n++ {
			lines = append(lines, fmt.Sprintf(`{"id": "p-%d", "status": %q, "by": %q}`+"\n", n, status, by))
		}
		return inputOf(t, topic, lines)
	}
	return []string{
		"--in-order", file("placed", "NEW", "shop", 10, 21), file("paid", "PAID", "billing", 10, 21),
		file("sent", "SENT", "warehouse", 10, 17), file("refused", "REFUSED", "risk", 18, 21), withTables(t, "files.sql"),
	}
}

// bankFlags returns the flags for six accounts and eighteen transfers.
func bankFlags(t *testing.T) []string {
	var transfers []string
	for n := range 18 {
		account := 10 + n/3
		transfers = append(transfers, entityLines(account, account, func(int) int { return hundreds(10 + n) })...)
	}
	opened := entityLines(10, 15, func(n int) int { return 50_000 + 700*n })
	return []string{"--in-order", inputOf(t, "opened", opened), inputOf(t, "transfers", transfers), withTables(t, "files.sql"), "--ignore=positions"}
}

// TestRelatedCallsOfLaterFile has payments that are named by their amounts, which the INSERTs of their parcels have, too.
func TestRelatedCallsOfLaterFile(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const cut = "DATABASE_URL/before/cut/1@paid-1"
	for bug, outcome := range map[string]cell.Outcome{"skips-failures": cell.Lost, "": cell.ExactlyOnce} {
		t.Run(string(outcome), func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, []string{
				"--in-order", inputOf(t, "placed", entityLines(10, 25, hundreds)), inputOf(t, "paid", entityLines(10, 21, hundreds)),
				withTables(t, "files.sql"), "--ignore=parcels.version", "--only=" + cut,
			}, service(t, "parcels", bug))
			if c := wantCell(t, r, cut, outcome); c.Breaks != (bug != "") || !strings.Contains(c.Call, "(id, status)") {
				t.Errorf("breaks is %v at %q; want the statement of a payment", c.Breaks, c.Call)
			}
		})
	}
}

// TestRelatedLagWithBranches has tables with one row for each parcel that also look like a history: sent and refused parcels have different rows.
func TestRelatedLagWithBranches(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const lag = "input/before/lag/first-in-paid"
	setBack := problem{outcome: cell.WrongValue, mistake: cause.NeedsOrder, data: data{"parcels.status", "PAID", "SENT"}}
	small := func(n int) int { return n - 9 } // as the versions of other rows
	for name, c := range map[string]struct {
		design, bug string
		cents       func(int) int
		want        problem
		state       result.State
	}{
		"a status is set back":           {"parcels", "resets-status", hundreds, setBack, result.Failed},
		"the amounts are small":          {"parcels", "resets-status", small, setBack, result.Failed},
		"the status is right":            {"parcels", "", hundreds, problem{outcome: cell.ExactlyOnce}, result.Passed},
		"only the last event differs":    {"parcel-trail", "", hundreds, problem{outcome: cell.WrongValue, isUnproven: true}, result.Undecided},
		"the status differs beside that": {"parcel-trail", "resets-status", hundreds, problem{outcome: cell.WrongValue, data: data{"parcels.status"}}, result.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, append(parcelFlags(t, c.cents), "--forbid=lag", "--only="+lag), service(t, c.design, c.bug))
			wantCellWith(t, r, lag, c.want)
			wantState(t, r, c.state)
		})
	}
}

// TestRelatedLagWithCopiedTexts has a right status beside the sender of the last event, and both come from the input.
func TestRelatedLagWithCopiedTexts(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const lag = "input/before/lag/first-in-paid"
	r := sweepCommand(t, nil, append(statusFlags(t), "--forbid=lag", "--only="+lag), service(t, "parcel-copies", ""))
	wantUnproven(t, r, lag, cell.WrongValue)
}

func TestRelatedKillInLastFile(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const kill = "fetch/after/kill/first@transfers-10"
	for name, c := range map[string]struct {
		design, bug, flag string
		want              problem
		state             result.State
	}{
		"transfers are booked again": {"bank", "books-again", "--expect=exactly-once", problem{outcome: cell.WrongValue, data: data{"accounts.cents"}}, result.Failed},
		"that is allowed":            {"bank", "books-again", "--expect=at-least-once", problem{outcome: cell.WrongValue}, result.Passed},
		"the position is stored":     {"bank", "", "--expect=exactly-once", problem{outcome: cell.ExactlyOnce}, result.Passed},
		"a view takes another way":   {"bank-view", "", "--ignore=accounts.changed_by", problem{outcome: cell.WrongValue, isUnproven: true}, result.Undecided},
		"only a text shows that way": {"bank-view", "", "--ignore=accounts.last_cents", problem{outcome: cell.Undecided, data: data{"accounts.changed_by"}}, result.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, append(bankFlags(t), "--quick", c.flag, "--only="+kill), service(t, c.design, c.bug))
			wantCellWith(t, r, kill, c.want)
			wantState(t, r, c.state)
		})
	}
}
