//go:build unix && !portable && (!linux || race)

package wire

import "syscall"

// The race detector learns from these functions what a system call reads and writes.

func quickRead(fd int, p []byte) (int, error)  { return syscall.Read(fd, p) }
func quickWrite(fd int, p []byte) (int, error) { return syscall.Write(fd, p) }
