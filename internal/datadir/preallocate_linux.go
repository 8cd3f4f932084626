package datadir

import (
	"os"

	"golang.org/x/sys/unix"
)

// preallocate reserves disk space after the end of a file, which makes large appends faster. The file's size stays. If it fails, each write allocates its own space.
func preallocate(f *os.File, n int64) {
	if info, err := f.Stat(); err == nil {
		unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, info.Size(), n) // see above
	}
}
