//go:build unix

package main

import (
	"math"
	"syscall"
)

// maxOpenFiles returns how many files the process may open. Connections count as files.
func maxOpenFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt
	}
	return int(min(uint64(limit.Cur), math.MaxInt32)) // Cur is an int64 on some systems
}
