package workdir

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file lets a linked virtual environment of Python serve a copy. The environment has the paths of the user's folder.

func isVenv(dir string) bool { return has(dir, "pyvenv.cfg") }

// maxPathFile is how many bytes of a .pth file are read.
const maxPathFile = 64 << 10

// editableFolders returns the folders of the project that are installed in an environment, as uv does with src.
func editableFolders(venvs []string, project string) (all []string) {
	for _, venv := range venvs {
		files, _ := filepath.Glob(filepath.Join(venv, "lib", "*", "site-packages", "*.pth"))
		for _, file := range files {
			content, _ := readFirst(file, maxPathFile)
			for line := range strings.Lines(string(content)) {
				if dir := strings.TrimSpace(line); filepath.IsAbs(dir) && contains(project, realPath(dir)) {
					all = text.AppendNew(all, realPath(dir))
				}
			}
		}
	}
	return all
}

// pythonEnv returns the variables to add to those of a command. Their paths are still those of the user's folder.
func (s *snapshot) pythonEnv(env []string) (added []string) {
	if s.venvs != nil || valueOf("UV_PROJECT_ENVIRONMENT", env) != "" {
		added = append(added, "UV_NO_SYNC=1") // uv would install the copy into the user's environment
	}
	if s.editable != nil { // otherwise a path that begins at __file__ would lead to the user's folder
		folders := slices.Concat(filepath.SplitList(valueOf("PYTHONPATH", env)), s.editable)
		added = append(added, "PYTHONPATH="+strings.Join(folders, string(filepath.ListSeparator)))
	}
	return added
}
