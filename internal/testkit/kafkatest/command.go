package kafkatest

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
)

// BuildCommand builds cmd/fencepost of the repository at root into a directory, and returns the path of the binary.
// The result of the calling test then depends on the sources, see DependOn.
func BuildCommand(root, dir string) (string, error) {
	sources, err := filepath.Glob(filepath.Join(root, "*.go"))
	if err != nil {
		return "", err
	}
	if err := DependOn(append(sources, root+"/go.mod", root+"/cmd", root+"/internal")...); err != nil {
		return "", err
	}
	binary := filepath.Join(dir, "fencepost")
	if runtime.GOOS == "windows" {
		binary += ".exe"
	}
	if out, err := exec.Command("go", "build", "-o", binary, root+"/cmd/fencepost").CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build ./cmd/fencepost: %w\n%s", err, out)
	}
	return binary, nil
}

// notSources are directories that tools write.
var notSources = []string{".cache", ".git", ".pytest_cache", "__pycache__", "dist", "node_modules", "target"}

// DependOn makes go test run the calling package again after a change of these files or directories. The cache of
// test results knows the files that a test looks at, but not those of the programs that it starts. Call it from a
// test: what TestMain looks at is not recorded.
func DependOn(paths ...string) error {
	for _, path := range paths {
		err := filepath.WalkDir(path, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && slices.Contains(notSources, entry.Name()):
				return fs.SkipDir
			case entry.Type().IsRegular():
				_, err = os.Stat(path)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
