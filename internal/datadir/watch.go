package datadir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"
)

// A deleted file that is open can still be written, so Append does not notice that the folder is gone.

// watchInterval is less than the 3 s after which Apache Kafka ends.
const watchInterval = 500 * time.Millisecond

// watchLocked checks the files until the log is closed.
func (d *Dir) watchLocked() {
	d.watch = time.AfterFunc(watchInterval, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.file != nil {
			d.checkFilesLocked()
			d.watchLocked()
		}
	})
}

func (d *Dir) checkFilesLocked() {
	if name := d.goneFileLocked(); name != "" {
		d.failLocked(fmt.Errorf("%s was deleted, moved or cut while the broker ran, so acknowledged changes may be lost: stop the broker before you change its folder", name))
	}
}

// goneFileLocked returns a file that the next start needs, or that keeps a second broker out, if it is gone.
func (d *Dir) goneFileLocked() string {
	for _, f := range []*os.File{d.file, d.lock} {
		if hasLostName(f) {
			return f.Name()
		}
	}
	if isCut(d.file) {
		return d.file.Name()
	}
	if name := d.name(d.first, snapshotSuffix); d.first > 1 && !isTaken(name) {
		return name
	}
	for n := d.first; n < d.number; n++ {
		if name := d.name(n, logSuffix); !isTaken(name) {
			return name
		}
	}
	return ""
}

// hasLostName reports whether the name of an open file is gone, or belongs to another file.
func hasLostName(f *os.File) bool {
	named, err := os.Stat(f.Name())
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	open, err := f.Stat()
	return err == nil && !os.SameFile(open, named)
}

// isCut reports whether a log is shorter than what was written to it, or has lost its head. A write after a cut restores only the size.
func isCut(f *os.File) bool {
	written, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return false
	}
	info, err := f.Stat()
	if err == nil && info.Size() < written {
		return true
	}
	start, err := startOf(f.Name())
	return err == nil && !bytes.HasPrefix(start, []byte(formatPrefix))
}
