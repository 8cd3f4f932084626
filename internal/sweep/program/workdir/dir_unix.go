//go:build unix

package workdir

import (
	"io"
	"os"
	"syscall"
)

// lockText is written once the file is locked. So a file without it is new, or is not ours.
const lockText = "a sweep of Fencepost uses the directory with this name\n"

// createLock returns a new file that is locked, or nil.
func createLock(path string) *os.File {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil
	}
	if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
		f.WriteString(lockText) // without it the directory only stays after a kill
	}
	return f
}

// isAbandoned reports whether a process of this user has locked a file with createLock, and has ended.
func isAbandoned(path string) bool {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return false
	}
	text, _ := io.ReadAll(io.LimitReader(f, int64(len(lockText))))
	return string(text) == lockText && syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == nil
}
