package datadir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// This file tells our files from those of the user, which may have names like ours, such as 20270105.log.

const (
	lockName           = "lock"
	logSuffix          = ".log"
	snapshotSuffix     = ".snapshot"
	unfinishedSnapshot = "fencepost-snapshot.tmp"
	// acceptLoss is the file with which the user lets one start open a log that has lost its end.
	acceptLoss = "fencepost-accept-loss"
)

func (d *Dir) name(number int, suffix string) string {
	return filepath.Join(d.path, fmt.Sprintf("%08d%s", number, suffix))
}

// Files returns the paths of the logs and snapshots in a folder, and of the files with which a new folder begins.
func Files(path string) (paths []string) {
	d := Dir{path: path}
	paths = []string{filepath.Join(path, lockName), d.name(1, logSuffix)}
	for _, suffix := range []string{logSuffix, snapshotSuffix} {
		numbers, _ := d.numbers(suffix) // a new folder has none
		for _, n := range numbers {
			paths = append(paths, d.name(n, suffix))
		}
	}
	return paths
}

// numbers returns the numbers of the files with a suffix that begin as ours, sorted.
func (d *Dir) numbers(suffix string) (all []int, err error) {
	files, err := os.ReadDir(d.path)
	for _, f := range files {
		var n int
		if _, err := fmt.Sscanf(f.Name(), "%8d", &n); err != nil || n <= 0 || f.Name() != filepath.Base(d.name(n, suffix)) {
			continue
		}
		// If Replay needs a file that cannot be read, it opens that by its name, and reports the error.
		if start, _ := startOf(d.name(n, suffix)); bytes.HasPrefix(start, []byte(formatPrefix)) {
			all = append(all, n)
		}
	}
	return all, err
}

// startOf returns one byte more than the head of a file, if it has so many.
func startOf(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, int64(headSize)+1))
}

// isUnused reports whether a file is one of ours without entries, as a kill may leave it.
func isUnused(name string) bool {
	start, err := startOf(name)
	isWholeHead := string(start) == firstLine1 || bytes.Equal(start, fileHead(0))
	return err == nil && (isWholeHead || isUnfinishedHead(start))
}

// checkFree returns an error if a new file of this name would replace one of the user.
func checkFree(name string) error {
	if isTaken(name) && !isUnused(name) {
		return fmt.Errorf("%s is not a file of fencepost: move it, or name another folder", name)
	}
	return nil
}

// checkSequence rejects a gap between the numbers of the files, which no kill leaves. For example, a user has copied a snapshot and its
// log to 20270105.snapshot and 20270105.log. They would count as the newest, and the real files would be removed.
func (d *Dir) checkSequence(snapshots, logs []int) error {
	nameOf := func(n int) string {
		if slices.Contains(logs, n) {
			return d.name(n, logSuffix)
		}
		return d.name(n, snapshotSuffix)
	}
	all := slices.Sorted(slices.Values(slices.Concat(snapshots, logs)))
	for i := 1; i < len(all); i++ {
		if all[i] > all[i-1]+1 {
			return fmt.Errorf("%s does not follow %s: if one of them is a copy, move it out of the folder. Otherwise files are missing: %s",
				nameOf(all[i]), nameOf(all[i-1]), startOver)
		}
	}
	return nil
}

// acceptsLoss reports whether the user has created the empty file acceptLoss.
func (d *Dir) acceptsLoss() bool {
	info, err := os.Lstat(filepath.Join(d.path, acceptLoss))
	return err == nil && info.Size() == 0
}

// removeBefore removes the files that a snapshot has replaced, and leaves no gap. What it cannot remove does no harm, and the next call tries again.
func (d *Dir) removeBefore(first int) {
	os.Remove(filepath.Join(d.path, unfinishedSnapshot))
	for _, suffix := range []string{snapshotSuffix, logSuffix} {
		numbers, _ := d.numbers(suffix)
		for _, n := range numbers {
			if n < first && os.Remove(d.name(n, suffix)) != nil {
				return
			}
		}
	}
}

// isTaken also counts a link without a target, and a file that cannot be examined.
func isTaken(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
