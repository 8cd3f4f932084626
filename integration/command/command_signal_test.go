//go:build unix

package command_test

import (
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

func TestCommandForwardsSignals(t *testing.T) {
	t.Parallel()
	for _, s := range []struct {
		name   string
		signal syscall.Signal
	}{
		{"INT", syscall.SIGINT}, {"TERM", syscall.SIGTERM}, {"HUP", syscall.SIGHUP},
		{"QUIT", syscall.SIGQUIT}, {"USR1", syscall.SIGUSR1}, {"USR2", syscall.SIGUSR2},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			if tty, err := os.Open("/dev/tty"); err == nil && tty.Close() == nil && s.signal == syscall.SIGINT {
				t.Skip("a terminal sends Ctrl-C to the program itself")
			}
			// Without a signal the shell ends after some seconds.
			script := `trap 'echo got ` + s.name + `; exit 7' ` + s.name + `; echo ready; for i in 1 2 3 4 5 6 7 8 9; do sleep 1; done`
			p := commandtest.Start(t, nil, "", commandtest.Path(t), "--http", "off", "--", "sh", "-c", script)
			p.Find(t, &p.Stdout, "ready")
			if code := p.Signal(t, s.signal); code != 7 || !strings.HasSuffix(p.Stdout.String(), "got "+s.name+"\n") {
				t.Errorf("exit code %d, output %q", code, p.Stdout.String())
			}
			if !strings.Contains(p.Stderr.String(), "FAILED") {
				t.Errorf("no verdict in %s", p.Stderr.String())
			}
		})
	}
}

func TestCommandServesUntilSignal(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			broker, addr := commandtest.Serve(t, "--topic", "orders:2")
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if code := broker.Signal(t, s); code != 0 || !strings.Contains(broker.Stdout.String(), "PASSED") {
				t.Errorf("exit code %d, output: %s", code, broker.Stdout.String())
			}
		})
	}
}
