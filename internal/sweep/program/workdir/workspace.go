package workdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// A workspace is a directory with a copy of a snapshot. One run after the other uses it, because to undo the changes of a run is
// far cheaper than a new copy. Also, the cache of go run is keyed by the folder.
type workspace struct {
	made    string          // as Make has returned it
	root    string          // the same without links, as a process sees its directory
	stamps  map[*node]stamp // of each file and link, when it was created
	changed func(path string)
}

func newWorkspace(tree *node, changed func(path string)) (*workspace, error) {
	dir, err := Make()
	if err != nil {
		return nil, err
	}
	w := &workspace{made: dir, root: realPath(dir), stamps: map[*node]stamp{}, changed: changed}
	if err := w.fill(w.root, tree); err != nil {
		Remove(dir)
		return nil, err
	}
	return w, nil
}

// restore makes a folder equal to its node again. It never follows a link, because the run may have put one in place of anything.
func (w *workspace) restore(dir string, folder *node) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	isIntact := make(map[string]bool, len(entries))
	for _, entry := range entries {
		path, want := filepath.Join(dir, entry.Name()), folder.children[entry.Name()]
		if !w.isIntact(path, want) {
			w.changed(path)
			err = os.RemoveAll(path)
		} else if isIntact[entry.Name()] = true; want.mode.IsDir() {
			err = w.restore(path, want)
		}
		if err != nil {
			return err
		}
	}
	for name, child := range folder.children {
		if isIntact[name] {
			continue
		}
		w.changed(filepath.Join(dir, name))
		if err := w.create(filepath.Join(dir, name), child); err != nil {
			return err
		}
	}
	return nil
}

// isIntact does not look into a folder. want is nil for an entry that the run has added.
func (w *workspace) isIntact(path string, want *node) bool {
	if want == nil {
		return false
	}
	if want.mode.IsDir() {
		info, err := os.Lstat(path)
		return err == nil && info.Mode()&^fs.ModeSetgid == want.mode // a folder inherits that bit
	}
	now, err := stampOf(path)
	return err == nil && now == w.stamps[want]
}

func (w *workspace) create(path string, n *node) (err error) {
	switch n.mode.Type() {
	case fs.ModeDir:
		if err := errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, n.mode.Perm())); err != nil {
			return err
		}
		return w.fill(path, n)
	case fs.ModeSymlink:
		err = os.Symlink(n.target, path)
	default:
		err = createFile(path, n)
	}
	if err == nil {
		w.stamps[n], err = stampOf(path)
	}
	return err
}

func (w *workspace) fill(dir string, folder *node) error {
	for name, child := range folder.children {
		if err := w.create(filepath.Join(dir, name), child); err != nil {
			return err
		}
	}
	return nil
}

// createFile keeps the time of the file, for make, for Python's bytecode and for the class archive of a JVM.
func createFile(path string, n *node) error {
	if n.mode&0o111 != 0 {
		// A process that another run starts meanwhile would inherit the open file, and the script would be "text file busy".
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, n.mode|0o400)
	if err != nil {
		return err
	}
	_, err = file.Write(n.content)
	return errors.Join(err, file.Close(), os.Chtimes(path, n.modified, n.modified))
}
