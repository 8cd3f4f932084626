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
	"runtime"
	"syscall"
	"testing"
)

// startScript starts a script whose processes keep a named pipe open as descriptor 3. It returns when the script has written a
// line to it. Reading then ends when all are dead.
func startScript(t *testing.T, script string) (*Group, *Tail, io.Reader) {
	t.Helper()
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	var out Tail
	g, err := Command{Args: Shell(`exec 3>"$FIFO"; ` + script), Env: []string{"FIFO=" + fifo}, Stdout: &out, Stderr: &out}.Start()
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
			if _, err := exec.LookPath("setsid"); wrapper != "env" && (runtime.GOOS != "linux" || err != nil) {
				t.Skip("needs Linux")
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

func TestTerminate(t *testing.T) {
	t.Run("waits for the child of a shell", func(t *testing.T) {
		g, out, _ := startScript(t, `sh -c 'trap "sleep 0.2; echo flushed; exit" TERM; echo >&3; while :; do sleep 0.1; done' 2>/dev/null; true`)
		if ended := g.Terminate(t.Context()); !ended || out.String() != "flushed\n" {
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
