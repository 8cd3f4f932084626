package ports

import (
	"context"
	"io"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"testing"
)

// TestPortsOfTwoSweeps has two pools that begin their search at the same port, as two processes may.
func TestPortsOfTwoSweeps(t *testing.T) {
	take := func() int {
		pool := &portPool{locks: make(map[int]io.Closer), next: portCount / 2}
		port, err := pool.take()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { pool.release(port) })
		return port
	}
	first, second := take(), take()
	if first == second {
		t.Errorf("both have port %d", first)
	}
	udp, err := net.ListenPacket("udp", loopback(first))
	if err != nil {
		t.Fatalf("the program cannot use its port for UDP: %v", err)
	}
	udp.Close()
}

// TestPortInUse has a server at the port that a pool tries first.
func TestPortInUse(t *testing.T) {
	pool := &portPool{locks: make(map[int]io.Closer), next: portCount / 3}
	used, err := pool.take()
	if err != nil {
		t.Fatal(err)
	}
	server, err := net.Listen("tcp", loopback(used))
	pool.release(used)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	pool.next--
	port, err := pool.take()
	defer pool.release(port)
	if err != nil || port == used {
		t.Errorf("with a server at port %d, got port %d and error %v", used, port, err)
	}
}

// TestPortsWhileProcessesStart takes ports while other runs start their programs, which inherit all open sockets for a moment.
func TestPortsWhileProcessesStart(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a new process inherits no sockets")
	}
	ctx, cancel := context.WithCancel(t.Context())
	var starting sync.WaitGroup
	defer starting.Wait()
	defer cancel()
	starting.Go(func() {
		for ctx.Err() == nil {
			if err := exec.Command("true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for range 2000 {
		port, err := ports.take()
		if err != nil {
			t.Fatal(err)
		}
		c, err := net.Dial("tcp", loopback(port))
		ports.release(port)
		if err == nil {
			c.Close()
			t.Fatalf("something listens at the new port %d", port)
		}
	}
}
