package sweep_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A sweepCell is a cell in the JSON output of a sweep.
type sweepCell struct {
	cell.Cell
	Outcome  string `json:"outcome"`
	Breaks   bool   `json:"breaks"`
	ExitCode int    `json:"exit_code"`
	Report   string `json:"report"`
}

// sweepRecords is how many records the producer writes, each in its own batch.
const sweepRecords = 3

// sweep runs the command with a producer of confluent-kafka. It returns the keys that kcat
// read from the broker of each cell. If FENCEPOST_GATEWAY is the directory of the cluster that kafka/start-kafka runs, the
// sweep is in front of that cluster.
func sweep(t *testing.T, idempotent string) (code int, cells []sweepCell, keys map[string][]string) {
	t.Helper()
	commandtest.Kcat(t)
	dir := t.TempDir()
	settings := append(commandtest.ConfluentFastRetries, "socket.timeout.ms=2000", "delivery.timeout.ms=10000", "enable.idempotence="+idempotent)
	writer := commandtest.Writer(t, "confluent-kafka", append([]string{fmt.Sprint(sweepRecords), "each"}, settings...)...)
	args := []string{"sweep", "--output", "json", "--delay", "4s", "--may-write", dir}
	if kafka := os.Getenv("FENCEPOST_GATEWAY"); kafka == "" {
		args = append(args, "--parallel", "8")
	} else {
		args = append(args, "--parallel", "4", "--upstream-config", filepath.Join(kafka, "plaintext.properties"))
		args = append(args, "--topic", "orders-{run}:3") // a cluster may reject the write that creates a topic, and a fault would be spent on that
		for _, fault := range []string{"disconnect", "drop", "retriable", "fatal", "delay", "outage", "long-outage", "metadata"} {
			args = append(args, "--only", fault) // the cells of one broker
		}
	}
	args = append(args, "--", "../clients/read_back.sh")
	p := commandtest.Start(t, []string{"KEYS_DIR=" + dir, "DELAY_SECONDS=5"}, "", commandtest.Path(t), append(args, writer...)...)
	code = p.Wait(t)
	var result struct{ Cells []sweepCell }
	if err := json.Unmarshal([]byte(p.Stdout.String()), &result); err != nil {
		t.Fatalf("exit code %d, output %q: %v", code, p.Stdout.String(), err)
	}
	keys = map[string][]string{}
	for _, c := range result.Cells {
		text, err := os.ReadFile(filepath.Join(dir, strings.ReplaceAll(c.Name(), "/", "_")))
		if err != nil {
			t.Fatal(err)
		}
		keys[c.Name()] = strings.Fields(string(text))
	}
	return code, result.Cells, keys
}

// logState returns "exactly once", "duplicated" or "missing".
func logState(keys []string) string {
	times := map[string]int{}
	for _, k := range keys {
		times[k]++
	}
	for _, n := range times {
		if n > 1 {
			return "duplicated"
		}
	}
	if len(times) < sweepRecords {
		return "missing"
	}
	return "exactly once"
}

// matchesLog reports whether a cell's outcome is right. If the program failed, records may be
// missing, but none may be duplicated.
func matchesLog(c sweepCell, log string) bool {
	if c.Outcome == "program failed" {
		return c.ExitCode != 0 && log != "duplicated"
	}
	return c.Outcome == log
}

// TestSweepCommand compares the outcome of each cell with the records in the log. It does not run beside other tests,
// because their load can make the client time out and send a record again.
func TestSweepCommand(t *testing.T) {
	tier.Need(t, tier.Full)
	for _, c := range []struct {
		idempotent string
		broken     bool
		cells      int
	}{
		{"true", false, 54},
		{"false", true, 44},
	} {
		t.Run("idempotent="+c.idempotent, func(t *testing.T) {
			if os.Getenv("FENCEPOST_GATEWAY") == "" { // a real cluster would be too slow for the client's timeout
				t.Parallel()
			}
			code, cells, keys := sweep(t, c.idempotent)
			if broken := code == 1; broken != c.broken || code > 1 {
				t.Errorf("exit code %d", code)
			}
			if len(cells) != c.cells {
				t.Errorf("%d cells, want %d", len(cells), c.cells)
			}
			duplicated := 0
			for _, cell := range cells {
				log := logState(keys[cell.Name()])
				if !matchesLog(cell, log) {
					t.Errorf("%s: outcome %q, but the log is %q: %v\n%s", cell.Rule, cell.Outcome, log, keys[cell.Name()], cell.Report)
				}
				if log == "duplicated" {
					duplicated++
				}
				givesUp := cell.Fault == "fatal" || cell.Fault == "long-outage"
				if cell.Fault == "long-outage" && cell.Outcome != "program failed" {
					t.Errorf("%s: outcome %q, want the client's error", cell.Rule, cell.Outcome)
				}
				lostAck := cell.Phase == "after" && cell.API == "produce" && cell.Fault != "metadata"
				if c.broken && lostAck && !givesUp && log != "duplicated" {
					t.Errorf("%s without idempotence: the log is %q", cell.Rule, log)
				}
			}
			if (duplicated > 0) != c.broken {
				t.Errorf("%d cells have duplicates", duplicated)
			}
		})
	}
}

// TestSweepDelay has clients send a record again because its response is late.
func TestSweepDelay(t *testing.T) {
	t.Parallel()
	for client, settings := range map[string]string{"kafkajs": "requestTimeout=500", "aiokafka": "request_timeout_ms=500"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			args := []string{"sweep", "--output", "json", "--delay", "1s", "--only", "produce/*/delay/first", "--"}
			code, p := commandtest.Run(t, append(args, commandtest.Writer(t, client, "2", "each", settings)...)...)
			var result struct{ Cells []sweepCell }
			if err := json.Unmarshal([]byte(p.Stdout.String()), &result); err != nil || code != 1 || len(result.Cells) != 2 {
				t.Fatalf("exit code %d, %d cells and %v; want 1 and two cells", code, len(result.Cells), err)
			}
			for _, c := range result.Cells {
				if !c.Breaks || c.Outcome != string(cell.ProbablyDuplicated) || !strings.HasPrefix(c.Rule, "delay 1s ") {
					t.Errorf("want a duplicate after the delay, got %+v", c)
				}
			}
		})
	}
}
