package command_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestObserverIsNoFault(t *testing.T) {
	t.Parallel()
	kcat := commandtest.Kcat(t) + " -b $KAFKA_BOOTSTRAP_SERVERS -t orders"
	run := func(script string) (int, report) {
		code, r, _ := runWithReport(t, "--fault", "observe before metadata", "--fault", "observe before end_txn", "--", "sh", "-c", script)
		return code, r
	}
	if code, r := run("seq 3 | " + kcat + " -P"); code != 0 || len(r.Unfired) > 0 {
		t.Errorf("a count of zero: exit code %d\n%s", code, r.Text)
	}
	code, r := run(kcat + " -L")
	if code != 1 || strings.Contains(r.Text, "observe") {
		t.Errorf("a program without records: exit code %d\n%s", code, r.Text)
	}
	savedtext.Check(t, "without records", r.Text)
}
