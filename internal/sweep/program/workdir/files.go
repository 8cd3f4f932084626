package workdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Files are those of one run. Nil Files leave a run in the user's folder.
type Files struct {
	project   *Project
	workspace *workspace // nil without a copy
	places    places
	temp      string // see makeTemp
}

// A Need says which copy a run gets.
type Need int

const (
	// AnyCopy may have served an earlier run.
	AnyCopy Need = iota
	// NewCopy has a path that no other run has had. A program may write its folder into a record,
	// and the runs without faults have to show that this value varies.
	NewCopy
)

// Open returns the files of a run, which the caller has to close. own are further directories that the run may change.
func (p *Project) Open(need Need, own ...string) (f *Files, err error) {
	if err := p.load(); err != nil {
		return nil, err
	}
	f = &Files{project: p, places: maps.Clone(p.places)}
	if f.temp, err = makeTemp(); err != nil {
		return nil, err
	}
	if os.Geteuid() == 0 {
		os.Chmod(f.temp, os.ModeSticky|0o777) // as /tmp is, because root's program may switch users. If this fails, the others still work
	}
	if f.hasCopy() {
		if f.workspace, err = p.takeCopy(need); err != nil {
			Remove(f.temp)
			return nil, fmt.Errorf("cannot copy the program's folder for a run: %w", err)
		}
	}
	for _, dir := range append(realPaths(own...), f.directories()...) {
		f.places[dir] = true
	}
	return f, nil
}

// directories returns the run's temp directory and the root of its copy, without links.
func (f *Files) directories() []string {
	if !f.hasCopy() {
		return realPaths(f.temp)
	}
	return realPaths(f.temp, f.workspace.root)
}

func (p *Project) takeCopy(need Need) (*workspace, error) {
	p.mu.Lock()
	if last := len(p.idle) - 1; last >= 0 && need != NewCopy {
		defer p.mu.Unlock()
		w := p.idle[last]
		p.idle = p.idle[:last]
		return w, nil
	}
	p.mu.Unlock()
	return newWorkspace(p.snapshot.root, p.noteChange)
}

func (p *Project) noteChange(path string) {
	if !IsHousekeeping(path) {
		p.wasChanged.Store(true)
	}
}

// Close undoes the changes of the run, whose processes must have ended.
func (f *Files) Close() {
	if f == nil {
		return
	}
	Remove(f.temp)
	if !f.hasCopy() {
		return
	}
	p, w := f.project, f.workspace
	if err := f.saveShared(); err != nil {
		p.options.Warn(text.Printable("--may-write: " + err.Error()))
	}
	if w.restore(w.root, p.snapshot.root) != nil { // as after a run that has made a folder read-only
		Remove(w.made)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, w)
}

// saveShared saves what the run has put in place of the link to a shared path. Many programs remove their report before they write it.
func (f *Files) saveShared() (err error) {
	root := f.workspace.root
	save := func(path string, entry fs.DirEntry, err error) error {
		switch original := strings.TrimPrefix(path, root); {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(original, 0o777)
		case entry.Type().IsRegular():
			return copyFile(path, original)
		}
		return nil
	}
	for _, path := range f.project.shared {
		// Behind a link, the path is the user's file itself.
		if resolved, _ := filepath.EvalSymlinks(root + path); resolved == root+path {
			err = errors.Join(err, filepath.WalkDir(resolved, save))
		}
	}
	return err
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

func (f *Files) hasCopy() bool { return f != nil && f.project.snapshot != nil }

// MayChange reports whether the run may change the file at an absolute path without links.
func (f *Files) MayChange(path string) bool { return f.places.isOpen(path) || isNeededByTool(path) }

// Owns reports whether a path is in the run's copy or in its temp folder. Otherwise it returns the path by which the user knows the file.
func (f *Files) Owns(path string) (outside string, isOwn bool) {
	isInside := func(path string) bool {
		return slices.ContainsFunc(f.directories(), func(dir string) bool { return contains(dir, path) })
	}
	if f == nil || !isInside(filepath.Clean(path)) {
		return path, false
	}
	path = realPath(path)
	return path, isInside(path)
}

// Original returns a text in which the paths of the copy are those of the user's folder.
func (f *Files) Original(s string) string {
	if !f.hasCopy() {
		return s
	}
	return strings.ReplaceAll(s, f.workspace.root+f.project.dir, f.project.dir)
}

// isShared reports whether a text begins with a shared path, or with one below that.
func (p *Project) isShared(s string) bool {
	return slices.ContainsFunc(p.shared, func(path string) bool { return beginsWithPath(s, path) })
}
