package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/goccy/go-yaml"
)

// TestGitHubAction runs the script of action.yml with a directory as Windows names it. GNU tar takes its backslashes for escapes.
func TestGitHubAction(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil || runtime.GOOS == "windows" {
		t.Skip("needs bash, and a directory with backslashes in its name")
	}
	var action struct {
		Runs struct{ Steps []struct{ Run string } }
	}
	data, err := os.ReadFile("../action.yml")
	if err == nil {
		err = yaml.Unmarshal(data, &action)
	}
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	temp := filepath.Join(dir, `D\a\_temp`)
	const download = `touch fencepost.exe; gh() { [[ $* == *fencepost-windows-amd64.tar.gz* ]] && tar cz -C "$RELEASE" fencepost.exe; }` + "\n"
	cmd := exec.Command("bash", "-eo", "pipefail", "-c", download+action.Runs.Steps[0].Run)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "RELEASE="+dir, "RUNNER_OS=Windows", "RUNNER_ARCH=X64", "RUNNER_TEMP="+temp, "GITHUB_PATH="+filepath.Join(dir, "path"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if _, err := os.Stat(filepath.Join(temp, "fencepost", "fencepost.exe")); err != nil {
		t.Error(err)
	}
}
