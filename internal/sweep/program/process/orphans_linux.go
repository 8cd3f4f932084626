//go:build !portable

package process

import (
	"os"
	"os/signal"
	"strconv"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
	"golang.org/x/sys/unix"
)

// While a gate is open, this process adopts the orphans among its descendants, such as a server that --setup has started with &.
// With kernel.yama.ptrace_scope=1, as on Ubuntu, it may read the memory only of descendants.
var orphans struct {
	sync.Mutex
	gates int
	stop  func()
}

// awaited has the pids of the programs that gates have started, until their exec.Cmd has got the exit code.
var awaited struct {
	starting sync.RWMutex // is locked for reading until a new pid is stored
	pids     sync.Map
}

func adoptOrphans() {
	orphans.Lock()
	defer orphans.Unlock()
	if orphans.gates++; orphans.gates > 1 {
		return
	}
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // without it, the gate refuses a process that it cannot read
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, unix.SIGCHLD)
	var reaping sync.WaitGroup
	reaping.Go(func() {
		for range exits {
			reapOrphans()
		}
	})
	orphans.stop = func() {
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0) // it cannot fail
		signal.Stop(exits)
		close(exits)
		reaping.Wait()
		reapOrphans()
	}
}

func leaveOrphans() {
	orphans.Lock()
	defer orphans.Unlock()
	if orphans.gates--; orphans.gates == 0 {
		orphans.stop()
	}
}

// reapOrphans does the job of init. A program that finds the pid of a zombie in its lock file would not start again.
func reapOrphans() {
	for _, id := range listProcesses() {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, id.pid, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		if hasExited := err == nil && info.Signo != 0; hasExited && isOrphan(id.pid) {
			_, _ = unix.Wait4(id.pid, nil, unix.WNOHANG, nil) // it is known to have exited
		}
	}
}

// isOrphan reports whether no code of this process waits for a child. That code may be a user's test.
func isOrphan(pid int) bool {
	session, err := unix.Getsid(pid)
	own, _ := unix.Getsid(0)
	if err != nil || session == own {
		return false
	}
	if session != pid {
		return true // a child of our own has our session, or leads a new one
	}
	awaited.starting.Lock()
	defer awaited.starting.Unlock()
	if _, isAwaited := awaited.pids.Load(pid); isAwaited {
		return false
	}
	return countFilters(pid) > countFilters(os.Getpid()) // a daemon behind a gate
}

var filtersLine = text.Regexp(`(?m)^Seccomp_filters:\s*(\d+)`)

// countFilters returns 0 before Linux 5.9.
func countFilters(pid int) (n int) {
	status, _ := os.ReadFile(procPath(pid, "status"))
	if m := filtersLine().FindSubmatch(status); m != nil {
		n, _ = strconv.Atoi(string(m[1]))
	}
	return n
}

// forgetChild is called when the exit code of a program is known.
func forgetChild(pid int) { awaited.pids.Delete(pid) }
