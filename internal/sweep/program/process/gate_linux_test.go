//go:build !portable

package process

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
)

func openGate(t *testing.T, allows func(*Gate, Destination) bool) *Gate {
	t.Helper()
	if err := ProbeGate(); err != nil {
		t.Skip("this system has no gate: ", err)
	}
	g, err := OpenGate("GATE="+t.Name(), allows)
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
