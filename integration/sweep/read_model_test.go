//go:build unix

package sweep_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/text"
)

// TestReadModel has programs in which a later order overwrites each row that a fault hits.
func TestReadModel(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	database := "DATABASE_URL=" + postgres.Get(t).NewDatabase(t, "CREATE TABLE latest (customer text PRIMARY KEY, cents int)")
	var records, requests string
	for i, cents := range []int{700, 410, 950, 320, 880, 0, 560, 130, 240} {
		order := fmt.Sprintf(`{"customer": %q, "cents": %d}`, []string{"ana", "bo", "cem"}[i%3], cents)
		records += order + "\n"
		requests += "###\nPOST http://127.0.0.1:{port:web}/orders\nContent-Type: application/json\n\n" + order + "\n\n"
	}
	dir := t.TempDir()
	for name, content := range map[string]string{"orders.jsonl": records, "orders.http": requests} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	flags := []string{"--input", "orders=" + dir + "/orders.jsonl", "--dependency", database, "--only", "DATABASE_URL/before/cut"}

	t.Run("a service that goes on after an error", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, flags, service(t, "read-model", "continues"))
		if len(r.Findings) != 1 || r.Broken != 2 {
			t.Fatalf("%d cells break, with %d findings; want one finding for the INSERT and the DELETE", r.Broken, len(r.Findings))
		}
		wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure}) // either cell may stand for it
		wantCellWith(t, r, r.Cells[0].Name(), problem{outcome: cell.Lost, name: "410"})
	})
	t.Run("a right service", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, slices.Concat(flags, []string{"--only", "late-retry"}), service(t, "read-model", ""))
		wantPass(t, r, nil)
	})
	t.Run("a right service that pauses between two writes", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, slices.Concat(flags, []string{"--only", "offset_commit/after/kill"}), service(t, "read-model", "none-but-slow"))
		wantPass(t, r, nil)
	})
	for bug, broken := range map[string]int{"commits-first": 1, "": 0} {
		t.Run("a worker with the bug "+cmp.Or(bug, "none"), func(t *testing.T) {
			t.Parallel()
			program := service(t, "read-model", bug)[1]
			r := sweepCommand(t, nil, []string{
				"--requests", dir + "/orders.http", "--dependency", database, "--topic", "orders", "--only", "worker:offset_commit/after/kill/POST-orders@1",
				"--process", "api=PORT={port:web} " + program + " read-model-api", "--process", "worker=" + program + " read-model {dir} " + bug,
			}, nil)
			if r.Broken != broken {
				t.Errorf("%d cells break, want %d: %+v", r.Broken, broken, r.Findings)
			}
			if broken > 0 {
				wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.CommitsEarly, sink: "latest", process: "worker"})
			}
		})
	}
}

// TestLateRetryInTopic has a topic whose last values count. Its fault at a Produce gets a second cell, for a record that comes alone.
func TestLateRetryInTopic(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const name = "produce/before/fatal/first"
	r := sweepService(t, nil, "forward", "retries-later", "--last", "invoices=cents", "--only", name)
	if len(r.Cells) != 2 || r.Broken != 2 || len(r.Findings) != 1 {
		t.Fatalf("%d of %d cells break, with %d findings; want two cells with the same finding", r.Broken, len(r.Cells), len(r.Findings))
	}
	wantFinding(t, r, problem{outcome: cell.WrongValue, mistake: cause.RetriesLate, data: data{"o-01"}})
	// The cell that ends first runs again, and then stands for the finding.
	if f := &r.Findings[0]; r.Cell(f).BrokeAgain == nil || !strings.HasPrefix(f.Repeat, "fencepost sweep --only "+text.ShellWord(f.Cells[0])+" --") {
		t.Errorf("the cell did not run again, or the command to repeat it is %q", f.Repeat)
	}
}
