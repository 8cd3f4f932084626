package sweep_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A sweepCell is a cell in the JSON output of a sweep.
type sweepCell struct {
	fencepost.Cell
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
	args := []string{"sweep", "--output", "json", "--delay", "4s"}
	if kafka := os.Getenv("FENCEPOST_GATEWAY"); kafka == "" {
		args = append(args, "--parallel", "8")
	} else {
		args = append(args, "--parallel", "4", "--upstream-config", filepath.Join(kafka, "plaintext.properties"))
		args = append(args, "--topic", "orders-{run}:3") // a cluster may reject the write that creates a topic, and a fault would be spent on that
		for _, fault := range []string{"disconnect", "drop", "retriable", "fatal", "delay", "outage", "long-outage"} {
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
	for _, c := range []struct {
		idempotent string
		broken     bool
		cells      int
	}{
		{"true", false, 53},
		{"false", true, 43},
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
				if lostAck := cell.Phase == "after" && !givesUp && cell.API == "produce"; c.broken && lostAck && log != "duplicated" {
					t.Errorf("%s without idempotence: the log is %q", cell.Rule, log)
				}
			}
			if (duplicated > 0) != c.broken {
				t.Errorf("%d cells have duplicates", duplicated)
			}
		})
	}
}

// A fakeT is a test for Sweep that records the errors of its subtests.
type fakeT struct {
	testing.TB
	name     string
	parent   *fakeT
	cleanups []func()
	errors   []string
	subtests []*fakeT
}

func (c *fakeT) Helper() {}

func (c *fakeT) Cleanup(f func()) { c.cleanups = append(c.cleanups, f) }

func (c *fakeT) Failed() bool { return len(c.errors) > 0 }

func (c *fakeT) Errorf(f string, a ...any) { c.errors = append(c.errors, fmt.Sprintf(f, a...)) }

func (c *fakeT) Fatalf(f string, a ...any) { c.Errorf(f, a...); panic(c) }

func (c *fakeT) Logf(string, ...any) {}

func (c *fakeT) Run(name string, f func(*fakeT)) bool {
	part := &fakeT{TB: c.TB, name: name, parent: c}
	c.subtests = append(c.subtests, part)
	defer func() {
		for i := len(part.cleanups) - 1; i >= 0; i-- {
			part.cleanups[i]()
		}
	}()
	func() {
		defer func() {
			if p := recover(); p != nil && p != any(part) {
				panic(p)
			}
		}()
		f(part)
	}()
	return !part.Failed()
}

// TestSweepInGo compares the result of each subtest with the records in the log.
func TestSweepInGo(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for _, c := range []struct {
		name    string
		options []kgo.Opt
		broken  bool
	}{
		{"idempotent", nil, false},
		{"not idempotent", []kgo.Opt{kgo.DisableIdempotentWrite()}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			whole := &fakeT{TB: t}
			logs := map[string]string{}
			fencepost.Sweep(whole, func(part *fakeT, b *fencepost.Broker) {
				produceOneByOne(part, b, c.options...)
				logs[part.name] = readLogState(part, b)
			}, fencepost.SweepSkip("fatal", "delay"), fencepost.SweepBroker(fencepost.Topic("orders", 1), fencepost.Seed(42)))
			if len(whole.errors) > 0 || len(whole.subtests) < 20 {
				t.Fatalf("%d subtests: %v", len(whole.subtests), whole.errors)
			}
			for _, part := range whole.subtests {
				if good := logs[part.name] == "exactly once"; good == part.Failed() {
					t.Errorf("%s: the log is %q, and the errors are %v", part.name, logs[part.name], part.errors)
				}
				duplicated, lostAck := logs[part.name] == "duplicated", parseCell(part.name).Phase == "after"
				if duplicated && !c.broken || !duplicated && c.broken && lostAck { // on a busy machine, more are duplicated
					t.Errorf("%s: the log is %q", part.name, logs[part.name])
				}
			}
		})
	}
}

// TestSweepAll runs the cell with an outage, which only SweepAll adds.
func TestSweepAll(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const outage = "produce/before/outage/first"
	waits := func(part *fakeT, b *fencepost.Broker) { produceOneByOne(part, b) }
	ignoresError := func(part *fakeT, b *fencepost.Broker) {
		cl, err := kgo.NewClient(append(commandtest.FastRetries(), kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))...)
		if err != nil {
			part.Fatalf("%v", err)
		}
		defer cl.Close()
		cl.ProduceSync(part.Context(), kgo.StringRecord("value"))
	}
	for name, c := range map[string]struct {
		test    func(*fakeT, *fencepost.Broker)
		options []fencepost.SweepOption
		want    map[string]bool // whether each subtest fails
	}{
		"without the option":               {waits, nil, map[string]bool{"no faults": false}},
		"a producer that waits":            {waits, []fencepost.SweepOption{fencepost.SweepAll()}, map[string]bool{"no faults": false, outage: false}},
		"a producer that ignores an error": {ignoresError, []fencepost.SweepOption{fencepost.SweepAll()}, map[string]bool{"no faults": false, outage: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			whole, got := &fakeT{TB: t}, map[string]bool{}
			fencepost.Sweep(whole, c.test, append(c.options, fencepost.SweepOnly("outage"), fencepost.SweepBroker(fencepost.Topic("orders", 1)))...)
			for _, part := range whole.subtests {
				got[part.name] = part.Failed()
			}
			if !maps.Equal(got, c.want) {
				t.Errorf("the subtests fail as in %v, want %v", got, c.want)
			}
		})
	}
}

func parseCell(name string) fencepost.Cell {
	api, rest, _ := strings.Cut(name, "/")
	phase, rest, _ := strings.Cut(rest, "/")
	fault, position, _ := strings.Cut(rest, "/")
	return fencepost.Cell{API: api, Phase: phase, Fault: fault, Position: position}
}

func produceOneByOne(t *fakeT, b *fencepost.Broker, options ...kgo.Opt) {
	options = append(append(commandtest.FastRetries(), commandtest.ShortTimeouts()...), options...)
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"), kgo.RetryTimeout(20*time.Second))...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	defer cl.Close()
	for i := range sweepRecords {
		if err := cl.ProduceSync(t.Context(), kgo.KeyStringRecord(fmt.Sprintf("o-%05d", i), "value")).FirstErr(); err != nil {
			t.Fatalf("record %d: %v", i, err)
		}
	}
}

func readLogState(t *fakeT, b *fencepost.Broker) string {
	records, err := b.Records("orders")
	if err != nil {
		t.Fatalf("%v", err)
	}
	var keys []string
	for _, r := range records {
		keys = append(keys, string(r.Key))
	}
	return logState(keys)
}

// TestSweepDelay has clients send a record again because its response is late.
func TestSweepDelay(t *testing.T) {
	t.Parallel()
	for client, settings := range map[string]string{"kafkajs": "requestTimeout=500", "aiokafka": "request_timeout_ms=500"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			args := []string{"sweep", "--verbose", "--delay", "1s", "--only", "produce/*/delay/first", "--"}
			code, p := commandtest.Run(t, append(args, commandtest.Writer(t, client, "2", "each", settings)...)...)
			if out := p.Stdout.String(); code != 1 || strings.Count(out, "! probably duplicated  delay 1s ") != 2 {
				t.Errorf("exit code %d, or other than two cells with duplicates", code)
			}
		})
	}
}
