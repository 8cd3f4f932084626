// Package workdir gives each run its directories: {dir}, and a copy of the folder in which the program works.
// It also says which files outside them a run may change. It enforces nothing, which is the job of a process.Gate.
package workdir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Options say what a Project is made of. Relative paths begin at the current directory.
type Options struct {
	Dir        string   // in which the program works; "" for the current directory
	MayWrite   []string // the paths that all runs share and may change
	IsConfined bool
	Warn       func(string)
}

// maxMayWrite is the limit of --may-write.
const maxMayWrite = 100

// CheckMayWrite returns an error for an invalid value of --may-write.
func CheckMayWrite(paths []string) error {
	if len(paths) > maxMayWrite {
		return fmt.Errorf("too many of --may-write: want at most %d", maxMayWrite)
	}
	for _, path := range paths {
		if path == "" || strings.ContainsRune(path, 0) {
			return fmt.Errorf("invalid --may-write %q: want the path of a folder or a file, such as coverage", path)
		}
	}
	return nil
}

// A Project is the user's folder, which it reads once, for the first run. It is safe for concurrent use.
type Project struct {
	options Options

	// These are set by load. All paths are absolute and have no links, except for the last of spellings.
	load      func() error
	dir       string
	spellings []string // of dir
	named     []string // by --may-write
	shared    []string // the paths in dir that are not copied, and those of named beside it
	places    places
	snapshot  *snapshot // nil without a copy
	whyNoCopy string

	wasChanged atomic.Bool

	mu   sync.Mutex
	idle []*workspace
}

// NewProject returns a project, which the caller has to close.
func NewProject(o Options) *Project {
	p := &Project{options: o}
	p.load = sync.OnceValue(p.read)
	return p
}

func (p *Project) read() error {
	typed, err := filepath.Abs(p.options.Dir)
	if err != nil {
		return err
	}
	p.dir = realPath(typed)
	p.spellings = text.AppendNew([]string{p.dir}, typed)
	for _, path := range p.options.MayWrite {
		p.named = append(p.named, realPath(path))
	}
	if !slices.Contains(p.named, p.dir) {
		if err := p.takeSnapshot(); err != nil {
			return err
		}
	}
	p.places = placesAround(p.dir, p.named, p.snapshot != nil)
	if p.whyNoCopy != "" && !p.options.IsConfined {
		p.options.Warn(text.Printable("each run can change your files in " + p.dir + ". The runs get no copy of that folder, because " + p.whyNoCopy))
	}
	return nil
}

// takeSnapshot sets either snapshot or whyNoCopy.
func (p *Project) takeSnapshot() (err error) {
	switch {
	case runtime.GOOS == "windows":
		p.whyNoCopy = "that needs Linux or macOS"
	case isHomeOrAbove(p.dir):
		p.whyNoCopy = "it is your home folder, or contains that"
	case slices.Contains(tempFolders(), p.dir):
		p.whyNoCopy = "it is the temp folder"
	}
	if p.whyNoCopy != "" {
		return nil
	}
	if err := p.findShared(); err != nil {
		return fmt.Errorf("--may-write: %w", err)
	}
	p.snapshot, err = takeSnapshot(p.dir, p.shared, p.options.IsConfined)
	tooLarge, isTooLarge := errors.AsType[tooLargeError](err)
	if !isTooLarge {
		return err
	}
	if !p.options.IsConfined {
		return errors.New(text.Printable(fmt.Sprintf("cannot copy %s for each run, because %v. Without confinement, the runs could change your own files. "+
			"Run the command in a smaller directory; or, to let each run change your real files there, add --may-write %s", p.dir, err, text.ShellWord(cmp.Or(tooLarge.largest, p.dir)))))
	}
	p.whyNoCopy = err.Error()
	return nil
}

func (p *Project) findShared() error {
	for _, dir := range slices.Concat(tempFolders(), cacheFolders()) {
		if _, err := os.Stat(dir); err == nil && dir != p.dir && contains(p.dir, dir) {
			p.shared = append(p.shared, dir)
		}
	}
	for i, path := range p.named {
		if contains(path, p.dir) {
			continue
		}
		p.shared = append(p.shared, path)
		// The program takes an absolute path outside the project as it is, and so can create it by itself.
		isLinked := contains(p.dir, path) || !filepath.IsAbs(p.options.MayWrite[i])
		if !isLinked {
			continue
		}
		if err := prepareShared(path, p.options.MayWrite[i]); err != nil {
			return err
		}
	}
	return nil
}

// prepareShared creates the folder of a path that does not exist. Through a link that leads nowhere, a program can create only a file.
func prepareShared(path, typed string) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	if isFile := strings.Contains(filepath.Base(path), ".") && !strings.HasSuffix(typed, "/"); isFile {
		path = filepath.Dir(path)
	}
	return os.MkdirAll(path, 0o777)
}

// WasChanged reports whether a run that has ended has changed its copy. It would do the same to the folder itself.
func (p *Project) WasChanged() bool { return p != nil && p.wasChanged.Load() }

// Close removes the copies of a project that is not nil. The Files of all runs must be closed.
func (p *Project) Close() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	var removing sync.WaitGroup
	for _, w := range p.idle {
		removing.Go(func() { Remove(w.made) })
	}
	removing.Wait()
	p.idle = nil
}

// ExplainRefusal says why a run may not change a file, and which flag allows that.
func (p *Project) ExplainRefusal(file string) string {
	hasCopy, opened := p.snapshot != nil, filepath.Dir(file)
	holdsProject := hasCopy && contains(opened, p.dir)
	if isHomeOrAbove(opened) || holdsProject || slices.Contains(tempFolders(), opened) {
		opened = file // the folder would open far too much
	}
	allow := "to let each run change your real files there, add --may-write " + text.ShellWord(opened)
	if p.whyNoCopy != "" && contains(p.dir, file) {
		return fmt.Sprintf("refused a write to %s. The runs get no copy of %s, because %s. Give the command in a smaller folder, or, %s", file, p.dir, p.whyNoCopy, allow)
	}
	if contains(p.dir, file) {
		return fmt.Sprintf("refused a write to %s, which is your own file and not the run's copy. The program reaches that file through a link, "+
			"or by an absolute path that is in no argument or variable. If a build writes the file, build before the sweep. If the path is in a .env file, name that with --env-file. "+
			"Otherwise use a relative path; or, %s", file, allow)
	}
	if slices.ContainsFunc(tempFolders(), func(dir string) bool { return contains(dir, file) }) {
		return fmt.Sprintf("refused a write to %s, because the shared temp directory is read-only. Let the program use the run's own, which is in TMPDIR; or, %s", file, allow)
	}
	return fmt.Sprintf("refused a write to %s, which is not in the run's own folders. Give the program a path in its folder or below {dir}; or, %s", file, allow)
}
