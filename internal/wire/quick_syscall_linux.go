//go:build !race && !portable

package wire

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// quickRead and quickWrite use a socket that does not block, and do not tell the runtime. It would wake its monitor thread
// for the first system call after each pause, which takes more CPU time than handling a small request.

func quickRead(fd int, p []byte) (int, error)  { return quickSyscall(syscall.SYS_READ, fd, p) }
func quickWrite(fd int, p []byte) (int, error) { return quickSyscall(syscall.SYS_WRITE, fd, p) }

func quickSyscall(call uintptr, fd int, p []byte) (int, error) {
	n, _, errno := syscall.RawSyscall(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)))
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}

// quickPoll is poll(2) of one descriptor, without a wait. The runtime does not know of it, as of quickRead.
func quickPoll(p *unix.PollFd) (isReady bool) {
	var noWait unix.Timespec
	n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(p)), 1, uintptr(unsafe.Pointer(&noWait)), 0, 0, 0)
	return errno == 0 && n > 0
}
