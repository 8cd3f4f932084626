package sweep_test

import (
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"golang.org/x/sys/unix"
)

// startOnTerminal starts a command whose standard error is a terminal, and returns what that shows.
func startOnTerminal(t *testing.T, command []string) (*commandtest.Process, *commandtest.Output) {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { master.Close() })
	if err := unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	screen := new(commandtest.Output)
	go io.Copy(screen, master) //nolint:errcheck // it ends with the command
	args := append([]string{"-c", `exec "$@" 2>"$0"`, fmt.Sprint("/dev/pts/", n)}, command...)
	return commandtest.Start(t, []string{"TERM=xterm", "DATABASE_URL="}, "", "sh", args...), screen
}

func TestHoldOnTerminal(t *testing.T) {
	t.Parallel()
	const hold = "to stop the sweep, press Ctrl-C"
	for name, file := range map[string]string{"Ctrl-C after a URL": ".env", "Ctrl-C after a connection": "settings"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := newBilling(t, postgres.Get(t))
			p, screen := startOnTerminal(t, sweepInProject(t, file, "DATABASE_URL="+url, "sql-forward"))
			p.Find(t, screen, hold)
			if code := p.Signal(t, syscall.SIGINT); code != 1 {
				t.Errorf("exit code %d:\n%s", code, screen)
			}
			wantRows(t, url, "0")
		})
	}
	t.Run("without an answer", func(t *testing.T) {
		t.Parallel()
		p, screen := startOnTerminal(t, sweepInProject(t, "settings", "DATABASE_URL="+newBilling(t, postgres.Get(t)), "sql-forward"))
		<-p.Ended
		wantMatches(t, p.Stdout.String(), `WARNING .*\n\nPASSED`)
		if code := p.Wait(t); code != 0 || strings.Count(screen.String(), hold) != 1 {
			t.Errorf("exit code %d:\n%s", code, screen)
		}
	})
}
