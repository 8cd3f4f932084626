package originals

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// FindSQLite returns the databases that are in a folder now, and those among some paths, which are relative to the folder.
// A file that a run creates has no data of the user.
func FindSQLite(dir string, named ...string) []string {
	open := openFiles()
	paths := findSQLite(cmp.Or(dir, "."), open)
	for _, path := range named {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		if isSQLite(path, open) {
			paths = text.AppendNew(paths, path)
		}
	}
	return paths
}

// SQLiteFiles returns some databases as a source.
func SQLiteFiles(paths []string) Source {
	take := func(context.Context) (Fingerprint, error) {
		all := Fingerprint{}
		for _, path := range paths {
			all[fmt.Sprintf("file %q", path)] = versionOf(path)
		}
		return all, nil
	}
	return Source{Name: "your data in SQLite", Remedy: "give the program a copy of the file", Take: take}
}

// versionOf returns the sizes and times of a database and of its write-ahead log, or "" if the database is gone.
func versionOf(path string) (version string) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}
	for _, file := range []string{path, path + "-wal"} {
		if info, err := os.Stat(file); err == nil && info.Size() > 0 { // a reader creates an empty log
			version += fmt.Sprintln(info.Size(), info.ModTime().UnixNano())
		}
	}
	return version
}

// maxEntries is the number of files and folders that findSQLite looks at.
const maxEntries = 20_000

// skippedFolder matches hidden folders, installed libraries, and the {dir} of another sweep.
var skippedFolder = text.Regexp(`^(?:\..*|node_modules|site-packages|fencepost-\d+)$`)

// isToolFile guesses that a hidden file belongs to a tool, as .coverage does. But .dev.db may have the user's data.
func isToolFile(name string) bool { return strings.HasPrefix(name, ".") && !HasDatabaseExtension(name) }

var extension = text.Regexp(`^[^:]+\.(?:db|sqlite3?|duckdb)$`)

// HasDatabaseExtension reports whether a file is named as databases usually are.
func HasDatabaseExtension(path string) bool { return extension().MatchString(path) }

// findSQLite goes level by level, so that a large folder of build output does not hide the files beside it.
func findSQLite(root string, open []os.FileInfo) (paths []string) {
	room := maxEntries
	for queue := []string{root}; len(queue) > 0 && room > 0; queue = queue[1:] {
		for _, entry := range firstEntries(queue[0], room) {
			room--
			path := filepath.Join(queue[0], entry.Name())
			if entry.IsDir() && !skippedFolder().MatchString(entry.Name()) {
				queue = append(queue, path)
			} else if !isToolFile(entry.Name()) && isSQLite(path, open) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// firstEntries returns none for a folder that cannot be read.
func firstEntries(dir string, n int) []os.DirEntry {
	folder, err := os.Open(dir)
	if err != nil {
		return nil
	}
	defer folder.Close()
	entries, _ := folder.ReadDir(n)
	return entries
}

// openFiles returns those of this process, where the system lists them.
func openFiles() (all []os.FileInfo) {
	for _, entry := range firstEntries("/dev/fd", maxEntries) {
		if info, err := os.Stat("/dev/fd/" + entry.Name()); err == nil && info.Mode().IsRegular() {
			all = append(all, info)
		}
	}
	return all
}

func isSQLite(path string, open []os.FileInfo) bool {
	const smallestPage = 512
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	if info.Size() == 0 || info.Size()%smallestPage != 0 {
		return false
	}
	// A Go test may use the database itself. To close any descriptor of the file would release the test's locks.
	if slices.ContainsFunc(open, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
		return false
	}
	return HasSQLiteHeader(path)
}

// HasSQLiteHeader reports whether a regular file begins as a database of SQLite does.
func HasSQLiteHeader(path string) bool {
	const magic = "SQLite format 3\x00"
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	header := make([]byte, len(magic))
	_, err = io.ReadFull(file, header)
	return err == nil && string(header) == magic
}
