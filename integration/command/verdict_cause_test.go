package command_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// runProgram runs a program of clients/writers under the command. It returns the program's output, and the only finding.
func runProgram(t *testing.T, client, program string, flags ...string) (output string, r verdict.Report, f verdict.Finding) {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	argv, report := commandtest.Writer(t, client), filepath.Join(t.TempDir(), "report.json")
	argv[len(argv)-1] = program
	code, p := commandtest.Run(t, append(append(flags, "--output", "json", "--report", report, "--"), argv...)...)
	text, err := os.ReadFile(report)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	var findings []verdict.Finding
	for _, topic := range r.Topics {
		findings = append(findings, topic.Findings...)
	}
	if err != nil || code != 1 || len(findings) != 1 {
		t.Fatalf("exit code %d, error %v, want 1 and one finding:\n%s", code, err, text)
	}
	return strings.TrimSpace(p.Stdout.String()), r, findings[0]
}

// TestSkippedInput lets a consumer jump to the end of its input after OFFSET_OUT_OF_RANGE.
func TestSkippedInput(t *testing.T) {
	t.Parallel()
	const rule = "error OFFSET_OUT_OF_RANGE before fetch offset=20"
	output, r, f := runProgram(t, "kafkajs", "kafkajs_skipping.js", "--http", "off", "--topic", "in", "--topic", "out", "--fault", rule)
	skipped, err := strconv.Atoi(output)
	if err != nil || skipped < 80 {
		t.Fatalf("the program skipped %q records, want at least 80", output)
	}
	if f.Kind != verdict.Skipped || f.Records != skipped || f.Guess || f.Rule != rule || !strings.Contains(f.Text, "billing") {
		t.Errorf("the finding is %+v, want %d records that group billing skipped because of the rule", f, skipped)
	}
	if len(r.Groups) != 1 || r.Groups[0].Name != "billing" || r.Groups[0].Topic != "in" || r.Groups[0].Skipped != skipped {
		t.Errorf("the groups are %+v, want billing with %d skipped records", r.Groups, skipped)
	}
}

// TestLateCommit lets a delayed commit end the next transaction, which the program wants to abort.
func TestLateCommit(t *testing.T) {
	t.Parallel()
	output, _, f := runProgram(t, "confluent-kafka", "confluent_late_commit.py",
		"--http", "127.0.0.1:0", "--topic", "accounts", "--fault", "hold before end_txn name=late")
	if output != "INVALID_TXN_STATE" {
		t.Fatalf("the abort ended with %q, want INVALID_TXN_STATE", output)
	}
	if f.Kind != verdict.CommitUnconfirmed || f.Records != 1 || f.First != `key "unwanted"` || !strings.Contains(f.Rule, "hold before end_txn") {
		t.Errorf("the finding is %+v, want one on the unwanted record, caused by the rule", f)
	}
	if !strings.Contains(f.Text, "INVALID_TXN_STATE") {
		t.Errorf("the finding says %q, want the failed abort", f.Text)
	}
	savedtext.Check(t, "", f.Text) // it blames the delayed commit, and no lost response
}
