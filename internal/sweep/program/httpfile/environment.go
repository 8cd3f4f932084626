package httpfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reads the environment files of JetBrains. No error has a part of their values.

// Limits of the environment files.
const (
	maxEnvironmentFile = 1 << 20 // bytes
	maxEnvironment     = 10_000  // values in the chosen environment
)

// environmentFiles are in the order in which they override each other. Older IDEs have the names with rest-client.
var environmentFiles = []string{"rest-client.env.json", "http-client.env.json", "rest-client.private.env.json", "http-client.private.env.json"}

// shared is the name of the variables that every environment has.
const shared = "$shared"

// An environment has the variables that come from outside a .http file.
type environment struct {
	values  map[string]string
	private map[string]bool // the names whose values are secrets
	secrets []string        // also those that are overridden

	// err says why there are no values. It counts only for a file that needs one.
	err error
}

// An environmentFile has the variables of each environment.
type environmentFile struct {
	isPrivate bool
	byName    map[string]any
}

// readEnvironment reads the files for the .http files in a directory. name may be "" if they have only one environment.
func readEnvironment(dir, name string) environment {
	var files []environmentFile
	var names []string
	for _, path := range findEnvironmentFiles(dir) {
		f, err := readEnvironmentFile(path)
		if err != nil {
			return environment{err: err}
		}
		files, names = append(files, f), slices.AppendSeq(names, maps.Keys(f.byName))
	}
	names = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(n string) bool { return strings.HasPrefix(n, "$") })
	listed := text.Printable(text.JoinOr(names[:min(len(names), maxShown)]))
	switch {
	case name == "" && len(names) > 1:
		return environment{err: fmt.Errorf("choose the environment with --requests-env: %s", listed)}
	case name == "" && len(names) == 1:
		name = names[0]
	case name != "" && len(names) == 0:
		return environment{err: fmt.Errorf("unknown environment %q: no http-client.env.json beside the file or above it in its repository has any", name)}
	case name != "" && !slices.Contains(names, name):
		return environment{err: fmt.Errorf("unknown environment %q in --requests-env: want %s", name, listed)}
	}
	e := environment{values: map[string]string{}, private: map[string]bool{}}
	for _, section := range []string{shared, name} {
		for _, f := range files {
			e.add("", f.byName[section], f.isPrivate)
		}
	}
	if len(e.values) > maxEnvironment {
		return environment{err: fmt.Errorf("the environment has more than %d values", maxEnvironment)}
	}
	return e
}

// findEnvironmentFiles returns those of the nearest directory that has any. It looks above dir only within a Git repository.
func findEnvironmentFiles(dir string) []string {
	var nearest []string
	for dir, isOwn := filepath.Clean(dir), true; ; dir, isOwn = filepath.Join(dir, ".."), false {
		if nearest == nil {
			nearest = regularFiles(dir, environmentFiles)
		}
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil || isOwn && nearest != nil {
			return nearest
		}
		if absolute, err := filepath.Abs(dir); err != nil || absolute == filepath.Dir(absolute) {
			return nil
		}
	}
}

func regularFiles(dir string, names []string) (paths []string) {
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

func readEnvironmentFile(path string) (environmentFile, error) {
	f := environmentFile{isPrivate: strings.HasSuffix(path, ".private.env.json")}
	data, err := text.ReadFile(path, maxEnvironmentFile)
	if err != nil {
		return f, err
	}
	content, err := text.Decode(data)
	if err == nil && strings.TrimSpace(content) != "" {
		const want = `want JSON such as {"dev": {"host": "localhost"}}`
		d := json.NewDecoder(strings.NewReader(content))
		d.UseNumber()
		if d.Decode(&f.byName) != nil {
			err = errors.New(want)
			if at := text.JSONError(content, 0); at != nil {
				err = &text.Error{Line: at.Line, Problem: want} // its problem may quote a secret
			}
		}
	}
	if err != nil {
		return f, fmt.Errorf("%s: %w", text.Printable(path), err)
	}
	return f, nil
}

// add adds a JSON value. The values within an object or an array have names such as user.roles[0].
func (e *environment) add(name string, value any, isPrivate bool) {
	if len(name) > maxFieldName {
		return
	}
	switch v := value.(type) {
	case nil:
	case map[string]any:
		for _, field := range slices.Sorted(maps.Keys(v)) {
			e.add(strings.TrimPrefix(name+"."+field, "."), v[field], isPrivate)
		}
	case []any:
		for i := range v {
			e.add(fmt.Sprintf("%s[%d]", name, i), v[i], isPrivate)
		}
	default:
		s := fmt.Sprint(v)
		e.values[name], e.private[name] = s, isPrivate && !text.IsTooCommonToHide(s)
		if e.private[name] || isSecretName(name) {
			e.secrets = append(e.secrets, s, escapeUnsafe(s))
		}
	}
}
