package workdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// This file reads the project into memory. So each run begins with the same files, also if the user works on meanwhile.

// A size counts what each copy has to create.
type size struct {
	entries int
	bytes   int64
}

func (s size) minus(o size) size { return size{s.entries - o.entries, s.bytes - o.bytes} }

var (
	// maxProject is the size above which a project gets no copy.
	maxProject = size{entries: 20_000, bytes: 100 << 20}
	// maxToolFolder is the size above which a hidden folder or a cache may be linked, see listSubfolder.
	maxToolFolder = size{entries: 1000, bytes: 50 << 20}

	errTooLarge = fmt.Errorf("it has more than %d files or %d MiB", maxProject.entries, maxProject.bytes>>20)
)

// A tooLargeError is errTooLarge for a whole project. largest is "" if the project's own folder has too many entries.
type tooLargeError struct{ largest string }

func (e tooLargeError) Error() string {
	if e.largest == "" {
		return errTooLarge.Error()
	}
	return errTooLarge.Error() + ", and its largest part is " + e.largest
}

const (
	// largeFile is the size above which a program is linked.
	largeFile = 1 << 20
	// maxNeighbours is the number of links that a copy has in each folder above the project.
	maxNeighbours = 5000
)

// A node is a folder, a file or a link of a copy.
type node struct {
	mode     fs.FileMode
	children map[string]*node // of a folder
	target   string           // of a link
	size     int64            // of a file, as are the next two
	content  []byte
	modified time.Time
}

// linkTo returns a symbolic link. Through a hard link, a run could change the user's file under a path of its own.
func linkTo(target string) *node { return &node{mode: fs.ModeSymlink, target: target} }

// A snapshot has the project at its absolute path. The folders above it have links to all else, so that ../shared is there.
type snapshot struct {
	root         *node
	project      string
	shared       []string
	isConfined   bool   // a run cannot write through a link
	largest      string // the entry of the project that takes most of maxProject
	largestShare float64
	venvs        []string // the virtual environments of Python that are linked
	editable     []string // see editableFolders
}

func takeSnapshot(project string, shared []string, isConfined bool) (*snapshot, error) {
	s, room := &snapshot{project: project, shared: shared, isConfined: isConfined}, maxProject
	tree, err := s.listFolder(project, false, &room)
	if errors.Is(err, errTooLarge) {
		return nil, tooLargeError{largest: s.largest}
	} else if err != nil {
		return nil, fmt.Errorf("cannot copy the program's folder: %w", err)
	}
	readContents(project, tree)
	for dir := project; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		parent := s.listNeighbours(filepath.Dir(dir))
		parent.children[filepath.Base(dir)] = tree
		tree = parent
	}
	s.root, s.editable = tree, editableFolders(s.venvs, project)
	return s, nil
}

func firstEntries(dir string, n int) ([]fs.DirEntry, error) {
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	entries, err := folder.ReadDir(n)
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	return entries, err
}

// newFolder returns a folder that has its shared paths already, because those need not exist.
func (s *snapshot) newFolder(dir string) *node {
	folder := &node{mode: fs.ModeDir | 0o755, children: map[string]*node{}}
	for _, path := range s.shared {
		if filepath.Dir(path) == dir {
			folder.children[filepath.Base(path)] = linkTo(path)
		}
	}
	return folder
}

func (s *snapshot) listNeighbours(dir string) *node {
	folder := s.newFolder(dir)
	entries, _ := firstEntries(dir, maxNeighbours) // the program could not list that folder either
	for _, entry := range entries {
		folder.children[entry.Name()] = linkTo(filepath.Join(dir, entry.Name()))
	}
	if venv := filepath.Join(dir, ".venv"); isVenv(venv) { // of a workspace
		s.venvs = append(s.venvs, venv)
	}
	return folder
}

// listFolder reads no content, so that it soon finds out if room is too small. isBuilt is true inside Maven's target.
func (s *snapshot) listFolder(dir string, isBuilt bool, room *size) (*node, error) {
	entries, err := firstEntries(dir, room.entries+1)
	if err != nil {
		return nil, err
	}
	if room.entries -= len(entries); room.entries < 0 {
		return nil, errTooLarge
	}
	folder := s.newFolder(dir)
	for _, entry := range entries {
		if folder.children[entry.Name()] != nil {
			continue // it is shared
		}
		path := filepath.Join(dir, entry.Name())
		before := *room
		child, err := s.list(path, isBuilt, room)
		if errors.Is(err, errTooLarge) {
			s.weigh(path, before) // it has more than was left
			return nil, err
		} else if err != nil {
			child = linkTo(path) // the program gets the same error there
		}
		s.weigh(path, before.minus(*room))
		folder.children[entry.Name()] = child
	}
	return folder, nil
}

