package workdir

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says which files a run may change outside its own directories.

// places has true for each path that a run may change, with all below it, and false for an exception. The longest path decides.
type places map[string]bool

func placesAround(project string, named []string, hasCopy bool) places {
	all := places{}
	for _, dir := range tempFolders() {
		all[dir] = false // even inside the cache directory
	}
	for _, dir := range append(cacheFolders(), realPaths("/dev", "/dev/shm", "/proc")...) {
		all[dir] = true
	}
	all[project] = false
	for _, path := range named {
		for known := range all {
			all[known] = all[known] || contains(path, known)
		}
		all[path] = true
	}
	if hasCopy {
		all[project] = false // --may-write /tmp is meant for a program that writes /tmp/app.log
	}
	return all
}

func (all places) isOpen(path string) bool {
	for {
		if isOpen, isKnown := all[path]; isKnown {
			return isOpen
		}
		parent := filepath.Dir(path)
		if parent == path {
			return false
		}
		path = parent
	}
}

func tempFolders() []string { return realPaths(os.TempDir(), "/tmp", "/var/tmp", "/dev/shm") }

func cacheFolders() []string {
	home, _ := os.UserHomeDir()
	return realPaths(filepath.Join(home, ".cache"), os.Getenv("XDG_CACHE_HOME"), os.Getenv("GOCACHE"))
}

// realPaths leaves out what is no absolute path, such as GOCACHE=off.
func realPaths(paths ...string) (all []string) {
	for _, path := range paths {
		if filepath.IsAbs(path) {
			all = append(all, realPath(path))
		}
	}
	return all
}

// realPath returns an absolute path without links. Its end need not exist.
func realPath(path string) string {
	if !filepath.IsAbs(path) {
		current, _ := os.Getwd()
		current, _ = filepath.EvalSymlinks(current) // .. begins there, and not at $PWD
		path = filepath.Join(current, path)
	}
	path = filepath.Clean(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path && filepath.IsAbs(path) {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}
	return path
}

// contains reports whether a path is dir, or is below it. Both are clean.
func contains(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

func isHomeOrAbove(dir string) bool {
	home, err := os.UserHomeDir()
	return dir == "/" || err == nil && contains(dir, realPath(home))
}

var (
	// jvmAttach matches the files through which an agent, such as Mockito's, attaches to a JVM. They ignore java.io.tmpdir.
	jvmAttach = text.Regexp(`^/tmp/\.(?:java|attach)_pid\d+(?:\.tmp)?$`)
	// mavenLock matches the directory of locks in Maven's local repository, and its files. Maven takes them even to read offline.
	mavenLock = text.Regexp(`/\.locks(?:/(?:artifact|metadata)~[^/]+\.lock)?$`)
)

// isNeededByTool reports whether a file holds none of the user's data, and a tool fails unless it may write the file.
func isNeededByTool(path string) bool {
	return jvmAttach().MatchString(path) || mavenLock().MatchString(path)
}

// housekeeping matches what Python, Node's tools, npm, Go and a JVM write for themselves. They all go on without it.
var housekeeping = text.Regexp(`/(?:__pycache__|node_modules|\.npm|go/telemetry|hsperfdata_[^/]+)(?:/|$)|/\.config(?:/go)?$`)

// IsHousekeeping reports whether a tool writes a file for itself, so that a refusal changes nothing for the program.
func IsHousekeeping(path string) bool { return housekeeping().MatchString(path) }
