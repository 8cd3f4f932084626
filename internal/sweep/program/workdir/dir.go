package workdir

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
)

// The directory of a run has a file beside it, which the sweep keeps locked. The system releases the lock of a sweep that is
// killed, so the next sweep knows which directories to remove. The lock is not on the directory, because a program may lock that.
const dirPrefix, lockSuffix = "fencepost-", ".lock"

var (
	dirLocks sync.Map // the open file of each directory
	tidied   sync.Map // the parents in which this process has looked for abandoned directories
)

// Make creates the directory of a run. Its path needs no quotes in a shell line, nor in a URL.
func Make() (string, error) {
	if text.NeedsShellQuotes(os.TempDir()) {
		return makeTemp()
	}
	return makeIn(os.TempDir())
}

// makeTemp creates the temp directory of a run. It prefers /tmp, because the path of a unix socket is limited to about 100 bytes,
// and the user's temp directory on macOS takes half of them.
func makeTemp() (string, error) {
	if runtime.GOOS != "windows" {
		if dir, err := makeIn("/tmp"); err == nil {
			return dir, nil
		}
	}
	return makeIn(os.TempDir())
}

func makeIn(parent string) (string, error) {
	if _, isTidied := tidied.LoadOrStore(parent, true); !isTidied {
		removeAbandoned(parent)
	}
	dir, err := os.MkdirTemp(parent, dirPrefix)
	if err != nil {
		return "", fmt.Errorf("cannot create the directory of a run: %w", err)
	}
	if lock := createLock(dir + lockSuffix); lock != nil {
		dirLocks.Store(dir, lock)
	}
	return dir, nil
}

// removeAbandoned removes the directories of this user's sweeps that were killed.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		name, isLock := strings.CutSuffix(entry.Name(), lockSuffix)
		if !isLock || !strings.HasPrefix(name, dirPrefix) || !entry.Type().IsRegular() {
			continue
		}
		if dir := filepath.Join(parent, name); isAbandoned(dir + lockSuffix) {
			Remove(dir)
		}
	}
}

// Remove also removes directories that the program has made read-only.
func Remove(dir string) {
	if dir == "" {
		return
	}
	if os.RemoveAll(dir) != nil {
		filepath.WalkDir(dir, func(path string, d fs.DirEntry, _ error) error { // RemoveAll tries anyway
			if d != nil && d.IsDir() {
				os.Chmod(path, 0o700) // the same
			}
			return nil
		})
		os.RemoveAll(dir) // it is in the system's temporary directory
	}
	os.Remove(dir + lockSuffix) // the same
	if lock, ok := dirLocks.LoadAndDelete(dir); ok {
		lock.(*os.File).Close()
	}
}