// weigh remembers the largest entry of the project's own folder.
func (s *snapshot) weigh(path string, used size) {
	share := max(float64(used.entries)/float64(maxProject.entries), float64(used.bytes)/float64(maxProject.bytes))
	if share > s.largestShare && filepath.Dir(path) == s.project {
		s.largest, s.largestShare = path, share
	}
}

func (s *snapshot) list(path string, isBuilt bool, room *size) (*node, error) {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return s.listSubfolder(path, info.Mode(), isBuilt, room)
	case info.Mode().Type() == fs.ModeSymlink:
		return s.listLink(path)
	case !info.Mode().IsRegular():
		return linkTo(path), nil // a socket or a pipe
	case info.Size() > largeFile && (isBuilt || isProgram(path)):
		return linkTo(path), nil
	}
	if room.bytes -= info.Size(); room.bytes < 0 {
		return nil, errTooLarge
	}
	return &node{mode: info.Mode().Perm(), size: info.Size(), modified: info.ModTime()}, nil
}

func (s *snapshot) listSubfolder(dir string, mode fs.FileMode, isBuilt bool, room *size) (*node, error) {
	name := filepath.Base(dir)
	if isVenv(dir) {
		s.venvs = append(s.venvs, dir)
		return linkTo(dir), nil
	}
	if name == "node_modules" || name == ".git" || has(dir, "conda-meta") {
		return linkTo(dir), nil
	}
	isBuilt = isBuilt || name == "target" && has(filepath.Dir(dir), "pom.xml")
	isCache := slices.Contains(knownCaches, name) || has(dir, "CACHEDIR.TAG") // as in the target of Cargo
	if name[0] != '.' && !isCache {
		return s.listWithin(*room, dir, mode, isBuilt, room)
	}
	limit := size{min(room.entries, maxToolFolder.entries), min(room.bytes, maxToolFolder.bytes)}
	folder, err := s.listWithin(limit, dir, mode, isBuilt, room)
	switch {
	case !errors.Is(err, errTooLarge):
		return folder, err
	case isCache || s.isConfined:
		return linkTo(dir), nil
	}
	// It may be a spool such as .outbox, and nothing would keep a run from deleting the user's files through a link.
	return s.listWithin(*room, dir, mode, isBuilt, room)
}

// knownCaches are the hidden folders that belong to a build tool, a package manager, an editor or version control.
var knownCaches = strings.Fields(`.angular .bundle .cache .ccls-cache .dart_tool .devenv .direnv .gradle .hg .idea .jj .m2 .mypy_cache .next .nox .npm .nuxt .nx
	.parcel-cache .pixi .pnpm-store .pytest_cache .ruff_cache .svelte-kit .svn .terraform .terragrunt-cache .tox .turbo .vs .yarn`)

// listWithin lists a folder that fits into limit, and then takes its size from room.
func (s *snapshot) listWithin(limit size, dir string, mode fs.FileMode, isBuilt bool, room *size) (*node, error) {
	left := limit
	folder, err := s.listFolder(dir, isBuilt, &left)
	if err != nil {
		return nil, err
	}
	*room = room.minus(limit.minus(left))
	folder.mode = fs.ModeDir | mode.Perm() | 0o700
	return folder, nil
}

// listLink makes a link into the project relative, so that it stays in the copy.
func (s *snapshot) listLink(path string) (*node, error) {
	target, err := os.Readlink(path)
	if err == nil && filepath.IsAbs(target) && contains(s.project, realPath(target)) {
		target, err = filepath.Rel(filepath.Dir(path), realPath(target))
	}
	if isVenv(path) {
		s.venvs = append(s.venvs, path)
	}
	return linkTo(target), err
}

func has(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

// programHeaders are those of ELF, and of Mach-O for one architecture and for several.
var programHeaders = []string{"\x7fELF", "\xcf\xfa\xed\xfe", "\xca\xfe\xba\xbe"}

// isProgram does not go by the mode, because some file systems make every file executable.
func isProgram(path string) bool {
	if extension := filepath.Ext(path); extension == ".jar" || extension == ".war" {
		return true
	}
	header, _ := readFirst(path, 4)
	return slices.Contains(programHeaders, string(header))
}

// readFirst returns fewer than n bytes if the file is shorter.
func readFirst(path string, n int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content := make([]byte, n)
	read, err := io.ReadFull(file, content)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return content[:read], err
}

func readContents(dir string, folder *node) {
	for name, child := range folder.children {
		path := filepath.Join(dir, name)
		if child.mode.IsDir() {
			readContents(path, child)
		}
		if !child.mode.IsRegular() {
			continue
		}
		var err error
		if child.content, err = readFirst(path, child.size); err != nil {
			folder.children[name] = linkTo(path) // the program gets the same error there
		}
	}
}
