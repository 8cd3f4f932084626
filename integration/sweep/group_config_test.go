//go:build unix

package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestGroupConfigFlag has a share consumer whose input waits before its first start. Without the flag it never gets that input.
func TestGroupConfigFlag(t *testing.T) {
	t.Parallel()
	const earliest = "--group-config=share.auto.offset.reset=earliest"
	t.Run("a single run", func(t *testing.T) {
		t.Parallel()
		code, r, _ := runOnce(t, slices.Concat(flagsOf(t, "queue"), []string{earliest}, service(t, "queue", ""))...)
		if code != 0 || len(r.Groups) != 1 || r.Groups[0] != (verdict.Group{Name: r.Groups[0].Name, Topic: "orders", Consumed: 12, Share: true}) {
			t.Errorf("exit code %d with %+v, want 0 and a group that has consumed each record once", code, r.Groups)
		}
	})
	t.Run("a sweep", func(t *testing.T) {
		t.Parallel()
		if r := sweepService(t, nil, "queue", "", earliest, "--only", "backlog"); len(r.Cells) != 1 || !r.Passed() {
			t.Errorf("%d of %d cells break, want 0 of 1", r.Broken, len(r.Cells))
		}
	})
}
