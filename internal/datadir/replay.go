package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// startOver is what always helps if files are damaged or missing.
const startOver = "restore a copy of the whole folder, or delete all its files to begin without data"

// A logEnd is where the next entry belongs.
type logEnd struct {
	first      int   // the number of the snapshot, or 1; older files are left over from a kill
	last       int   // the number of the log
	valid      int64 // its bytes up to the last whole entry
	unfinished int64 // its bytes after that
	lost       int64 // the bytes after valid that it had at a clean stop
	isFormat1  bool
	isNew      bool // the folder has no log yet
}

// Replay calls apply for each entry, which is valid until apply returns. It changes no file. An error names the file, and says
// what to do, unless it is from apply.
func (d *Dir) Replay(apply func(entry []byte) error) error {
	snapshots, err := d.numbers(snapshotSuffix)
	if err != nil {
		return cannotWrite(err)
	}
	logs, err := d.numbers(logSuffix)
	if err != nil {
		return cannotWrite(err)
	}
	if err := d.checkSequence(snapshots, logs); err != nil {
		return err
	}
	d.end = logEnd{first: 1, last: 1}
	firstLog := d.name(1, logSuffix)
	switch {
	case len(snapshots) > 0:
		d.end.first = slices.Max(snapshots)
	case isTaken(firstLog) && len(logs) == 0 && !d.wasUsed():
		d.end.isNew = true
		if err := checkFree(firstLog); err != nil {
			return err // startOver would be bad advice in a folder of the user
		}
	case isTaken(firstLog):
	case len(logs) > 0:
		d.end.first = logs[0] // its snapshot is missing or damaged
	case d.wasUsed():
		return fmt.Errorf("%s has lost its files *%s: %s", d.path, logSuffix, startOver)
	default:
		d.end.isNew = true
		return nil
	}
	if d.end.first > 1 {
		if _, err := d.replayFile(d.name(d.end.first, snapshotSuffix), false, apply); err != nil {
			return err
		}
	}
	if err := d.replayLogs(logs, apply); err != nil {
		return err
	}
	return d.checkEnd()
}

// checkEnd rejects a log that is shorter than at a clean stop.
func (d *Dir) checkEnd() error {
	if d.end.lost == 0 || d.acceptsLoss() {
		return nil
	}
	return fmt.Errorf("%s has lost its end: it had %d more bytes when the broker stopped, with changes that were acknowledged: %s. "+
		"To open what is left, create the empty file %s", d.name(d.end.last, logSuffix), d.end.lost, startOver, filepath.Join(d.path, acceptLoss))
}

func missing(name string) error { return fmt.Errorf("%s is missing: %s", name, startOver) }

// replayLogs reads the logs in their order, up to the first without an empty entry at its end.
func (d *Dir) replayLogs(logs []int, apply func([]byte) error) error {
	// Cut creates the next log before it ends the present one. After a kill between these steps, that log has no entries.
	hasEntries := func(n int) bool {
		info, err := os.Stat(d.name(n, logSuffix))
		return err != nil || info.Size() > int64(headSize)
	}
	for d.end.last = d.end.first; ; d.end.last++ {
		hasSuccessor := slices.ContainsFunc(logs, func(n int) bool { return n > d.end.last && hasEntries(n) })
		ended, err := d.replayFile(d.name(d.end.last, logSuffix), !hasSuccessor, apply)
		if err != nil || !ended {
			return err
		}
	}
}

// replayFile reads a file. Only the last one may lack its end.
func (d *Dir) replayFile(name string, mayBeLast bool, apply func([]byte) error) (ended bool, err error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, missing(name)
	} else if err != nil {
		return false, cannotWrite(err)
	}
	defer f.Close()
	r, err := newReader(f)
	if err != nil {
		return false, err
	}
	ended, err = r.each(apply)
	if errors.Is(err, errUnfinished) {
		err = nil
	}
	// Only the first start of a folder can be killed within a head that matters. Any later log has its head before it is needed.
	if errors.Is(err, errNoHead) && name == d.name(1, logSuffix) && !d.wasUsed() {
		err = nil
	}
	if err == nil && !ended && !mayBeLast {
		err = damage("its end is missing")
	}
	_, isDamage := errors.AsType[damage](err)
	switch {
	case isDamage && mayBeLast && r.valid > 0:
		remedy := fmt.Sprintf("cut the file to %d bytes", r.valid)
		if r.valid < r.stopSize {
			remedy += ", and create the empty file " + filepath.Join(d.path, acceptLoss)
		}
		return false, fmt.Errorf("%s is damaged at byte %d (%w): %s. To keep only the changes before the damage, %s", name, r.valid, err, startOver, remedy)
	case isDamage:
		return false, fmt.Errorf("%s is damaged at byte %d (%w): %s", name, r.valid, err, startOver)
	case err != nil:
		return false, fmt.Errorf("%s, at byte %d: %w", name, r.valid, err)
	}
	d.end.valid, d.end.unfinished = r.valid, r.size-r.valid
	d.end.lost, d.end.isFormat1 = max(0, r.stopSize-r.valid), r.isFormat1
	d.size.Add(r.valid)
	return ended, nil
}

// Continue prepares the folder for Append, after Replay has returned no error. It drops an unfinished last entry, and says so in warning.
func (d *Dir) Continue() (warning string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.first, d.number = d.end.first, d.end.last
	if d.file, err = openLog(d.name(d.number, logSuffix), d.end.valid); err != nil {
		return "", cannotWrite(err)
	}
	d.watchLocked()
	if err := d.tidyLocked(); err != nil {
		d.closeLogLocked()
		return "", err
	}
	return d.end.warning(d.name(d.end.last, logSuffix)), nil
}

// tidyLocked removes what the last run has left, and makes sure that the open log has the present format.
func (d *Dir) tidyLocked() error {
	d.removeBefore(d.first)
	if next := d.name(d.number+1, logSuffix); isUnused(next) {
		os.Remove(next)
	}
	if err := d.markUsed(); err != nil {
		return cannotWrite(err)
	}
	if d.end.lost > 0 {
		if _, err := d.file.WriteAt(fileHead(d.end.valid), 0); err != nil {
			return cannotWrite(err)
		}
	}
	if d.acceptsLoss() {
		os.Remove(filepath.Join(d.path, acceptLoss))
	}
	if d.end.isFormat1 {
		return d.cutLocked()
	}
	return nil
}

func (e logEnd) warning(log string) string {
	switch {
	case e.lost > 0:
		return fmt.Sprintf("%s goes on without the %d bytes that it has lost", log, e.lost)
	case e.unfinished > 0:
		return fmt.Sprintf("%s ended with an unfinished write of %d bytes, which is dropped. After a kill or a full disk, "+
			"no client has got an acknowledgement for it, so there is nothing to do", log, e.unfinished)
	}
	return ""
}

// openLog opens or creates a log, and cuts it to a size.
func openLog(name string, size int64) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	_, err = f.Seek(size, 0)
	if err == nil {
		err = f.Truncate(size)
	}
	if err == nil && size == 0 {
		_, err = f.Write(fileHead(0))
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
