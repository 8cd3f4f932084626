//go:build unix

package integration

import (
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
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
			p := start(t, nil, "", fencepostCommand(t), "--http", "off", "--", "sh", "-c", script)
			p.find(t, &p.out, "ready")
			if code := p.signal(t, s.signal); code != 7 || !strings.HasSuffix(p.out.String(), "got "+s.name+"\n") {
				t.Errorf("exit code %d, output %q", code, p.out.String())
			}
			if !strings.Contains(p.errors.String(), "no batch was produced") {
				t.Errorf("no verdict in %s", p.errors.String())
			}
		})
	}
}

func TestCommandServesUntilSignal(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			broker, addr := serve(t, "--topic", "orders:2")
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if code := broker.signal(t, s); code != 0 || !strings.Contains(broker.out.String(), "no batch was produced") {
				t.Errorf("exit code %d, output: %s", code, broker.out.String())
			}
		})
	}
}
