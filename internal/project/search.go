package project

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds a port in the project's text files. It knows no format.

// Limits of the search.
const (
	maxSearchedFiles = 20_000 // with folders
	maxSearchedSize  = 256 << 10
	maxSearchedTotal = 64 << 20
)

type textFile struct{ path, content string }

// textFiles returns the files that the program may have its addresses from. Those that a setting names are first, and then their neighbours.
func (p *Project) textFiles() (all []textFile) {
	var named []string
	for _, s := range p.settings {
		if info, err := os.Stat(s.value); err == nil && info.Mode().IsRegular() && (s.source != inEnvironment || filepath.IsLocal(s.value) || isBelow(s.value)) {
			named = append(named, filepath.Clean(s.value))
		}
	}
	paths := listFiles()
	neighbours := lists.Filter(paths, func(path string) bool {
		return slices.ContainsFunc(named, func(other string) bool {
			return strings.HasPrefix(path, filepath.Dir(other)+string(filepath.Separator))
		})
	})
	isSeen, total := map[string]bool{}, 0
	for _, path := range slices.Concat(named, neighbours, paths) {
		if isSeen[path] || total > maxSearchedTotal || slices.Contains(p.compose.Paths, path) {
			continue
		}
		isSeen[path] = true
		data, err := text.ReadFile(path, maxSearchedSize)
		total += len(data)
		if err == nil && !bytes.Contains(data, []byte{0}) {
			all = append(all, textFile{path, string(data)})
		}
	}
	return all
}

// isBelow reports whether an absolute path is in the current directory.
func isBelow(path string) bool {
	dir, _ := os.Getwd()
	return strings.HasPrefix(path, dir+string(filepath.Separator))
}

// listFiles leaves out libraries, hidden folders, Markdown, and Fencepost's own files.
func listFiles() (paths []string) {
	seen := 0
	_ = filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error { // the function returns no error
		seen++
		switch {
		case seen > maxSearchedFiles:
			return filepath.SkipAll
		case err != nil, path == ".":
		case entry.IsDir() && isForeign(path):
			return filepath.SkipDir
		case entry.Type().IsRegular() && filepath.Ext(path) != ".md" && !strings.HasPrefix(path, templatePrefix):
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func isForeign(folder string) bool {
	if _, err := os.Stat(filepath.Join(folder, "pyvenv.cfg")); err == nil {
		return true
	}
	name := filepath.Base(folder)
	return name[0] == '.' || name == "node_modules" || name == "vendor"
}

// portPattern matches a port after a host, or in a line that speaks of a port. An amount of 5432 is neither.
func portPattern(port string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(?:[\w\]}]:|port.*\b|localhost.*\b|127\.0\.0\.1.*\b)` + port + `\b`)
}

// linesWith returns the numbers of the lines that have a port.
func (f textFile) linesWith(port string) (numbers []int) {
	if !strings.Contains(f.content, port) {
		return nil
	}
	pattern := portPattern(port)
	for i, line := range strings.Split(f.content, "\n") {
		if pattern.MatchString(line) {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}
