//go:build !portable

package process

import (
	"bytes"
	"encoding/binary"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"
)

// cheapScan is whether the processes can be listed many times a second.
const cheapScan = true

// isolated starts the program in a session of its own. Its children stay in the session even if they begin a new
// process group, as timeout(1) does.
func isolated() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// lastList has the processes that any run has listed last, or is nil.
var lastList atomic.Pointer[[]processID]

// existing returns processes that have begun before now, without reading them. It may lack the newest, which a family then reads once.
func existing() map[processID]bool {
	list := lastList.Load()
	if list == nil {
		list = new(listProcesses())
	}
	all := make(map[processID]bool, len(*list))
	for _, id := range *list {
		all[id] = true
	}
	return all
}

// readProcesses returns the living processes other than those in skip, and those of skip that still exist.
func readProcesses(skip map[processID]bool) (all []member, skipped map[processID]bool) {
	skipped = make(map[processID]bool, len(skip))
	list := listProcesses()
	lastList.Store(&list)
	for _, id := range list {
		if skip[id] {
			skipped[id] = true
		} else if m, alive := readMember(id); alive {
			all = append(all, m)
		}
	}
	return all, skipped
}

// listProcesses reads /proc with getdents64(2), because package os does not return the inodes.
func listProcesses() (all []processID) {
	fd, err := syscall.Open("/proc", syscall.O_RDONLY|syscall.O_DIRECTORY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer syscall.Close(fd)
	const lengthAt, nameAt = 16, 19 // in struct linux_dirent64, which begins with the inode
	var buffer [8 << 10]byte
	for {
		n, err := syscall.ReadDirent(fd, buffer[:])
		if err == syscall.EINTR {
			continue
		} else if n <= 0 {
			return all
		}
		for rest := buffer[:n]; len(rest) > 0; {
			entry := rest[:binary.NativeEndian.Uint16(rest[lengthAt:])]
			rest = rest[len(entry):]
			name, _, _ := bytes.Cut(entry[nameAt:], []byte{0})
			if pid, err := strconv.Atoi(string(name)); err == nil {
				all = append(all, processID{pid, binary.NativeEndian.Uint64(entry)})
			}
		}
	}
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// clockTick is the unit of times in /proc.
const clockTick = 10 * time.Millisecond

// readMember reports false for a process that has ended.
func readMember(id processID) (m member, alive bool) {
	stat, _ := os.ReadFile(procPath(id.pid, "stat"))
	const first, rss = 3, 24 // the numbers of the fields in proc_pid_stat(5); the name before them may have spaces
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= rss-first {
		return m, false
	}
	field := func(n int) int {
		i, _ := strconv.Atoi(string(fields[n-first]))
		return i
	}
	state, threads := fields[0][0], field(20)
	if state == 'X' || state == 'Z' && threads <= 1 {
		return m, false
	}
	cpu := time.Duration(field(14)+field(15)+field(16)+field(17)) * clockTick
	return member{
		processID: id, parent: field(4), group: field(5), session: field(6), started: string(fields[22-first]),
		running: state == 'R' || state == 'S', usage: Usage{cpu, int64(field(rss)) * int64(os.Getpagesize())},
	}, true
}

// hasEntry reports whether a process was started with an entry such as NAME=value in its environment.
func hasEntry(pid int, entry string) bool {
	env, _ := os.ReadFile(procPath(pid, "environ"))
	for e := range bytes.SplitSeq(env, []byte{0}) {
		if string(e) == entry {
			return true
		}
	}
	return false
}
