package command_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

func TestObserverIsNoFault(t *testing.T) {
	t.Parallel()
	kcat := commandtest.Kcat(t) + " -b $KAFKA_BOOTSTRAP_SERVERS -t orders"
	run := func(script string) (int, string) {
		code, p := commandtest.Run(t, "--fault", "observe before metadata", "--fault", "observe before end_txn", "--", "sh", "-c", script)
		return code, p.Stderr.String()
	}
	if code, report := run("seq 3 | " + kcat + " -P"); code != 0 || strings.Contains(report, "never fired") {
		t.Errorf("a count of zero: exit code %d\n%s", code, report)
	}
	if _, report := run(kcat + " -L"); !strings.Contains(report, "the program connected but produced nothing") {
		t.Errorf("a program without records:\n%s", report)
	}
}
