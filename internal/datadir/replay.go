package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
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
	if err := d.checkOwner(logs); err != nil {
		return err
	}
	d.end = logEnd{first: 1, last: 1}
	switch {
	case len(snapshots) > 0:
		d.end.first = slices.Max(snapshots)
		if _, err := d.replayFile(d.name(d.end.first, snapshotSuffix), false, apply); err != nil {
			return err
		}
	case len(logs) > 0 && logs[0] > 1:
		return missing(d.name(logs[0], snapshotSuffix))
	case len(logs) == 0 && d.wasUsed():
		return fmt.Errorf("%s has lost its files *%s: %s", d.path, logSuffix, startOver)
	case len(logs) == 0:
		return nil
	}
	return d.replayLogs(logs, apply)
}

// checkOwner rejects a folder of the user whose logs have names like ours, such as 20260101.log. startOver would be bad advice there.
func (d *Dir) checkOwner(logs []int) error {
	if len(logs) == 0 || d.wasUsed() {
		return nil
	}
	f, err := os.Open(d.name(logs[0], logSuffix))
	if err != nil {
		return cannotWrite(err)
	}
	defer f.Close()
	r, err := newReader(f)
	if err == nil && r.readFirstLine() == errForeign {
		return fmt.Errorf("%s is not a file of fencepost: name another folder", f.Name())
	}
	return err
}

func missing(name string) error { return fmt.Errorf("%s is missing: %s", name, startOver) }

// replayLogs reads the logs in their order, up to the first without an empty entry at its end.
func (d *Dir) replayLogs(logs []int, apply func([]byte) error) error {
	// Cut creates the next log before it ends the present one. After a kill between these steps, that log has no entries.
	hasEntries := func(n int) bool {
		info, err := os.Stat(d.name(n, logSuffix))
		return err != nil || info.Size() > int64(len(firstLine))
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
	// Only the first start of a folder can be killed within a first line that matters. Any later log has its line before it is needed.
	if errors.Is(err, errNoFirstLine) && name == d.name(1, logSuffix) && !d.wasUsed() {
		err = nil
	}
	if err == nil && !ended && !mayBeLast {
		err = damage("its end is missing")
	}
	_, isDamage := errors.AsType[damage](err)
	switch {
	case isDamage && mayBeLast && r.valid > 0:
		return false, fmt.Errorf("%s is damaged at byte %d (%w): %s. To keep only the changes before the damage, cut the file to %[2]d bytes", name, r.valid, err, startOver)
	case isDamage:
		return false, fmt.Errorf("%s is damaged at byte %d (%w): %s", name, r.valid, err, startOver)
	case err != nil:
		return false, fmt.Errorf("%s, at byte %d: %w", name, r.valid, err)
	}
	d.end.valid, d.end.unfinished = r.valid, r.size-r.valid
	d.size.Add(r.valid)
	return ended, nil
}

// Continue prepares the folder for Append, after Replay has returned no error. It drops an unfinished last entry, and says so in warning.
func (d *Dir) Continue() (warning string, err error) {
	name := d.name(d.end.last, logSuffix)
	d.number = d.end.last
	if d.file, err = openLog(name, d.end.valid); err != nil {
		return "", cannotWrite(err)
	}
	d.removeOutside(d.end.first, d.end.last)
	if err := d.markUsed(); err != nil {
		return "", cannotWrite(err)
	}
	if d.end.unfinished > 0 {
		warning = fmt.Sprintf("%s ended with an unfinished write of %d bytes, which is dropped. After a kill or a full disk, "+
			"no client has got an acknowledgement for it, so there is nothing to do", name, d.end.unfinished)
	}
	return warning, nil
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
		_, err = f.WriteString(firstLine)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
