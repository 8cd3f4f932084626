//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// TestGroupConfigFlag has a share consumer whose input waits before its first start. Without the flag it never gets that input.
func TestGroupConfigFlag(t *testing.T) {
	t.Parallel()
	const earliest = "--group-config=share.auto.offset.reset=earliest"
	t.Run("a single run", func(t *testing.T) {
		t.Parallel()
		code, p := commandtest.Run(t, slices.Concat(flagsOf(t, "queue"), []string{earliest}, service(t, "queue", ""))...)
		if want := "consumed 12 records of orders: 0 read again, 0 rejected, lag 0"; code != 0 || !strings.Contains(p.Stderr.String(), want) {
			t.Errorf("exit code %d, want 0 and %q", code, want)
		}
	})
	t.Run("a sweep", func(t *testing.T) {
		t.Parallel()
		if r := sweepService(t, nil, "queue", "", earliest, "--only", "backlog"); len(r.Cells) != 1 || !r.Passed() {
			t.Errorf("%d of %d cells break, want 0 of 1", r.Broken, len(r.Cells))
		}
	})
}
