package sweep_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// TestRunsLeaveNoWatcher has a producer that counts the children of the sweep.
func TestRunsLeaveNoWatcher(t *testing.T) {
	t.Parallel()
	file, mayWrite := sharedFile(t)
	script := "echo a | " + commandtest.Kcat(t) + ` -P -E -b "$KAFKA_BOOTSTRAP_SERVERS" -t orders -X enable.idempotence=true
grep -ls "^PPid:.$PPID\$" /proc/[0-9]*/status | wc -l >>"$0"`
	sweepProcess(t, nil, []string{mayWrite, "--parallel", "1", "--only", "produce/after/disconnect/first", "--topic", "orders"}, []string{"--", "sh", "-c", script, file})
	written, err := os.ReadFile(file)
	if counts := strings.Fields(string(written)); len(counts) < 2 || counts[0] == "0" || len(slices.Compact(counts)) > 1 {
		t.Errorf("the runs have counted %q children, want the same number: %v", written, err)
	}
}
