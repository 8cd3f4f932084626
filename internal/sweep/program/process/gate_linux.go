//go:build !portable

package process

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"golang.org/x/sys/unix"
)

// A Gate decides each connection of some programs and their descendants, and each change of a file, before the kernel makes it.
// They inherit a seccomp filter from the thread that starts them.
// It is no sandbox: another thread of a program could change the address or the path after the decision.
type Gate struct {
	tag      string
	allows   func(*Gate, Destination) bool
	onThread chan func()
	leaders  sync.Map // the pids of the programs
	serving  sync.WaitGroup
}

// OpenGate returns a gate for Command.Gate. tag is Command.Tag. allows is called concurrently, for TCP and unix sockets,
// and for each attempt to change a file.
func OpenGate(tag string, allows func(*Gate, Destination) bool) (*Gate, error) {
	g, opened := &Gate{tag: tag, allows: allows, onThread: make(chan func())}, make(chan error)
	goOnOwnThread(func() {
		l, err := installFilter()
		if err != nil {
			opened <- err
			return
		}
		thread := unix.Gettid()
		g.serving.Go(func() { g.serve(l, thread) })
		opened <- nil
		for f := range g.onThread {
			f()
		}
		for unix.Connect(endOfGate, &unix.SockaddrInet4{}) == unix.EINTR { // nothing else wakes the listener
		}
	})
	if err := <-opened; err != nil {
		return nil, err
	}
	adoptOrphans()
	return g, nil
}

// endOfGate is the invalid descriptor with which the gate's thread connects at its end.
const endOfGate = -1

// goOnOwnThread calls f on a thread that runs nothing else, and ends with f. It passes over the main thread, which cannot end.
// It also passes over a thread that has started a process, such as a copy of Redis, because Pdeathsig would kill that.
func goOnOwnThread(f func()) {
	found := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		err := unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT|unix.WNOTHREAD, nil)
		if hasChildren := err == nil; hasChildren || unix.Gettid() == os.Getpid() {
			goOnOwnThread(f)
			runtime.UnlockOSThread()
			close(found)
			return
		}
		close(found)
		f()
	}()
	<-found
}

// serve receives each call at once, because until then a signal makes it fail with EINTR.
func (g *Gate) serve(l listener, thread int) {
	var deciding sync.WaitGroup
	defer unix.Close(int(l))
	defer deciding.Wait()
	for {
		c, err := l.receive()
		if err != nil {
			return
		}
		if int(c.thread) == thread && c.isConnect() && c.descriptor() == endOfGate {
			l.respond(c, false)
			return
		}
		deciding.Go(func() {
			all := c.destinations()
			if l.isWaiting(c) { // otherwise the process was killed, and could not be read
				l.respond(c, lists.Every(all, func(to Destination) bool { return g.allows(g, to) }))
			}
		})
	}
}

// destinations returns what a call aims at, as far as a gate decides about that.
func (c *stoppedCall) destinations() []Destination {
	if c.architecture != architecture {
		return []Destination{{Unreadable: "the process is not built for " + runtime.GOARCH}}
	}
	if !c.isConnect() {
		return c.changedFiles()
	}
	if to, isChecked := c.server(); isChecked {
		return []Destination{to}
	}
	return nil
}

func (g *Gate) call(f func() error) error {
	done := make(chan error)
	g.onThread <- func() { done <- f() }
	return <-done
}

// start starts a program. A nil gate leaves it free.
func (g *Gate) start(cmd *exec.Cmd) error {
	if g == nil {
		return cmd.Start()
	}
	awaited.starting.RLock()
	defer awaited.starting.RUnlock()
	err := g.call(cmd.Start)
	if err == nil {
		awaited.pids.Store(cmd.Process.Pid, true)
		g.leaders.Store(cmd.Process.Pid, true)
	}
	return err
}

// Close ends a gate that is not nil. A descendant that outlives it can no longer connect to anything, nor open a file for writing.
func (g *Gate) Close() {
	if g != nil {
		close(g.onThread)
		g.serving.Wait()
		leaveOrphans()
	}
}

// ProbeGate returns why this system has no gate, or nil. It lets one connection pass through a gate.
func ProbeGate() error {
	if scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope"); string(scope) >= "2" {
		return errors.New("kernel.yama.ptrace_scope forbids reading an address from a child process")
	}
	const nowhere = "/dev/null/socket"
	g, err := OpenGate("", func(_ *Gate, to Destination) bool { return to.Socket == nowhere })
	if err != nil {
		return err
	}
	defer g.Close()
	err = g.call(func() error {
		_, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: nowhere})
		return err
	})
	if !errors.Is(err, unix.ENOTDIR) {
		return errors.New("that needs Linux 5.5, and the system call process_vm_readv")
	}
	return nil
}
