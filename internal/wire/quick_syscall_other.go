//go:build unix && !portable && (!linux || race)

package wire

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// The race detector learns from these functions what a system call reads and writes.

func quickRead(fd int, p []byte) (int, error)  { return syscall.Read(fd, p) }
func quickWrite(fd int, p []byte) (int, error) { return syscall.Write(fd, p) }

func quickPoll(p *unix.PollFd) (isReady bool) {
	all := []unix.PollFd{*p}
	n, err := unix.Poll(all, 0)
	*p = all[0]
	return err == nil && n > 0
}
