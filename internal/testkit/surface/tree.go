package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// A tree is the source code of one version.
type tree struct {
	dir       string
	scenarios string            // the directory with the released scenario files
	brief     bool              // leave out lines that follow from others
	released  []string          // the lines that a check looks for
	temp      string            // deleted by close
	overlay   map[string]string // files that the go command reads in place of those in dir, see go help build
	binary    string            // see buildCommand
}

func newTree(dir, scenarios string) (*tree, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	temp, err := os.MkdirTemp("", "fencepost-surface")
	return &tree{dir: dir, scenarios: scenarios, temp: temp, overlay: map[string]string{}}, err
}

// checkOut returns the tree of a revision in a git repository, and its commit.
func checkOut(repository, revision, scenarios string) (*tree, string, error) {
	commit, err := output(exec.Command("git", "-C", repository, "rev-parse", "--verify", "--end-of-options", revision+"^{commit}"))
	if err != nil {
		return nil, "", err
	}
	commit = strings.TrimSpace(commit)
	archive, err := output(exec.Command("git", "-C", repository, "archive", "--format=zip", commit))
	if err != nil {
		return nil, "", err
	}
	files, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, "", err
	}
	t, err := newTree(repository, scenarios)
	if err != nil {
		return nil, "", err
	}
	t.dir = filepath.Join(t.temp, "source")
	if err := extract(files, t.dir); err != nil {
		t.close()
		return nil, "", err
	}
	return t, commit, nil
}

// extract writes the files of an archive to a directory. os.CopyFS cannot read the symbolic links of a zip file.
func extract(archive *zip.Reader, dir string) error {
	for _, f := range archive.File {
		if f.Mode().IsDir() {
			continue
		}
		path := filepath.Join(dir, f.Name)
		content, err := fs.ReadFile(archive, f.Name)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(path), 0o755)
		}
		if err != nil {
			return err
		}
		if f.Mode()&fs.ModeSymlink != 0 {
			err = os.Symlink(string(content), path)
		} else {
			err = os.WriteFile(path, content, f.Mode().Perm())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) close() { os.RemoveAll(t.temp) }

func (t *tree) path(name string) string { return filepath.Join(t.dir, name) }

// replace lets the go command read the text as a file of the tree. The directory does not change.
func (t *tree) replace(name string, text []byte) error {
	file := filepath.Join(t.temp, strings.ReplaceAll(name, "/", "-"))
	t.overlay[t.path(name)] = file
	return os.WriteFile(file, text, 0o644)
}

// goCommand runs a subcommand of go in the tree, and returns its output.
func (t *tree) goCommand(subcommand string, args ...string) (string, error) {
	overlay, err := json.Marshal(map[string]any{"Replace": t.overlay})
	if err != nil {
		return "", err
	}
	file := filepath.Join(t.temp, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o644); err != nil {
		return "", err
	}
	cmd := exec.Command("go", append([]string{subcommand, "-buildvcs=false", "-overlay", file}, args...)...)
	cmd.Dir = t.dir
	return output(cmd)
}

// output runs a command. Its error has what the command printed to standard error.
func output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", filepath.Base(cmd.Path), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
