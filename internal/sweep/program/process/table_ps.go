//go:build unix && (!linux || portable)

package process

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// cheapScan is whether the processes can be listed many times a second.
const cheapScan = false

func isolated() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func existing() map[processID]bool { return nil }

// readProcesses returns the living processes, as ps(1) lists them. The process group stands in for the session.
// So on macOS, a kill can miss a daemon: a child that has left the group, and whose parent has exited.
func readProcesses(map[processID]bool) (all []member, skipped map[processID]bool) {
	cmd := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "rss=", "-o", "state=", "-o", "time=", "-o", "lstart=")
	cmd.SysProcAttr = isolated() // from Ctrl-C
	out, _ := cmd.Output()
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if len(fields) < 7 || fields[4][0] == 'Z' {
			continue
		}
		field := func(n int) int {
			i, _ := strconv.Atoi(fields[n])
			return i
		}
		all = append(all, member{
			processID: processID{pid: field(0)}, parent: field(1), group: field(2), session: field(2), started: strings.Join(fields[6:], " "),
			running: strings.ContainsAny(fields[4][:1], "RSI"), usage: Usage{cpuTime(fields[5]), int64(field(3)) << 10},
		})
	}
	return all, make(map[processID]bool)
}

// cpuTime parses 1:02.50 and 00:01:02.
func cpuTime(s string) time.Duration {
	var seconds float64
	for part := range strings.SplitSeq(s, ":") {
		n, _ := strconv.ParseFloat(part, 64)
		seconds = seconds*60 + n
	}
	return time.Duration(seconds * float64(time.Second))
}

func hasEntry(int, string) bool { return false }
