//go:build unix

package process

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// helpers are what this test binary does if the variable HELPER names one of them.
var helpers = map[string]func(){"supervisor": superviseUntilKilled}

func TestMain(m *testing.M) {
	if helper := helpers[os.Getenv("HELPER")]; helper != nil {
		helper()
		return
	}
	m.Run()
}

// superviseUntilKilled runs $SCRIPT, and follows the commands in its input.
func superviseUntilKilled() {
	g, err := Command{Args: Shell(`exec 3>"$FIFO"; ` + os.Getenv("SCRIPT")), Tag: os.Getenv("TAG"), Stdout: io.Discard, Stderr: io.Discard}.Start()
	if err != nil {
		panic(err)
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); fmt.Println(g.tree.watcher.cmd.Process.Pid) {
		switch in.Text() {
		case "pause":
			g.Pause()
		case "forget":
			<-g.Exited()
			g.Kill()
		}
	}
}

func TestNothingOutlivesThisProcess(t *testing.T) {
	const child = ` sh -c 'echo >&3; sleep 30; echo survived >&3'`
	for name, c := range map[string]struct {
		script, command, tag string
		linux                bool
	}{
		"a child of a shell":                  {script: child + "; true"},
		"a paused child":                      {script: `trap "" HUP;` + child + "; true", command: "pause"},
		"another group without the variables": {script: "env -i timeout 100" + child + "; true", linux: true},
		"a paused child in another session":   {script: "setsid" + child + "; true", command: "pause", linux: true},
		"a daemon whose group has ended":      {script: "setsid -f" + child, command: "forget", tag: "TEST_RUN=" + rand.Text(), linux: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.linux { // starts many processes
				tier.Need(t, tier.EndToEnd)
				needLinux(t)
			}
			fifo := newFifo(t)
			cmd := exec.CommandContext(t.Context(), os.Args[0])
			cmd.Env = append(cmd.Environ(), "HELPER=supervisor", "FIFO="+fifo, "SCRIPT="+c.script, "TAG="+c.tag)
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			in, _ := cmd.StdinPipe()
			out, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			f, err := os.Open(fifo)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			alive := bufio.NewReader(f)
			alive.ReadString('\n') // the child runs
			fmt.Fprintln(in, c.command)
			watcher, err := bufio.NewReader(out).ReadString('\n')
			if err != nil {
				t.Fatal(err)
			}
			syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // Wait would block
			cmd.Wait()                                      // it was killed
			if rest, _ := io.ReadAll(alive); len(rest) > 0 {
				t.Errorf("the child wrote %q", rest)
			}
			eventually(t, "the watcher has ended", func() bool { return strings.ContainsAny(stateOf(strings.TrimSpace(watcher)), "Z?") })
		})
	}
}

func TestEndTagged(t *testing.T) {
	needLinux(t)
	daemon := func(tag, trap string) io.Reader {
		g, _, lines := startTagged(t, tag, `setsid -f sh -c 'trap "`+trap+`" TERM; echo >&3; while :; do sleep 0.05; done' >/dev/null 2>&1`)
		<-g.Exited()
		g.Kill()
		return lines
	}
	tag := "TEST_RUN=" + rand.Text()
	polite, other := daemon(tag, "echo ended >&3; exit"), daemon(tag+"2", "")
	if LeaveTagged(tag); tagWatchers.byTag[tag].watcher == nil {
		t.Error("a daemon has lost its watcher")
	}
	EndTagged(t.Context(), tag)
	if rest, _ := io.ReadAll(polite); string(rest) != "ended\n" {
		t.Errorf("the daemon wrote %q", rest)
	}
	if f := (&family{selects: func(m member) bool { return hasEntry(m.pid, tag+"2") }}); f.empty() {
		t.Error("the daemon with another tag has ended")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	EndTagged(ctx, tag+"2")
	io.ReadAll(other) // it returns when the daemon is dead
	if len(tagWatchers.byTag) > 0 {
		t.Errorf("watchers are left: %v", tagWatchers.byTag)
	}
}
