package process

import (
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// runnableEach is how many threads may want each processor. A JVM that starts has about three.
const runnableEach = 3

// throttleWindow is two periods of a cgroup's usual CPU limit.
const throttleWindow = 200 * time.Millisecond

// A Load tells whether the machine has room for another start. One goroutine at a time may use it.
type Load struct {
	root      string // in place of /, for tests
	looked    time.Time
	throttled uint64 // periods so far
	isLimited bool   // in the last window
}

// IsCrowded reports whether many threads wait for a processor, or a cgroup has just used up its CPU time.
func (l *Load) IsCrowded() bool {
	fs, err := procfs.NewFS(l.root + procfs.DefaultMountPoint)
	if err != nil {
		return false
	}
	if since := time.Since(l.looked); since >= throttleWindow {
		throttled := l.countThrottled(fs)
		l.isLimited = !l.looked.IsZero() && throttled > l.throttled && time.Duration(throttled-l.throttled)*2*throttleWindow >= since
		l.looked, l.throttled = time.Now(), throttled
	}
	stat, err := fs.Stat()
	return l.isLimited || err == nil && len(stat.CPU) > 0 && stat.ProcessesRunning > uint64(runnableEach*len(stat.CPU))
}

// countThrottled adds up the periods in which the cgroup of this process, or one above it, has reached its limit.
func (l *Load) countThrottled(fs procfs.FS) (n uint64) {
	self, err := fs.Self()
	if err != nil {
		return 0
	}
	groups, _ := self.Cgroups()
	for _, g := range groups {
		mount := l.root + "/sys/fs/cgroup"
		if slices.Contains(g.Controllers, "cpu") {
			mount += "/cpu"
		} else if g.HierarchyID != 0 {
			continue
		}
		for dir := path.Join("/", g.Path); ; dir = path.Dir(dir) { // a container may see only its own cgroup, at the top
			n += throttledIn(path.Join(mount, dir, "cpu.stat"))
			if dir == "/" {
				break
			}
		}
	}
	return n
}

func throttledIn(file string) uint64 {
	content, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(content), "nr_throttled ")
	count, _, _ := strings.Cut(rest, "\n")
	n, _ := strconv.ParseUint(count, 10, 64)
	return n
}
