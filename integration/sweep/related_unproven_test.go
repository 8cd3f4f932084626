//go:build unix

package sweep_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// This file has the designs of ../service/on_purpose.go that read several topics.

// reviewFlags returns the flags for the design review. The payments from 1600 cents on have a high risk.
func reviewFlags(t *testing.T) []string {
	risk := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cents, _ := strconv.Atoi(r.FormValue("cents")); cents < 1600 {
			fmt.Fprint(w, "low")
		}
	}))
	t.Cleanup(risk.Close)
	return append(ordersAndPayments(t), withTables(t, "on_purpose.sql"), "--dependency=RISK_URL="+risk.URL)
}

// lastWriterFlags returns the flags for the design last-writer. The first eight orders are shipped.
func lastWriterFlags(t *testing.T) []string {
	var shipments []string
	for n := 1; n <= 8; n++ {
		shipments = append(shipments, fmt.Sprintf(`{"type": "ship", "id": "s-%d", "order": "o-%02d"}`+"\n", 70+n, n))
	}
	return append(ordersAndPayments(t), inputOf(t, "shipments", shipments), "--env=TOPICS=orders,payments,shipments", withTables(t, "on_purpose.sql"))
}

// patientJoinFlags returns the flags for the design patient-join. Each payment is a little older than its order, so none waits without faults.
func patientJoinFlags(t *testing.T) []string {
	var payments []string
	for n := 1; n <= 12; n++ {
		payments = append(payments, fmt.Sprintf(`{"id": "p-%d", "order": "o-%02d", "cents": %d, "at": %d}`+"\n", 50+n, n, 100+137*n, 1789999995+40*n))
	}
	return []string{inputOf(t, "orders", relatedLines(t, "orders")), inputOf(t, "payments", payments), withTables(t, "on_purpose.sql")}
}

// wantUnproven fails unless a cell has an outcome that leaves the sweep undecided.
func wantUnproven(t *testing.T, r result.Result, name string, outcome cell.Outcome, want ...string) {
	t.Helper()
	wantCellWith(t, r, name, problem{outcome: outcome, isUnproven: true, data: want})
	if r.State() != result.Undecided {
		t.Errorf("the sweep is %s, want undecided", r.State())
	}
}

func TestRelatedFallback(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const cut = "RISK_URL/before/cut/1"
	for name, c := range map[string]struct {
		bug, flag string
		want      problem
	}{
		"another status":                    {"", "--seed=1", problem{outcome: cell.Undecided, data: data{"--given-up REVIEW"}}},
		"a named status":                    {"", "--given-up=REVIEW", problem{outcome: cell.GivenUp, data: data{"REVIEW"}}},
		"a missing write":                   {"gives-up", "--seed=1", problem{outcome: cell.Lost, data: data{"p-52"}}},
		"another status, and a missing row": {"forgets", "--seed=1", problem{outcome: cell.Lost, sink: "payments"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, append(reviewFlags(t), c.flag, "--only="+cut+"@1"), service(t, "review", c.bug))
			if got := wantCellWith(t, r, cut, c.want); got.Breaks != (c.bug != "") {
				t.Errorf("breaks is %v", got.Breaks)
			}
		})
	}
}

func TestRelatedLastWriter(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const pause = "DATABASE_URL/before/pause/1"
	sweep := func(t *testing.T, flags ...string) result.Result {
		t.Parallel()
		return sweepCommand(t, nil, slices.Concat(lastWriterFlags(t), flags, []string{"--only=" + pause}), service(t, "last-writer", ""))
	}
	t.Run("a chosen order", func(t *testing.T) {
		wantUnproven(t, sweep(t, "--forbid=undecided", "--forbid=differs"), pause, cell.WrongValue, "parts.changed_by")
	})
	t.Run("forbidden", func(t *testing.T) {
		wantFinding(t, sweep(t, "--forbid=unproven"), problem{outcome: cell.WrongValue, data: data{"parts.changed_by"}})
	})
}

// With a short timeout the run times out. Otherwise it ends with records that are neither written nor committed.
func TestRelatedPatientJoin(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const kill = "offset_commit/after/kill/first@orders-12"
	for _, timeout := range []string{"30s", "3m"} {
		t.Run(timeout, func(t *testing.T) {
			t.Parallel()
			r := sweepCommand(t, nil, append(patientJoinFlags(t), "--timeout="+timeout, "--forbid=undecided", "--only="+kill), service(t, "patient-join", ""))
			wantUnproven(t, r, kill, cell.Hung, "orders")
		})
	}
}
