//go:build !portable

package process

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// This file finds the calls that would change one of the files of a Gate. Landlock cannot do that job: a folder in which
// it lets a program create files is writable as a whole.

// A fileCall is a system call that may change the file at a path.
type fileCall struct {
	number uint32
	paths  []pathArguments
	flags  int  // the argument with the flags of open, or none
	isName bool // it changes a name, and so does not follow a symbolic link
}

// pathArguments are the positions of a path, and of the descriptor of the folder to which that is relative.
type pathArguments struct{ dir, path int }

// none is the position of an argument that a call lacks.
const none = -1

// fileCalls has numbers, because package unix has only the names of the architecture that it is built for.
var fileCalls = map[string][]fileCall{
	"amd64": {
		{257, []pathArguments{{0, 1}}, 2, false},                // openat
		{2, []pathArguments{{none, 0}}, 1, false},               // open
		{85, []pathArguments{{none, 0}}, none, false},           // creat
		{76, []pathArguments{{none, 0}}, none, false},           // truncate
		{87, []pathArguments{{none, 0}}, none, true},            // unlink
		{263, []pathArguments{{0, 1}}, none, true},              // unlinkat
		{82, []pathArguments{{none, 0}, {none, 1}}, none, true}, // rename
		{264, []pathArguments{{0, 1}, {2, 3}}, none, true},      // renameat
		{316, []pathArguments{{0, 1}, {2, 3}}, none, true},      // renameat2
	},
	"arm64": {
		{56, []pathArguments{{0, 1}}, 2, false},            // openat
		{45, []pathArguments{{none, 0}}, none, false},      // truncate
		{35, []pathArguments{{0, 1}}, none, true},          // unlinkat
		{38, []pathArguments{{0, 1}, {2, 3}}, none, true},  // renameat
		{276, []pathArguments{{0, 1}, {2, 3}}, none, true}, // renameat2
	},
}[runtime.GOARCH]

// filter returns the instructions that stop the call, and lets the next ones see the number of any other call.
// To open a file for reading stays as fast as without a gate.
func (f fileCall) filter() []unix.SockFilter {
	if f.flags == none {
		return []unix.SockFilter{{Code: jumpIfEqual, K: f.number, Jf: 1}, stopCall}
	}
	const argumentSize = 8 // both architectures have the low half first
	return []unix.SockFilter{
		{Code: jumpIfEqual, K: f.number, Jf: 4},
		{Code: load, K: uint32(argumentsAt + f.flags*argumentSize)},
		{Code: jumpIfAny, K: unix.O_WRONLY | unix.O_RDWR | unix.O_TRUNC, Jf: 1},
		stopCall, allowCall,
	}
}

// guardedFiles are known by their inodes, because a file may have many paths.
type guardedFiles []guardedFile

type guardedFile struct {
	name string
	info os.FileInfo
	log  os.FileInfo // the write-ahead log of SQLite, or nil. It may have committed rows, and a reader opens it for writing, too
}

func guardFiles(names []string) (all guardedFiles) {
	for _, name := range names {
		path, _ := filepath.EvalSymlinks(name)
		if info, err := os.Stat(path); err == nil {
			log, _ := os.Stat(path + "-wal")
			all = append(all, guardedFile{name, info, log})
		}
	}
	return all
}

// changedBy returns the name of the file that a call would change, or "".
func (all guardedFiles) changedBy(c *stoppedCall) string {
	call := fileCalls[slices.IndexFunc(fileCalls, func(f fileCall) bool { return f.number == c.number })]
	stat := os.Stat
	if call.isName {
		stat = os.Lstat
	}
	for _, arguments := range call.paths {
		target, err := stat(c.path(arguments))
		if err != nil {
			continue
		}
		for _, file := range all {
			removesLog := call.isName && file.log != nil && os.SameFile(target, file.log)
			if os.SameFile(target, file.info) || removesLog {
				return file.name
			}
		}
	}
	return ""
}

// path returns a path by which this process finds the file of a call, or "" if it cannot be read.
func (c *stoppedCall) path(at pathArguments) string {
	path := c.readString(c.args[at.path])
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	dir := "cwd"
	if at.dir != none && int32(c.args[at.dir]) != unix.AT_FDCWD {
		dir = "fd/" + strconv.Itoa(int(int32(c.args[at.dir])))
	}
	return procPath(int(c.thread), dir) + "/" + path // to clean it would take .. away from the link
}

// readString reads page by page, because the page after the end of the string may not exist.
func (c *stoppedCall) readString(address uint64) string {
	const smallestPage = 4096
	var all []byte
	for len(all) < unix.PathMax {
		part := make([]byte, smallestPage-address%smallestPage)
		if c.read(address, part) != nil {
			return ""
		}
		if end := bytes.IndexByte(part, 0); end >= 0 {
			return string(append(all, part[:end]...))
		}
		all, address = append(all, part...), address+uint64(len(part))
	}
	return ""
}
