//go:build !portable

package process

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file finds the files that a stopped call would change.

// changedFiles returns none for a call that fails anyway. So mkdir -p gets its EEXIST, and rm -f its ENOENT.
func (c *stoppedCall) changedFiles() (all []Destination) {
	for _, o := range c.operands() {
		path, err := c.path(o)
		if err != nil {
			return []Destination{{File: "an unknown file", Unreadable: whyUnreadable(err)}}
		}
		path, info, ok := resolve(path, c.followsLink(o), int(c.thread))
		if !ok || !c.changes(o, info) {
			if o.effect == linksTo {
				continue // a file of O_TMPFILE has no name yet
			}
			return nil
		}
		all = append(all, Destination{File: path})
	}
	return all
}

func (c *stoppedCall) flags(o operand) uint64 {
	if o.flags != none {
		return c.args[o.flags]
	}
	if o.effect == opens {
		return unix.O_CREAT // of creat
	}
	return 0
}

const exclusive = unix.O_CREAT | unix.O_EXCL

func (c *stoppedCall) followsLink(o operand) bool {
	switch flags := c.flags(o); o.effect {
	case opens:
		return flags&unix.O_NOFOLLOW == 0 && flags&exclusive != exclusive
	case alters:
		return flags&unix.AT_SYMLINK_NOFOLLOW == 0
	case linksTo:
		return flags&unix.AT_SYMLINK_FOLLOW != 0
	}
	return false
}

// changes reports whether a call has an effect on a file. info is nil if that does not exist.
func (c *stoppedCall) changes(o operand, info fs.FileInfo) bool {
	switch o.effect {
	case opens:
		if info == nil {
			return c.flags(o)&unix.O_CREAT != 0
		}
		// A folder is opened for writing only with O_TMPFILE, whose file has no name.
		return !info.IsDir() && c.flags(o)&exclusive != exclusive
	case creates, binds:
		return info == nil
	case replaces:
		return true
	}
	return info != nil
}

// path returns an absolute path by which the process could also name an operand, or "" if its argument is invalid.
func (c *stoppedCall) path(o operand) (path string, err error) {
	if o.path != none && c.args[o.path] != 0 {
		if path, err = c.readPath(o); err != nil || filepath.IsAbs(path) {
			return path, err
		}
	}
	start := "cwd"
	if o.dir != none && int32(c.args[o.dir]) != unix.AT_FDCWD {
		start = "fd/" + strconv.Itoa(int(int32(c.args[o.dir])))
	} else if path == "" {
		return "", nil
	}
	start = procPath(int(c.thread), start)
	if _, err := os.Readlink(start); errors.Is(err, fs.ErrPermission) {
		return "", unix.EPERM // without the pid, so that all runs have the same refusal
	}
	if path == "" {
		path = "." // the descriptor's own file
	}
	return start + "/" + path, nil // to clean it would take .. away from the link
}

// readPath returns "" for the address of a socket that has no file.
func (c *stoppedCall) readPath(o operand) (string, error) {
	if o.effect != binds {
		return c.readString(c.args[o.path])
	}
	address, err := c.readAddress()
	if binary.NativeEndian.Uint16(address) != unix.AF_UNIX {
		return "", err
	}
	return unix.ByteSliceToString(address[socketPathAt:]), err
}

// readString reads page by page, because the page after the end of the string may not exist.
func (c *stoppedCall) readString(address uint64) (string, error) {
	const smallestPage = 4096
	var all []byte
	for len(all) < unix.PathMax {
		part := make([]byte, smallestPage-address%smallestPage)
		if err := c.read(address, part); err != nil {
			return "", err
		}
		if end := bytes.IndexByte(part, 0); end >= 0 {
			return string(append(all, part[:end]...)), nil
		}
		all, address = append(all, part...), address+uint64(len(part))
	}
	return "", nil // the kernel rejects such a name
}

// maxLinks is the number of symbolic links that Linux follows in one path.
const maxLinks = 40

// resolve returns a path without links, as a thread of another process sees it. filepath.EvalSymlinks would take /dev/stdout for our own.
// info is nil if only the last name does not exist. ok is false if the path leads to no folder and to no named file.
func resolve(path string, followsLast bool, thread int) (resolved string, info fs.FileInfo, ok bool) {
	resolved = "/"
	for links := 0; path != "" && links <= maxLinks; {
		var name string
		name, path, _ = strings.Cut(strings.TrimLeft(path, "/"), "/")
		isLast := strings.Trim(path, "/") == ""
		next := filepath.Join(resolved, name)
		if next == "/proc/self" || next == "/proc/thread-self" {
			next = "/proc/" + strconv.Itoa(thread)
		}
		info, err := os.Lstat(next)
		if errors.Is(err, fs.ErrNotExist) {
			return next, nil, isLast
		} else if err != nil {
			// The kernel may get further, as from a directory whose parent is closed to this user.
			return filepath.Join(next, path), nil, !errors.Is(err, unix.ENOTDIR)
		}
		if info.Mode().Type() != fs.ModeSymlink || isLast && !followsLast {
			if resolved = next; isLast {
				return resolved, info, true
			}
			continue
		}
		target, _ := os.Readlink(next)
		if strings.HasPrefix(next, "/proc/") && strings.HasSuffix(target, " (deleted)") {
			break
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		path = target + "/" + path
		links++
	}
	return "", nil, false
}
