package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A release is the directory with the released surfaces.
type release struct{ dir string }

// scenarios returns the directory with the scenario files that each later release has to open.
func (r release) scenarios() string { return filepath.Join(r.dir, "scenarios") }

// commit returns the commit that was released last.
func (r release) commit() (string, error) {
	text, err := os.ReadFile(filepath.Join(r.dir, "commit"))
	return strings.TrimSpace(string(text)), err
}

// lines returns the released lines of a kind.
func (r release) lines(k kind) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(r.dir, k.name+".txt"))
	return splitLines(string(text)), err
}

// excepted returns the released lines for which the file exceptions allows one of the current lines instead.
func (r release) excepted(current []string) (lines []string, err error) {
	text, err := os.ReadFile(filepath.Join(r.dir, "exceptions"))
	for _, exception := range splitLines(string(text)) {
		if from, to, _ := strings.Cut(exception, " => "); slices.Contains(current, to) {
			lines = append(lines, from)
		}
	}
	return lines, err
}

// missing returns the released lines of a kind that the tree does not have.
func (r release) missing(t *tree, k kind) ([]string, error) {
	released, err := r.lines(k)
	if err != nil {
		return nil, err
	}
	t.released = slices.Clone(released)
	current, err := k.extract(t)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", k.name, err)
	}
	excepted, err := r.excepted(current)
	if err != nil {
		return nil, err
	}
	current = slices.Sorted(slices.Values(append(excepted, current...)))
	return slices.DeleteFunc(released, func(line string) bool {
		_, found := slices.BinarySearch(current, line)
		return found
	}), nil
}

// check prints the released lines that the tree does not have. It returns an error if there are any.
func (r release) check(t *tree, kinds []kind, out io.Writer) error {
	commit, err := r.commit()
	if err != nil {
		return err
	}
	var errs []error
	gone := 0
	for _, k := range kinds {
		missing, err := r.missing(t, k)
		errs, gone = append(errs, err), gone+len(missing)
		for _, line := range missing {
			fmt.Fprintf(out, "%s: removed or changed: %s\n", k.name, line)
		}
	}
	if gone > 0 {
		errs = append(errs, fmt.Errorf("this breaks programs written against release %.7s: keep the old form, as a deprecated alias if it has a successor", commit))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "nothing of release %.7s is removed\n", commit)
	return err
}

// recordCommit adds the surfaces of a commit of the repository to the release. It does not read the working tree.
func (r release) recordCommit(repository, revision string, kinds []kind) error {
	t, commit, err := checkOut(repository, revision, r.scenarios())
	if err != nil {
		return err
	}
	defer t.close()
	if err := r.record(t, kinds); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.dir, "commit"), []byte(commit+"\n"), 0o644)
}

// record adds the lines of the tree to the release. It writes nothing if the tree breaks an earlier release.
func (r release) record(t *tree, kinds []kind) error {
	files := map[string][]string{}
	for _, k := range kinds {
		lines, err := r.merged(t, k)
		if err != nil {
			return err
		}
		files[k.name+".txt"] = lines
	}
	for name, lines := range files {
		if err := os.WriteFile(filepath.Join(r.dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// merged returns the released lines of a kind together with those of the tree.
func (r release) merged(t *tree, k kind) ([]string, error) {
	released, err := r.lines(k)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a new kind has no file
		return nil, err
	}
	if len(released) > 0 {
		if missing, err := r.missing(t, k); err != nil {
			return nil, err
		} else if len(missing) > 0 {
			return nil, fmt.Errorf("%s: the commit breaks an earlier release:\n%s", k.name, strings.Join(missing, "\n"))
		}
	}
	t.brief = true
	defer func() { t.brief = false }()
	current, err := k.extract(t)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", k.name, err)
	}
	return slices.Compact(slices.Sorted(slices.Values(append(released, current...)))), nil
}

// splitLines returns the lines that are neither empty nor a comment.
func splitLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}
