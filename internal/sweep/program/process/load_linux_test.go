package process

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoad(t *testing.T) {
	for name, c := range map[string]struct {
		running      int
		cgroup, stat string
		isCrowded    bool
	}{
		"idle":                       {1, "0::/job", "other/cpu.stat", false},
		"two starts":                 {6, "0::/job", "other/cpu.stat", false},
		"many threads":               {7, "0::/job", "other/cpu.stat", true},
		"a limit":                    {1, "0::/ci/job", "ci/job/cpu.stat", true},
		"a limit above":              {1, "0::/ci/job", "ci/cpu.stat", true},
		"version 1 inside container": {1, "3:cpu,cpuacct:/docker/abc", "cpu/cpu.stat", true},
	} {
		t.Run(name, func(t *testing.T) {
			l := Load{root: t.TempDir()}
			write := func(name, content string) {
				path := filepath.Join(l.root, name)
				os.MkdirAll(filepath.Dir(path), 0o700)
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			write("proc/stat", fmt.Sprintf("cpu0 1 1 1 1\ncpu1 1 1 1 1\nprocs_running %d\n", c.running))
			write("proc/7/cgroup", c.cgroup+"\n")
			if err := os.Symlink("7", filepath.Join(l.root, "proc/self")); err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				throttle := func(periods int) bool {
					write("sys/fs/cgroup/"+c.stat, fmt.Sprintf("nr_periods 900\nnr_throttled %d\n", periods))
					<-time.After(throttleWindow)
					return l.IsCrowded()
				}
				isBusy := c.running > 6
				if first, second, third := throttle(50), throttle(52), throttle(52); first != isBusy || second != c.isCrowded || third != isBusy {
					t.Errorf("crowded: %v, %v, %v; want %v, %v, %[4]v", first, second, third, isBusy, c.isCrowded)
				}
			})
		})
	}
}
