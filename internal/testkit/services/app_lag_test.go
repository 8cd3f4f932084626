package services

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestOvertakenRetryOfRelay(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, goesOn := range map[string]bool{"the relay goes on after a failed row": true, "the relay stops at a failed row": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &appDesign{
				Split: true, Flow: viaOutbox, PollEvery: time.Second, Keyed: true, GoesOn: goesOn, Orders: 2,
				Books: booksBalance, KeepsLast: true, Idempotent: true, Commits: afterRecord, OnFailure: retries,
			}
			r := sweepApp(t, d, cell.Lag)
			want := map[bool]result.State{true: result.Failed, false: result.Passed}[goesOn]
			if len(r.Cells) != 2 || r.State() != want || r.hasMistake(cause.Reorders) != goesOn {
				t.Errorf("want two cells, and a bug with its cause only for a relay that goes on:\n%s", r)
			}
		})
	}
}
