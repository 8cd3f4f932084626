package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

const (
	// lockWait is how long Open waits for the lock. A killed process keeps it while its memory is freed.
	lockWait = 2 * time.Second
	lockPoll = 20 * time.Millisecond

	// lockText tells a folder whose only log was deleted from a new one.
	lockText = "fencepost keeps its data in this folder\n"
)

var errLocked = errors.New("locked")

// lockFolder locks the file "lock" until it is closed, or the process ends.
func lockFolder(path string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(path, lockName), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, cannotWrite(err)
	}
	err = tryLock(f)
	for deadline := time.Now().Add(lockWait); err == errLocked && time.Now().Before(deadline); {
		time.Sleep(lockPoll)
		err = tryLock(f)
	}
	if err == nil {
		return f, nil
	}
	f.Close()
	if err == errLocked {
		return nil, fmt.Errorf("%s is locked by another broker: stop that broker, or name another folder", f.Name())
	}
	return nil, fmt.Errorf("%s cannot be locked (%w): name a folder on a local disk", f.Name(), err)
}

// wasUsed reports whether the folder has had a log.
func (d *Dir) wasUsed() bool {
	text := make([]byte, len(lockText))
	n, _ := d.lock.ReadAt(text, 0)
	return string(text[:n]) == lockText
}

// markUsed leaves a lock with other text alone, because it may be a file of the user.
func (d *Dir) markUsed() error {
	info, err := d.lock.Stat()
	if err == nil && info.Size() == 0 {
		_, err = d.lock.WriteString(lockText)
	}
	return err
}

func (d *Dir) markUnused() error {
	if !d.wasUsed() {
		return nil
	}
	return d.lock.Truncate(0)
}
