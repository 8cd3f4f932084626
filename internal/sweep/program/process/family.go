//go:build unix

package process

import (
	"slices"
	"sync"
	"syscall"
	"time"
)

// A processID tells a process from an earlier one with the same pid.
type processID struct {
	pid   int
	inode uint64 // of /proc/PID. It may also change while the process lives
}

// A member is a living process.
type member struct {
	processID
	parent, group, session int
	started                string // in the system's own format
	running                bool   // not stopped, and not blocked in the kernel
	usage                  Usage
}

func (m member) signal(s syscall.Signal) bool { return syscall.Kill(m.pid, s) == nil }

// A family is the processes that a function selects, and their descendants. It is safe for concurrent use.
type family struct {
	selects func(member) bool

	mu        sync.Mutex
	unrelated map[processID]bool // are not read again, because a process cannot join later
	kept      map[int]string     // when each began; these stay members after the exit of their parent
	peak      Usage
}

// members returns the living members, and records what they have used.
func (f *family) members() (all []member) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var read []member
	read, f.unrelated = readProcesses(f.unrelated)
	children := make(map[int][]member)
	for _, m := range read {
		if started, kept := f.kept[m.pid]; kept && started == m.started || f.selects(m) {
			all = append(all, m)
		} else {
			children[m.parent] = append(children[m.parent], m)
		}
	}
	var now Usage
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i].pid]...)
		delete(children, all[i].pid)
		now = Usage{now.CPU + all[i].usage.CPU, now.Memory + all[i].usage.Memory}
	}
	f.peak = f.peak.max(now)
	for _, others := range children {
		for _, m := range others {
			f.unrelated[m.processID] = true
		}
	}
	return all
}

// keep returns the members. They stay members if their parent exits.
func (f *family) keep() []member {
	all := f.members()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.kept = make(map[int]string, len(all))
	for _, m := range all {
		f.kept[m.pid] = m.started
	}
	return all
}

// empty looks twice, because one scan misses a process that starts a child and exits meanwhile.
func (f *family) empty() bool {
	for range 2 {
		if len(f.members()) > 0 {
			return false
		}
	}
	return true
}

func (f *family) peakUsage() Usage {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.peak
}

// stop sends SIGSTOP to all members, also to those that another one starts meanwhile, and returns them.
func (f *family) stop() []member {
	stopped := make(map[int]bool)
	for {
		all, known := f.keep(), len(stopped)
		for _, m := range all {
			if !stopped[m.pid] && m.signal(syscall.SIGSTOP) {
				stopped[m.pid] = true
			}
		}
		if len(stopped) == known {
			return all
		}
	}
}

// signalTimeout is how long SIGSTOP and SIGKILL may take. A process may hang in the kernel.
const signalTimeout = 5 * time.Second

// repeat sends a signal to the members for which pending is true, until there are none. It leaves out processes of
// other users, which it cannot signal.
func (f *family) repeat(s syscall.Signal, all []member, pending func(member) bool) {
	for deadline := time.Now().Add(signalTimeout); time.Now().Before(deadline); all = f.keep() {
		if len(slices.DeleteFunc(all, func(m member) bool { return !pending(m) || !m.signal(s) })) == 0 {
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// pause returns when all members have stopped.
func (f *family) pause() {
	f.repeat(syscall.SIGSTOP, f.stop(), func(m member) bool { return m.running })
}

// kill returns when all members are dead. It stops them first, because a child in another session is found only by
// its parent.
func (f *family) kill() {
	f.repeat(syscall.SIGKILL, childrenFirst(f.stop()), func(member) bool { return true })
}

// childrenFirst sorts each member before its parent. If the parent of a stopped process group dies first, the system sends the group
// SIGHUP and SIGCONT, and a program below timeout(1) would take one more step.
func childrenFirst(all []member) []member {
	parents := make(map[int]int, len(all))
	for _, m := range all {
		parents[m.pid] = m.parent
	}
	depth := func(m member) (n int) {
		for pid := m.parent; parents[pid] != 0 && n < len(all); pid = parents[pid] {
			n++
		}
		return n
	}
	slices.SortFunc(all, func(a, b member) int { return depth(b) - depth(a) })
	return all
}
