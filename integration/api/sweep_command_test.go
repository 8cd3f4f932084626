package api

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestWrite(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 2))
	whole := kafkatest.Record{Partition: 1, Key: []byte("o-1"), Value: []byte("whole")}
	if err := b.Write(t.Context(), "orders", "text", []byte{0xff}, map[string]int{"cents": 5}, nil, whole); err != nil {
		t.Fatal(err)
	}
	if err := b.Write(t.Context(), "orders", "text", func() {}); err == nil || !strings.HasPrefix(err.Error(), "record 2: ") {
		t.Errorf("got error %v, want one about record 2", err)
	}
	records, err := b.Records("orders")
	var got []string
	for _, r := range records {
		got = append(got, fmt.Sprintf("%d %s %q %t", r.Partition, r.Key, []byte(r.Value), r.Value == nil))
	}
	want := []string{`0  "text" false`, `0  "\xff" false`, `0  "{\"cents\":5}" false`, `0  "" true`, `1 o-1 "whole" false`}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}

// TestLedgerService is the program of TestSweepCommand. It appends each order to a file, and then commits it.
func TestLedgerService(t *testing.T) {
	dir := os.Getenv("FENCEPOST_DIR")
	if dir == "" {
		t.Skip("it runs in a sweep")
	}
	ledger, err := os.OpenFile(dir+"/ledger", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	for err == nil {
		client.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { fmt.Fprintf(ledger, "%s %s\n", r.Key, r.Value) })
		err = client.CommitUncommittedOffsets(t.Context())
	}
	t.Fatal(err)
}

func TestSweepCommand(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	if runtime.GOOS == "windows" {
		t.Skip("it kills a process group")
	}
	const cell = "offset_commit/before/kill/first"
	service := fencepost.Program{
		Command:  []string{os.Args[0], "-test.run=^TestLedgerService$"},
		Input:    map[string][]any{"orders": {map[string]string{"id": "o-11"}, `{"id": "o-12"}`, []byte(`{"id": "o-13"}`)}},
		InputKey: "id",
		Effects:  "cat {dir}/ledger",
	}
	t.Run("exactly once", func(t *testing.T) {
		t.Parallel()
		var failing fakeT
		first, second := service, service
		first.Report, first.Repeat = filepath.Join(t.TempDir(), "known.json"), 2
		fencepost.SweepCommand(&failing, first, kafkatest.SweepOnly(cell))
		second.Baseline = first.Report
		fencepost.SweepCommand(t, second, kafkatest.SweepOnly(cell))
		var r result.Result
		saved, err := os.ReadFile(first.Report)
		noError(t, err, json.Unmarshal(saved, &r))
		if c := r.Cells[0]; c.Outcome != "duplicated" || c.Runs != 2 || c.BrokenRuns != 2 {
			t.Errorf("got %s in %d of %d runs, want duplicated in both", c.Outcome, c.BrokenRuns, c.Runs)
		}
		for _, want := range []string{"o-11", `kafkatest.SweepOnly("` + cell + `")`} {
			if got := strings.Join(failing.errors, "\n"); !strings.Contains(got, want) {
				t.Errorf("the report lacks %s:\n%s", want, got)
			}
		}
	})
	t.Run("a report in place of a file that is read", func(t *testing.T) {
		t.Parallel()
		const content = "seed: 1\n"
		file := filepath.Join(t.TempDir(), "file.yaml")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		wantRejected := func(inputs []string, options ...kafkatest.SweepOption) {
			var failing fakeT
			defer func() {
				if got, _ := os.ReadFile(file); recover() != &failing || string(got) != content {
					t.Errorf("the sweep has not stopped, and the file has %q", got)
				}
				failing.wantError(t, "would replace")
			}()
			fencepost.SweepCommand(&failing, fencepost.Program{Command: []string{"true"}, Inputs: inputs, Report: file}, options...)
		}
		wantRejected([]string{"orders=" + file})
		wantRejected(nil, kafkatest.SweepBroker(fencepost.Scenario(file)))
	})
	t.Run("only the list", func(t *testing.T) {
		t.Parallel()
		listed := service
		listed.List, listed.AllowForeignWrites = true, true
		var passing fakeT
		fencepost.SweepCommand(&passing, listed) // its kill would break
		if passing.Failed() || !strings.Contains(strings.Join(passing.logs, ""), "--allow-foreign-writes has no effect") {
			t.Errorf("got errors %q and logs %q, want only a warning", passing.errors, passing.logs)
		}
	})
	t.Run("at least once", func(t *testing.T) {
		t.Parallel()
		fencepost.SweepCommand(t, service, kafkatest.SweepOnly(cell), kafkatest.SweepBroker(kafkatest.Expect("at-least-once")))
	})
}

func TestCheckLogsDoubts(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	produce(t, newClient(t, b), 0, 1)
	produce(t, newClient(t, b), 0, 1)
	var doubtful fakeT
	b.CheckExactlyOnce(&doubtful)
	doubts := finalVerdict(t, b, kafkatest.Query{}).Topics[0].Doubts
	if doubtful.Failed() || len(doubts) != 1 || doubts[0].Kind != verdict.DoubtEqual || !strings.Contains(strings.Join(doubtful.logs, ""), "o-0") {
		t.Errorf("got errors %q and logs %q, want only the doubt", doubtful.errors, doubtful.logs)
	}
}
