package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
	gocmp "github.com/google/go-cmp/cmp"
)

// checkOwnWords fails the test if passwords that are words of ours change the report. No saved program prints them.
func checkOwnWords(t *testing.T, r *result.Result) {
	t.Helper()
	written := func() string {
		var b strings.Builder
		if err := report.Write(&b, r, report.Text, report.Style{}); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	want := written()
	r.SetSecrets(text.NewRedactor("s", "1", "records", "lost", "without", "program", "Fetch", "OffsetCommit", "at-least-once", "offset_commit"))
	r.Redact()
	if diff := gocmp.Diff(want, written()); diff != "" {
		t.Errorf("with passwords that are words of the report (-want +got):\n%s", diff)
	}
}
