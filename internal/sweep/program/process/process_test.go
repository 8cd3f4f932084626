//go:build unix

package process

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// startScript starts a script whose processes keep a named pipe open as descriptor 3. It returns when the script has written a
// line to it. Reading then ends when all are dead.
func startScript(t *testing.T, script string) (*Group, *Tail, *bufio.Reader) {
	t.Helper()
	return startTagged(t, "", script)
}

func newFifo(t *testing.T) string {
	t.Helper()
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	return fifo
}

func needLinux(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("setsid"); !cheapScan || err != nil {
		t.Skip("needs Linux")
	}
}

// eventually fails the test unless the condition becomes true.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if !poll(ctx, 5*time.Millisecond, condition) {
		t.Fatalf("waited in vain until %s", what)
	}
}

func startTagged(t *testing.T, tag, script string) (*Group, *Tail, *bufio.Reader) {
	t.Helper()
	fifo := newFifo(t)
	var out Tail
	g, err := Command{Args: Shell(`exec 3>"$FIFO"; ` + script), Env: []string{"FIFO=" + fifo}, Tag: tag, Stdout: &out, Stderr: &out}.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Kill)
	f, err := os.Open(fifo)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	r := bufio.NewReader(f)
	if _, err := r.ReadString('\n'); err != nil {
		t.Fatalf("%v: %s", err, out.String())
	}
	return g, &out, r
}

func TestKill(t *testing.T) {
	const child = `sh -c 'echo >&3; (sleep 20; echo survived >&3); true'`
	for name, wrapper := range map[string]string{"a child": "env", "a child in another group": "timeout 100", "a child in another session": "setsid"} {
		t.Run(name, func(t *testing.T) {
			if wrapper != "env" {
				needLinux(t)
			}
			g, _, alive := startScript(t, wrapper+" "+child+"; true")
			g.Kill()
			if rest, _ := io.ReadAll(alive); len(rest) > 0 {
				t.Errorf("the child wrote %q", rest)
			}
			if code, exited := g.ExitCode(); !exited || code != 137 {
				t.Errorf("exit code %d, %v", code, exited)
			}
		})
	}
}

// TestKillWakesNobody has a child that acts on the SIGHUP which it gets if its parent dies first. The sleeps lie between the two in the order of pids.
func TestKillWakesNobody(t *testing.T) {
	needLinux(t)
	const child = `sh -c 'trap "echo woken >&3" HUP; sleep 20 & echo >&3; wait'`
	g, _, alive := startScript(t, "for i in $(seq 100); do sleep 20 & done; timeout 100 "+child+"; true")
	g.Kill()
	if rest, _ := io.ReadAll(alive); len(rest) > 0 {
		t.Errorf("the child wrote %q", rest)
	}
}

func TestTerminate(t *testing.T) {
	t.Run("waits for the child of a shell", func(t *testing.T) {
		g, out, _ := startScript(t, `sh -c 'trap "sleep 0.2; echo flushed; exit" TERM; echo >&3; while :; do sleep 0.1; done' 2>/dev/null; true`)
		if ended := g.Terminate(t.Context()); !ended || out.String() != "flushed\n" {
			t.Errorf("ended is %v, and the output %q", ended, out.String())
		}
	})
	const worker = `sh -c 'trap "echo worker; exit" TERM; echo >&3; while :; do sleep 0.05; done' 2>/dev/null`
	t.Run("reaches a child only after the program has exited", func(t *testing.T) {
		g, out, _ := startScript(t, `trap "sleep 0.2; echo main; exit" TERM; `+worker+` & wait`)
		if ended := g.Terminate(t.Context()); !ended || out.String() != "main\nworker\n" {
			t.Errorf("ended is %v, and the output %q", ended, out.String())
		}
	})
	t.Run("reaches a child in another session whose parent has exited", func(t *testing.T) {
		needLinux(t)
		g, out, _ := startScript(t, "setsid "+worker+"; true")
		if ended := g.Terminate(t.Context()); !ended || out.String() != "worker\n" {
			t.Errorf("ended is %v, and the output %q", ended, out.String())
		}
	})
	t.Run("reaches the child of a shell that does not pass it on, and the shell once", func(t *testing.T) {
		tier.Need(t, tier.EndToEnd)
		g, out, _ := startScript(t, `trap "echo main" TERM; `+worker+` & until wait; do :; done`)
		if ended := g.Terminate(t.Context()); !ended || out.String() != "main\nworker\n" {
			t.Errorf("ended is %v, and the output %q", ended, out.String())
		}
	})
	t.Run("resumes a paused group", func(t *testing.T) {
		g, out, _ := startScript(t, worker+"; true")
		g.Pause()
		if ended := g.Terminate(t.Context()); !ended || out.String() != "worker\n" {
			t.Errorf("ended is %v, and the output %q", ended, out.String())
		}
	})
	t.Run("kills a program that ignores the signal", func(t *testing.T) {
		g, _, _ := startScript(t, `trap "" TERM; echo >&3; sleep 60`)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if g.Terminate(ctx) {
			t.Error("the program has ended by itself")
		}
		if code, _ := g.ExitCode(); code != 137 {
			t.Errorf("exit code %d", code)
		}
	})
}

