package process

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// isolate starts the program in a session of its own. Its children stay in the session even if they begin a new
// process group, as timeout(1) does.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// deathTimeout is how long killAll waits for processes that are killed. One may hang in the kernel.
const deathTimeout = 5 * time.Second

func killAll(leader *os.Process) {
	signalGroup(leader, syscall.SIGSTOP) // not SIGKILL yet, because a child in another session is found only by its parent
	all := stopAll(leader)
	signalGroup(leader, syscall.SIGKILL)
	for deadline := time.Now().Add(deathTimeout); len(all) > 0 && time.Now().Before(deadline); all = members(leader.Pid) {
		for _, m := range all {
			syscall.Kill(m.pid, syscall.SIGKILL) //nolint:errcheck // it may have ended
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// stopAll stops all members, also those that another one starts meanwhile, and returns them.
func stopAll(leader *os.Process) []member {
	stopped := make(map[int]bool)
	for {
		all, known := members(leader.Pid), len(stopped)
		for _, m := range all {
			if !stopped[m.pid] && syscall.Kill(m.pid, syscall.SIGSTOP) == nil {
				stopped[m.pid] = true
			}
		}
		if len(stopped) == known {
			return all
		}
	}
}

func terminateAll(leader *os.Process) {
	for _, m := range members(leader.Pid) {
		if m.group != leader.Pid {
			syscall.Kill(m.pid, syscall.SIGTERM) //nolint:errcheck // it may have ended
		}
	}
	signalGroup(leader, syscall.SIGTERM)
}

func anyAlive(leader *os.Process) bool { return len(members(leader.Pid)) > 0 }

func usageNow(leader *os.Process) (u Usage, known bool) {
	all := members(leader.Pid)
	for _, m := range all {
		u.CPU += m.usage.CPU
		u.Memory += m.usage.Memory
	}
	return u, len(all) > 0
}

// A member is a process as /proc/PID/stat describes it.
type member struct {
	pid, parent, group, session int
	usage                       Usage
}

// members returns the living processes of a session, and their descendants.
func members(session int) (all []member) {
	entries, _ := os.ReadDir("/proc")
	children := make(map[int][]member)
	for _, e := range entries {
		if m, ok := readMember(e.Name()); ok && m.session == session {
			all = append(all, m)
		} else if ok {
			children[m.parent] = append(children[m.parent], m)
		}
	}
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i].pid]...)
		delete(children, all[i].pid)
	}
	return all
}

// clockTick is the unit of times in /proc.
const clockTick = 10 * time.Millisecond

// readMember reports false for a process that has ended.
func readMember(name string) (m member, alive bool) {
	pid, err := strconv.Atoi(name)
	if err != nil {
		return m, false
	}
	stat, _ := os.ReadFile("/proc/" + name + "/stat")
	const first, rss = 3, 24 // the numbers of the fields in proc_pid_stat(5); the name before them may have spaces
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= rss-first {
		return m, false
	}
	field := func(n int) int {
		i, _ := strconv.Atoi(string(fields[n-first]))
		return i
	}
	if state, threads := fields[0][0], field(20); state == 'X' || state == 'Z' && threads <= 1 {
		return m, false
	}
	cpu := time.Duration(field(14)+field(15)+field(16)+field(17)) * clockTick
	return member{pid, field(4), field(5), field(6), Usage{cpu, int64(field(rss)) * int64(os.Getpagesize())}}, true
}
