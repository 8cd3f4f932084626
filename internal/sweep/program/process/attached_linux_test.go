package process

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func init() { helpers["attached"] = printSignals }

// printSignals runs a program that has left the terminal's session, and so gets only the signals that are forwarded.
func printSignals() {
	const script = `trap "echo INT" INT; trap "echo TERM; exit" TERM; echo ready; while :; do sleep 0.02; done`
	Command{Args: []string{"setsid", "sh", "-c", script}, Stdout: os.Stdout}.RunAttached() // the output tells
}

func openTerminal(t *testing.T) *os.File {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { master.Close() })
	unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0) // OpenFile would fail
	n, _ := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { tty.Close() })
	return tty
}

func TestAttachedInterrupt(t *testing.T) {
	needLinux(t)
	for name, terminal := range map[string]bool{"is left to a terminal, although standard input is redirected": true, "is forwarded without one": false} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), os.Args[0])
			cmd.Env, cmd.SysProcAttr = append(cmd.Environ(), "HELPER=attached"), &syscall.SysProcAttr{Setsid: true}
			if terminal {
				cmd.Stderr, cmd.SysProcAttr.Setctty, cmd.SysProcAttr.Ctty = openTerminal(t), true, 2
			}
			out, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer cmd.Wait() // the output tells
			lines := bufio.NewScanner(out)
			lines.Scan()
			cmd.Process.Signal(syscall.SIGINT) // the same
			if !terminal && (!lines.Scan() || lines.Text() != "INT") {
				t.Errorf("got %q, want INT", lines.Text())
			}
			cmd.Process.Signal(syscall.SIGTERM) // the same
			var got []string
			for lines.Scan() {
				got = append(got, lines.Text())
			}
			if strings.Join(got, " ") != "TERM" {
				t.Errorf("got %q, want TERM", got)
			}
		})
	}
}
