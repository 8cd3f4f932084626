//go:build unix

package command_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/goccy/go-yaml"
)

// TestAction runs the script of action.yml against a server that has the files of a release, and redirects to them as GitHub does.
func TestAction(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	tier.RequireProgram(t, "curl", "curl")
	var action struct {
		Runs struct{ Steps []struct{ Run string } }
	}
	text, err := os.ReadFile("../../action.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &action); err != nil {
		t.Fatal(err)
	}
	archive, err := exec.Command("tar", "czf", "-", "-C", filepath.Dir(commandtest.WriteFile(t, "fencepost", "a binary")), "fencepost").Output()
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/latest/download/fencepost-linux-amd64.tar.gz", http.RedirectHandler("/asset", http.StatusFound))
	mux.Handle("/download/v1.2.3/fencepost-darwin-arm64.tar.gz", http.RedirectHandler("/asset", http.StatusFound))
	mux.HandleFunc("/asset", func(w http.ResponseWriter, _ *http.Request) { w.Write(archive) })
	server := httptest.NewServer(mux)
	defer server.Close()

	for env, problem := range map[string]string{
		"RUNNER_OS=Linux RUNNER_ARCH=X64 VERSION=":         "",
		"RUNNER_OS=macOS RUNNER_ARCH=ARM64 VERSION=v1.2.3": "",
		"RUNNER_OS=Linux RUNNER_ARCH=X64 VERSION=v9.9.9":   "404",
	} {
		dir := t.TempDir()
		cmd := exec.Command("bash", "-eo", "pipefail", "-c", action.Runs.Steps[0].Run)
		cmd.Env = append(strings.Fields(env), "PATH="+os.Getenv("PATH"), "RELEASES="+server.URL, "RUNNER_TEMP="+dir, "GITHUB_PATH="+dir+"/path")
		out, err := cmd.CombinedOutput()
		if (err != nil) != (problem != "") || !strings.Contains(string(out), problem) {
			t.Errorf("%s: got %v and %q, want the problem %q", env, err, out, problem)
		}
		path, _ := os.ReadFile(dir + "/path")
		if binary, _ := os.ReadFile(strings.TrimSpace(string(path)) + "/fencepost"); problem == "" && string(binary) != "a binary" {
			t.Errorf("%s: the new directory %q of the PATH has no binary", env, path)
		}
	}
}

// TestImageFolders checks that any user can write to /tmp and /data, because Kubernetes and docker run --user replace the user of the image.
func TestImageFolders(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	if _, err := os.Stat("/etc/ssl/certs/ca-certificates.crt"); err != nil {
		t.Skip("the image is built on Debian or Ubuntu")
	}
	if err := fixture.DependOn("../../packages/image"); err != nil {
		t.Fatal(err)
	}
	binaries, image := t.TempDir(), t.TempDir()
	const script = `(cd "$1" && touch fencepost LICENSE THIRD_PARTY_LICENSES) && ../../packages/image "$1" "$2"`
	if out, err := exec.Command("sh", "-c", script, "sh", binaries, image).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, folder := range []string{"/tmp", "/data"} {
		info, err := os.Stat(image + folder)
		if err != nil {
			t.Fatal(err)
		}
		if want := os.ModeDir | os.ModeSticky | 0o777; info.Mode() != want {
			t.Errorf("%s has the mode %v, want %v", folder, info.Mode(), want)
		}
	}
}
