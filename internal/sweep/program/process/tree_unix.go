//go:build unix

package process

import (
	"crypto/rand"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
)

// A tree sends signals to a program and its children.
type tree struct {
	leader  *os.Process
	family  family
	watcher *watcher

	// forgotten is set once all processes have ended. Then the system may give the leader's pid to another process.
	forgotten atomic.Bool

	mu     sync.Mutex // keeps pause, resume and kill apart
	paused bool
}

// markerName is the variable by which the watcher finds children that have left the session. It replaces an entry of Command.Env
// with the same name.
const markerName = "FENCEPOST_PROCESS_TREE"

func (t *tree) start(cmd *exec.Cmd, gate *Gate) error {
	marker := markerName + "=" + rand.Text()
	cmd.Env, cmd.SysProcAttr = append(cmd.Env, marker), isolated()
	t.watcher, t.family.unrelated = watch(marker), existing()
	if err := gate.start(cmd); err != nil {
		t.watcher.release()
		return err
	}
	t.leader = cmd.Process
	t.watcher.add(t.leader.Pid)
	t.family.selects = func(m member) bool { return m.session == t.leader.Pid }
	return nil
}

func (t *tree) signalGroup(s syscall.Signal) bool {
	return !t.forgotten.Load() && syscall.Kill(-t.leader.Pid, s) == nil
}

func (t *tree) members() []member {
	if t.forgotten.Load() {
		return nil
	}
	return t.family.members()
}

func (t *tree) forget() {
	t.forgotten.Store(true)
	t.watcher.release()
}

// forgetIfEmpty reports whether the tree is forgotten. The leader must have exited.
func (t *tree) forgetIfEmpty() bool {
	if t.forgotten.Load() || !t.signalGroup(0) && t.family.empty() {
		t.forget()
	}
	return t.forgotten.Load()
}

// alive reports whether any process runs. Unlike forgetIfEmpty, it does not count zombies.
func (t *tree) alive() bool { return !t.forgotten.Load() && !t.family.empty() }

func (t *tree) pause() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.signalGroup(syscall.SIGSTOP); !t.forgotten.Load() {
		t.paused = true
		t.family.pause()
	}
}

func (t *tree) resume() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.paused {
		return
	}
	t.paused = false
	t.signalAll(syscall.SIGCONT)
}

// signalAll sends a signal to each process once.
func (t *tree) signalAll(s syscall.Signal) {
	for _, m := range t.members() {
		if m.group != t.leader.Pid {
			m.signal(s)
		}
	}
	t.signalGroup(s)
}

func (t *tree) terminateLeader() {
	if !t.forgotten.Load() {
		t.family.keep()
	}
	t.leader.Signal(syscall.SIGTERM) // it may have ended
}

func (t *tree) terminateRest(leaderExited bool) {
	if leaderExited {
		t.signalAll(syscall.SIGTERM)
		return
	}
	for _, m := range t.members() {
		if m.pid != t.leader.Pid {
			m.signal(syscall.SIGTERM)
		}
	}
}

func (t *tree) kill() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.signalGroup(syscall.SIGSTOP); !t.forgotten.Load() {
		t.family.kill()
	}
	t.signalGroup(syscall.SIGKILL) // in case the processes cannot be listed
	t.forget()
}

// usage returns the most that the processes were seen to use, and reports whether that is exact. It is not with ps, which may print whole seconds.
func (t *tree) usage() (u Usage, exact bool) {
	isAlive := len(t.members()) > 0 // takes a sample
	return t.family.peakUsage(), isAlive && cheapScan
}
