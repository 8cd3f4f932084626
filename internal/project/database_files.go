package project

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the settings that name a database in a file, as of SQLite or H2.

var databaseExtension = text.Regexp(`^[^:]+\.(?:db|sqlite3?|duckdb)$`)

// isDatabaseFile reports whether a setting has the path of a database: by the header of SQLite, or by its extension.
func isDatabaseFile(s setting) bool {
	isNamedSo := s.source != inEnvironment && databaseExtension().MatchString(s.value)
	if info, err := os.Stat(s.value); err != nil || !info.Mode().IsRegular() {
		return isNamedSo && !hostName().MatchString(s.name) && !strings.Contains(s.name, "TOPIC")
	}
	return isNamedSo || hasSQLiteHeader(s.value)
}

func hasSQLiteHeader(path string) bool {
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

// addDatabaseFile suggests how to read the rows of a file. Only a file in the project's folder is in the copy of each run.
func (p *Project) addDatabaseFile(s setting) {
	path := s.value
	if at, _ := realdata.Locate(s.value); at.IsFile {
		path = pathInURL(at.Name)
	}
	path, isInFolder := inFolder(path)
	if !isInFolder {
		p.keepOut(s.String() + " names a database in a file outside this folder, of which the runs get no copy; give the program a file in this folder")
		path = "app.db"
	}
	if !isInFolder && s.source != inCommand {
		own := path
		if scheme, _, isURL := strings.Cut(s.value, ":"); isURL {
			own = scheme + ":///" + path
		}
		p.suggest("env", s.name+"="+own, "a file of its own for each run")
	}
	p.suggest("effects", "sqlite3 "+text.ShellWord(path)+" 'select * from orders'", "prints what the program has written")
}

// pathInURL returns the file of a URL. The drivers disagree on whether sqlite:///data/app.db is in the root, so that is looked up.
func pathInURL(url string) string {
	path := url[strings.LastIndexByte(url, ':')+1:]
	if rest, ok := strings.CutPrefix(path, "///"); ok {
		if _, err := os.Stat("/" + rest); err == nil {
			return filepath.Clean("/" + rest)
		}
		return rest
	}
	return strings.TrimPrefix(path, "//")
}

// inFolder returns a path as it begins at the current directory, and reports whether it stays in that.
func inFolder(path string) (string, bool) {
	if dir, err := os.Getwd(); err == nil && filepath.IsAbs(path) {
		path, _ = filepath.Rel(dir, path)
	}
	return path, filepath.IsLocal(path) && !strings.HasPrefix(path, "~")
}