// stateOf returns the first letter of the state that ps shows, T for a stopped process.
func stateOf(pid string) string {
	out, _ := exec.Command("ps", "-o", "state=", "-p", pid).Output()
	return (strings.TrimSpace(string(out)) + "?")[:1]
}

func TestPause(t *testing.T) {
	tier.RequireProgram(t, "ps", "procps")
	for name, wrapper := range map[string]string{"a child": "env", "a child in another session": "setsid"} {
		t.Run(name, func(t *testing.T) {
			if wrapper != "env" {
				needLinux(t)
			}
			g, _, lines := startScript(t, wrapper+` sh -c 'echo >&3; echo $PPID $$ >&3; while :; do :; done' & wait`)
			line, _ := lines.ReadString('\n')
			pids := strings.Fields(line)
			g.Pause()
			if got := stateOf(pids[0]) + stateOf(pids[1]); got != "TT" {
				t.Errorf("the states after Pause are %s", got)
			}
			g.Resume()
			if got := stateOf(pids[0]) + stateOf(pids[1]); strings.ContainsAny(got, "T?") {
				t.Errorf("the states after Resume are %s", got)
			}
			g.Pause()
			g.Kill()
			io.ReadAll(lines) // it returns when all are dead
		})
	}
}

func TestEmptyGroupIsForgotten(t *testing.T) {
	tier.RequireProgram(t, "ps", "procps")
	g, _, _ := startScript(t, `(echo >&3; sleep 0.1) &`)
	eventually(t, "the group is forgotten", g.tree.forgotten.Load)
	eventually(t, "the watcher has ended", func() bool { return g.tree.watcher.cmd.Process.Signal(syscall.Signal(0)) != nil })
	other, _, _ := startScript(t, `echo >&3; exec sleep 60`)
	g.tree.leader = &os.Process{Pid: other.tree.leader.Pid} // as if the pid was used again
	g.Pause()
	g.tree.terminateRest(true)
	g.Kill()
	if state := stateOf(strconv.Itoa(other.tree.leader.Pid)); strings.ContainsAny(state, "TZ?") {
		t.Errorf("the other process has the state %s", state)
	}
}

func TestUsageOfBusyProgram(t *testing.T) {
	g, _, _ := startScript(t, `echo >&3; while :; do :; done`)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	hasUsedCPU := func() bool {
		u, _ := g.Usage()
		return u.CPU > 0
	}
	if !poll(ctx, 100*time.Millisecond, hasUsedCPU) {
		t.Error("a running program has no CPU time")
	}
}

func TestUsage(t *testing.T) {
	// The shell exits at SIGTERM without waiting for its child, so its own usage lacks the child's.
	const size = 100 << 20
	g, _, _ := startScript(t, `dd if=/dev/zero bs=104857600 count=1 | (head -c 1 >/dev/null; echo >&3; sleep 60) & wait`)
	during, known := g.Usage()
	if known != cheapScan || during.Memory < size {
		t.Errorf("while it runs: %+v, %v", during, known)
	}
	g.Terminate(t.Context())
	if after, known := g.Usage(); !known || after.Memory < size || after.Memory > 10*size || after.max(during) != after {
		t.Errorf("%+v while it ran, and then %+v, %v", during, after, known)
	}
}

func TestRun(t *testing.T) {
	var stdout, stderr Tail
	code, err := Command{Args: Shell("echo out; echo err >&2; sleep 60 & exit 3"), Stdout: &stdout, Stderr: &stderr}.Run(t.Context())
	if code != 3 || err != nil || stdout.String() != "out\n" || stderr.String() != "err\n" {
		t.Errorf("exit code %d, %v, outputs %q and %q", code, err, stdout.String(), stderr.String())
	}
	_, err = Command{Args: []string{"no-such-program"}, Stdout: &stdout, Stderr: &stderr}.Run(t.Context())
	if start, ok := errors.AsType[*StartError](err); !ok || start.ExitCode() != ExitNotFound {
		t.Errorf("got %v", err)
	}
}
