// Package commandtest runs the command fencepost, Kafka clients and other programs for the tests in integration.
package commandtest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"go.uber.org/goleak"
)

var (
	root    string // of the repository
	workDir string // for the programs that the tests build
)

// Main runs the tests of a package, and returns the exit code. It fails if goroutines are left after the cleanups.
// parallel is how many tests run at once, unless -parallel is given.
func Main(m *testing.M, parallel int, cleanups ...func() error) int {
	if err := prepare(parallel); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(workDir)
	code := m.Run()
	var errs []error
	for _, cleanup := range cleanups {
		errs = append(errs, cleanup())
	}
	if code == 0 {
		errs = append(errs, goleak.Find())
	}
	if err := errors.Join(errs...); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

func prepare(parallel int) error {
	if err := flag.Set("test.parallel", strconv.Itoa(parallel)); err != nil { // before the command line is parsed
		return err
	}
	if err := SetUpMachine(); err != nil {
		return err
	}
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return err
	}
	root = filepath.Dir(strings.TrimSpace(string(module)))
	workDir, err = os.MkdirTemp("", "fencepost-integration-")
	return err
}

// Dir returns a directory that is removed after the last test of the package.
func Dir() string { return workDir }

var build = sync.OnceValues(func() (path string, err error) {
	if err := fixture.DependOn(root+"/integration/clients", root+"/examples"); err != nil { // the tests run these programs
		return "", err
	}
	return fixture.BuildCommand(root, workDir)
})

// Path returns the path of the command, which is built once for all tests of a package.
func Path(t testing.TB) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Run runs the command to its end.
func Run(t testing.TB, args ...string) (code int, p *Process) {
	t.Helper()
	p = Start(t, nil, "", Path(t), args...)
	return p.Wait(t), p
}

// Serve starts the command as a broker on a free port, and returns its Kafka address.
func Serve(t testing.TB, flags ...string) (broker *Process, addr string) {
	t.Helper()
	flags = append([]string{"--listen", "127.0.0.1:0", "--http", "off"}, flags...)
	broker = Start(t, nil, "", Path(t), flags...)
	return broker, broker.Find(t, &broker.Stdout, `Kafka at (127\.0\.0\.1:\d+),`)[1]
}

// WriteFile writes a temporary file, and returns its path.
func WriteFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
