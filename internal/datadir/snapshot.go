package datadir

import (
	"bufio"
	"errors"
	"os"
	"path/filepath"
)

// Cut begins the next log. The caller then calls Replace, before it calls Cut again or Close.
func (d *Dir) Cut() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cutLocked()
}

func (d *Dir) cutLocked() error {
	if err := errors.Join(checkFree(d.name(d.number+1, logSuffix)), checkFree(d.name(d.number+1, snapshotSuffix))); err != nil {
		return err
	}
	next, err := openLog(d.name(d.number+1, logSuffix), 0)
	if err != nil {
		return err
	}
	end := header(nil, nil)
	d.writeLocked(end[:])
	d.file.Close()
	d.file, d.beforeCut = next, d.size.Load()
	d.number++
	return nil
}

// Replace replaces the entries before the cut by those that snapshot writes, and returns their size. After an error, the old entries stay.
func (d *Dir) Replace(snapshot func(write func(head, body []byte)) error) (size int64, err error) {
	unfinished := filepath.Join(d.path, unfinishedSnapshot)
	size, err = writeSnapshot(unfinished, snapshot)
	if err == nil {
		err = d.file.Sync() // the snapshot does not open without the head of its log
	}
	if err == nil {
		err = os.Rename(unfinished, d.name(d.number, snapshotSuffix))
	}
	if err != nil {
		os.Remove(unfinished)
		return 0, err
	}
	if folder, err := os.Open(d.path); err == nil {
		folder.Sync() // some file systems cannot
		folder.Close()
	}
	d.mu.Lock()
	d.first = d.number
	d.mu.Unlock()
	d.removeBefore(d.number)
	d.size.Add(size - d.beforeCut)
	return size, nil
}

// writeSnapshot waits for the disk, so that a loss of power does not take both the old files and the new one.
func writeSnapshot(name string, snapshot func(write func(head, body []byte)) error) (size int64, err error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return 0, err
	}
	w := bufio.NewWriterSize(f, 4*bufferSize)
	put := func(parts ...[]byte) {
		for _, part := range parts {
			w.Write(part) // Flush returns it
			size += int64(len(part))
		}
	}
	write := func(head, body []byte) {
		h := header(head, body)
		put(h[:], head, body)
	}
	put(fileHead(0))
	err = snapshot(write)
	write(nil, nil)
	if err == nil {
		err = w.Flush()
	}
	if err == nil {
		err = f.Sync()
	}
	return size, errors.Join(err, f.Close())
}
