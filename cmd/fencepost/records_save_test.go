//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// saveRecords runs fencepost records --save. It returns the records of the file, or "no file", and what the command has printed.
func saveRecords(ctx context.Context, t *testing.T, stdout io.Writer, args ...string) (saved, printed string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "out.jsonl")
	var stderr process.Tail
	args = append([]string{"records", "--save", file}, args...)
	code := run(ctx, args, stdout, &stderr)
	if _, err := os.Stat(file); err != nil && code == exitError {
		return "no file", stderr.String()
	}
	f, err := recordfile.ReadWith(file, recordfile.Options{})
	if err != nil || f.Note != "" || code != exitOK {
		t.Fatalf("got %+v, %v and exit code %d:\n%s", f, err, code, stderr.String())
	}
	return strings.ReplaceAll(fmt.Sprint(f.Records), "partition -1 offset 0 ", ""), stderr.String()
}

func TestSaveRecords(t *testing.T) {
	self, fixed := os.Args[0], "127.0.0.1:"+servertest.FreePort(t)
	const one = "[key o-1: o-1]"
	for name, c := range map[string]struct {
		args           []string
		saved, printed string
	}{
		"a producer that exits": {[]string{"out", "--", self, "producer"}, one, "saved 1 record"},
		"one that fails later":  {[]string{"out", "--", "sh", "-c", `"$0" producer; exit 7`, self}, one, "exited with code 7"},
		"an endless one":        {[]string{"out", "--max", "2", "--", self, "generator"}, `[key 1 type=order: "\xff" key 3 type=order: "\xff"]`, "saved 2 records"},
		"placeholders":          {[]string{"out", "--env", "B={brokers}", "--", "sh", "-c", `[ $B = 127.0.0.1:{brokers.port} ] && "$0" producer`, self}, one, ""},
		"a fixed address":       {[]string{"out", "--listen", fixed, "--env", "KAFKA_BOOTSTRAP_SERVERS=" + fixed, "--", self, "producer"}, one, fixed},
		"another topic":         {[]string{"orders", "--", self, "producer"}, "no file", "wrote to out"},
		"no record":             {[]string{"out", "--", self, "idle"}, "no file", "connected, but no topic"},
		"no connection":         {[]string{"out", "--", "true"}, "no file", "never connected"},
		"no producer":           {[]string{"out"}, "no file", "want a topic, --save and a producer"},
		"an invalid maximum":    {[]string{"out", "--max", "0", "--", "true"}, "no file", "invalid --max"},
	} {
		t.Run(name, func(t *testing.T) {
			if saved, printed := saveRecords(t.Context(), t, io.Discard, c.args...); saved != c.saved || !strings.Contains(printed, c.printed) {
				t.Errorf("got %s, want %s and %q:\n%s", saved, c.saved, c.printed, printed)
			}
		})
	}
	t.Run("Ctrl-C", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if saved, printed := saveRecords(ctx, t, onOutput(cancel), "out", "--", "sh", "-c", `"$0" producer; echo; exec tail -f /dev/null`, self); saved != one {
			t.Errorf("got %s:\n%s", saved, printed)
		}
	})
	t.Run("an existing file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "mine")
		must(os.WriteFile(file, []byte("mine"), 0o600))
		_, printed := saveRecords(t.Context(), t, io.Discard, "out", "--save", file, "--", self, "producer")
		if content, _ := os.ReadFile(file); string(content) != "mine" || !strings.Contains(printed, "exists already") {
			t.Errorf("the file has %q:\n%s", content, printed)
		}
	})
}

// onOutput is a writer that calls itself at each write.
type onOutput func()

func (f onOutput) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestSaveRecordsConfined(t *testing.T) {
	own := kafkatest.RunT(t)
	t.Run("where that is not possible", func(t *testing.T) {
		code, _, stderr := runCommand(t, "records", "out", "--save", filepath.Join(t.TempDir(), "out.jsonl"), "--confine", "--", "docker", "run")
		if code != exitError || !strings.Contains(stderr, "add --confine=false") {
			t.Errorf("exit code %d: %s", code, stderr)
		}
	})
	if err := process.ProbeGate(); err != nil {
		t.Skip("this system has no gate: ", err)
	}
	for flag, isRefused := range map[string]bool{"--confine": true, "--confine=false": false, "--may-connect=" + own.Addr(): false} {
		before, _ := own.Records("out")
		_, printed := saveRecords(t.Context(), t, io.Discard, "out", flag, "--env", "KAFKA_BOOTSTRAP_SERVERS="+own.Addr(), "--", os.Args[0], "producer")
		after, _ := own.Records("out")
		if isRefused != (len(after) == len(before)) || isRefused != strings.Contains(printed, "refused a connection to "+own.Addr()+", probably for Kafka") {
			t.Errorf("%s: the other broker got %d records:\n%s", flag, len(after)-len(before), printed)
		}
	}
}
