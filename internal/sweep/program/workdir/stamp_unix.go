//go:build unix

package workdir

import "golang.org/x/sys/unix"

// A stamp differs after any change of a file. No program can set the time in changed.
type stamp struct {
	inode             uint64
	modified, changed unix.Timespec
}

func stampOf(path string) (stamp, error) {
	var s unix.Stat_t
	err := unix.Lstat(path, &s)
	return stamp{s.Ino, s.Mtim, s.Ctim}, err
}
