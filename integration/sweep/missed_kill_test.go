//go:build unix

package sweep_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// startDaemon starts a daemon that runs services for its clients, and returns the flags with which they reach it.
func startDaemon(t *testing.T) []string {
	dir, err := os.MkdirTemp("", "daemon") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	daemon := commandtest.Start(t, nil, "", service(t, "", "")[1], "daemon", dir)
	t.Cleanup(func() { daemon.Signal(t, syscall.SIGTERM) }) // it ends the services that a kill has missed
	daemon.Find(t, &daemon.Stdout, "listening")
	return []string{unconfined, "--env", "DAEMON=" + filepath.Join(dir, "socket")}
}

// TestMissedKill has sweeps of one cell, so that no other cell can notice the kill that misses.
func TestMissedKill(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, selection := range [][]string{
		{"--only", "offset_commit/before/kill/first"},
		{"--only", "offset_commit/after/kill/first"},
		{"--only", "fetch/after/kill"},
		{"--only", "fetch/after/sigterm"},
		{"--only", "offset_commit/*/kill/first", "--shard", "1/2"},
	} {
		t.Run(strings.Join(selection, " "), func(t *testing.T) {
			t.Parallel()
			code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, startDaemon(t), selection, flagsOf(t, "client"), service(t, "client", ""))...)
			if code != 2 || !strings.Contains(p.Stderr.String(), `goes on reading "orders"`) {
				t.Errorf("exit code %d", code)
			}
		})
	}
	t.Run("without input", func(t *testing.T) {
		t.Parallel()
		line := "seq -f o-%02g 12 > {dir}/outbox; DESIGN=outbox exec " + service(t, "", "")[1] + " client {dir}"
		flags := []string{"--service", "--identity", "field=order", "--expect", "at-least-once", "--only", "produce/after/kill/first", "--", "sh", "-c", line}
		code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, startDaemon(t), flags)...)
		if code != 2 || !strings.Contains(p.Stderr.String(), `its client "kgo" stays connected`) {
			t.Errorf("exit code %d", code)
		}
	})
}

// TestKillThatHits has correct services with connections that stay open after a kill, or that close late.
func TestKillThatHits(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	kills := []string{"--only", "offset_commit/*/kill/first", "--only", "fetch/after/kill"}
	t.Run("setup starts another reader of the input", func(t *testing.T) {
		t.Parallel()
		setup := service(t, "", "")[1] + " watcher {dir} &"
		if r := sweepService(t, nil, "ledger", "", append([]string{"--setup", setup}, kills...)...); !r.Passed() || len(r.Cells) != 3 {
			t.Errorf("%d of %d cells break", r.Broken, len(r.Cells))
		}
	})
	t.Run("only that reader has connected", func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only Linux knows whose connection it is")
		}
		t.Parallel()
		program := service(t, "", "")[1]
		// In the cell, the first process never connects, so the kill comes at a fetch of the other reader.
		line := fmt.Sprintf(`if [ $FENCEPOST_CELL != none ] && mkdir {dir}/first; then sleep 100; fi; exec %s ledger {dir}`, program)
		flags := append(flagsOf(t, "ledger"), "--only", "fetch/after/kill", "--setup", program+" watcher {dir} &")
		if r := sweepCommand(t, nil, flags, []string{"--", "sh", "-c", line}); !r.Passed() || len(r.Cells) != 1 {
			t.Errorf("%d of %d cells break", r.Broken, len(r.Cells))
		}
	})
	t.Run("the signal arrives late", func(t *testing.T) {
		t.Parallel()
		// The service is paused at once, and dies when the command has long returned.
		const signal = `pid=$(cat {dir}/pid-{instance}); if [ {signal} != KILL ]; then kill -s {signal} $pid; else echo $pid > {dir}/doomed; kill -s STOP $pid; fi`
		const setup = `(while sleep 0.1; do if [ -s {dir}/doomed ]; then pid=$(cat {dir}/doomed); rm {dir}/doomed; sleep 3; kill -s KILL $pid; fi; done) &`
		flags := slices.Concat(startDaemon(t), kills, []string{"--signal", signal, "--setup", setup})
		if r := sweepService(t, nil, "client", "", flags...); !r.Passed() || len(r.Cells) != 3 {
			t.Errorf("%d of %d cells break", r.Broken, len(r.Cells))
		}
	})
}
