package command_test

import (
	"encoding/json"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
)

// A report is the verdict of a single run, as JSON.
type report struct {
	web.Verdict
	Program result.SingleResult `json:"program"`
}

// runWithReport runs the command with --report.
func runWithReport(t *testing.T, args ...string) (code int, r report, p *commandtest.Process) {
	t.Helper()
	file, read := commandtest.ReportFile[report](t)
	code, p = commandtest.Run(t, append([]string{"--report", file}, args...)...)
	return code, read(), p
}

// onlyTopic returns the verdict on orders, which must be the only topic.
func onlyTopic(t *testing.T, v web.Verdict) verdict.Topic {
	t.Helper()
	if len(v.Topics) != 1 || v.Topics[0].Name != "orders" {
		t.Fatalf("want only the topic orders:\n%s", v.Text)
	}
	return v.Topics[0]
}

// wantVerdict runs fencepost verdict, checks its exit code, and returns the verdict on orders.
func (b *fixedBroker) wantVerdict(code int, flags ...string) verdict.Topic {
	b.t.Helper()
	got, p := commandtest.Run(b.t, append([]string{"verdict", "--output", "json", "--http", b.http}, flags...)...)
	var v web.Verdict
	if err := json.Unmarshal([]byte(p.Stdout.String()), &v); err != nil || got != code {
		b.t.Fatalf("got exit code %d and error %v, want %d:\n%s%s", got, err, code, p.Stdout.String(), p.Stderr.String())
	}
	return onlyTopic(b.t, v)
}
