//go:build !portable

package process

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

func openGate(t *testing.T, allows func(*Gate, Destination) bool, files ...string) *Gate {
	t.Helper()
	if err := ProbeGate(); err != nil {
		t.Skip("this system has no gate: ", err)
	}
	g, err := OpenGate("GATE="+t.Name(), files, allows)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestGate(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	address := netip.MustParseAddrPort(l.Addr().String())
	for _, allows := range []bool{false, true} {
		var asked atomic.Int32
		g := openGate(t, func(g *Gate, to Destination) bool {
			if to.Address == address && !g.Serves(to) {
				asked.Add(1)
			}
			return allows
		})
		script := fmt.Sprintf("(: </dev/udp/127.0.0.1/%d) && (: </dev/tcp/127.0.0.1/%[1]d)", address.Port())
		code, err := Command{Args: []string{"bash", "-c", script}, Gate: g, Stdout: io.Discard, Stderr: io.Discard}.Run(t.Context())
		own, errOwn := net.Dial("tcp", address.String()) // this process stays free
		g.Close()
		if err != nil || errOwn != nil {
			t.Fatal(err, errOwn)
		}
		own.Close()
		if (code == 0) != allows || asked.Load() != 1 {
			t.Errorf("allowed: %v; exit code %d, after %d questions", allows, code, asked.Load())
		}
	}
}

func TestGateGuardsFiles(t *testing.T) {
	const content = "rows"
	for script, isRefused := range map[string]bool{
		"echo x >app.db": true, "echo x >>app.db": true, `: <>"$PWD/app.db"`: true, "cd sub && echo x >../app.db": true,
		"echo x >link": true, "ln app.db hard && echo x >hard": true, "truncate -s 0 app.db": true, "cp other app.db": true,
		"rm app.db": true, "rm app.db-wal": true, "find . -name app.db -delete": true, "mv other app.db": true, "mv app.db moved": true,

		"cat app.db": false, "cp app.db sub/app.db && echo x >sub/app.db && rm sub/app.db": false, "echo x >new && mv new other": false,
		"rm link": false, ": <>app.db-wal": false,
	} {
		t.Run(script, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "app.db")
			err := errors.Join(os.Mkdir(filepath.Join(dir, "sub"), 0o700), os.Symlink("app.db", filepath.Join(dir, "link")))
			for _, name := range []string{"app.db", "app.db-wal", "other"} {
				err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
			}
			if err != nil {
				t.Fatal(err)
			}
			var wasAsked atomic.Bool
			g := openGate(t, func(_ *Gate, to Destination) bool {
				if to.File == file {
					wasAsked.Store(true)
				}
				return false
			}, file)
			defer g.Close()
			code, err := Command{Args: []string{"sh", "-c", script}, Dir: dir, Gate: g, Stdout: io.Discard, Stderr: io.Discard}.Run(t.Context())
			if err != nil || (code != 0) != isRefused || wasAsked.Load() != isRefused {
				t.Errorf("exit code %d, %v; the gate was asked: %v", code, err, wasAsked.Load())
			}
			if got, _ := os.ReadFile(file); string(got) != content {
				t.Errorf("the file has %q", got)
			}
			if err := os.WriteFile(file, nil, 0o600); err != nil {
				t.Errorf("another process cannot write: %v", err)
			}
		})
	}
}

// A gate ends its thread, and a process dies with the thread that has started it.
func TestGateSparesOtherProcesses(t *testing.T) {
	var others []*Group
	for range 20 {
		other, err := Command{Args: []string{"sleep", "600"}, Stdout: io.Discard, Stderr: io.Discard}.Start()
		if err != nil {
			t.Fatal(err)
		}
		defer other.Kill()
		others = append(others, other)
		openGate(t, nil).Close()
	}
	for i, other := range others {
		if code, exited := other.ExitCode(); exited {
			t.Errorf("process %d has ended with exit code %d", i, code)
		}
	}
}
