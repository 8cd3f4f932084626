//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyExitsWhenIdle has a service that is gone before its first input, between two records that come alone, and when the copy of an event comes.
func TestDependencyExitsWhenIdle(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for bug, want := range map[string]cell.Outcome{"no-inbox": cell.Duplicated, "": cell.ExactlyOnce} {
		t.Run(string(want), func(t *testing.T) {
			command := service(t, "exits-when-idle", bug)
			t.Parallel()
			flags := []string{"--service", "--input=orders=" + ordersFile(t), "--dependency=DATABASE_URL=" + newBilling(t, postgres.Get(t)), "--only=resent"}
			r := sweepCommand(t, nil, flags, command)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != want || r.Cells[0].Breaks {
				t.Errorf("got %+v, want one cell that is %s and passes", r.Cells, want)
			}
			if !hasUntried(r, "DATABASE_URL", trial.NotAlone) {
				t.Errorf("not tried: %+v, want the faults that need a record alone", r.NotTried)
			}
		})
	}
}

// TestDependencyOverwritesAndExits has a service that writes each record at once, but whose exit leaves the sweep without snapshots.
func TestDependencyOverwritesAndExits(t *testing.T) {
	tier.Need(t, tier.Full)
	command := service(t, "latest-exits-when-idle", "")
	t.Parallel()
	flags := []string{"--service", "--input=orders=" + ordersFile(t), "--dependency=DATABASE_URL=" + newBilling(t, postgres.Get(t)), "--only=offset_commit/after/kill/first"}
	r := sweepCommand(t, nil, flags, command)
	wantState(t, r, result.Passed)
	wantUntested(t, r, "latest", trial.NotAlone)
}

func TestServiceExitsBeforeFetch(t *testing.T) {
	tier.Need(t, tier.Full)
	args := append([]string{"sweep", "--service", "--input=orders=" + ordersFile(t)}, service(t, "exits-before-a-fetch", "")...)
	t.Parallel()
	p := commandtest.Start(t, nil, "", commandtest.Path(t), args...)
	const want = "with code 0 before it read its input"
	if code := p.Wait(t); code != 2 || !strings.Contains(p.Stderr.String(), want) {
		t.Errorf("exit code %d, want 2 and an error with %q", code, want)
	}
}
