//go:build unix

package sweep_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestPartitionLagOfApplication lets the cancellation of an order overtake that order in one topic, which only its key can prevent.
func TestPartitionLagOfApplication(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	var requests strings.Builder
	for n := 1; n <= 4; n++ {
		fmt.Fprintf(&requests, "###\n# @name o%d\nPOST http://127.0.0.1:{port:web}/orders\nContent-Type: application/json\n\n"+`{"ref": "o-0%[1]d", "cents": %d}`+"\n\n", n, 137*n)
		if n < 4 {
			fmt.Fprintf(&requests, "###\nPOST http://127.0.0.1:{port:web}/orders/{{o%d.response.body.$.id}}/cancel\n\n", n)
		}
	}
	file := filepath.Join(t.TempDir(), "orders.http")
	if err := os.WriteFile(file, []byte(requests.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	sweep := func(t *testing.T, bug string, flags ...string) result.Result {
		program := service(t, "order-events", bug)[1]
		return sweepCommand(t, nil, append(flags, "--requests", file, withTables(t, "read_model.sql"),
			"--process", "api=PORT={port:web} "+program+" order-events {dir} "+bug, "--process", "worker="+program+" order-rows"), nil)
	}
	const lag = "worker:fetch/before/lag/POST-orders.partition"
	overtaken := problem{outcome: cell.Unexpected, mistake: cause.NeedsOrder, data: data{"--topic"}} // that flag helps only within one topic

	t.Run("each event has its own key", func(t *testing.T) {
		t.Parallel()
		r := sweep(t, "own-keys", "--only=lag")
		wantState(t, r, result.Undecided)
		wantCellWith(t, r, lag, overtaken)
	})
	t.Run("random keys", func(t *testing.T) {
		t.Parallel()
		luck, mayWrite := sharedFile(t)
		r := sweep(t, "random-keys", "--only=lag", "--env=LUCK="+luck, mayWrite)
		wantState(t, r, result.Undecided)
		wantCellWith(t, r, lag, overtaken)
	})
	t.Run("the order is the key", func(t *testing.T) {
		t.Parallel()
		isOfPartition := func(c result.ListedCell) bool { return strings.Contains(c.Name(), "partition") }
		if r := sweep(t, "", "--list"); len(r.Listed) == 0 || slices.ContainsFunc(r.Listed, isOfPartition) {
			t.Errorf("got the cells %+v, want no lag of a partition", r.Listed)
		}
	})
}
