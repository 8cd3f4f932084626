// These tests run real sweeps, most of them of the wrong and right programs in ../service.
package sweep_test

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// sweepsPerCPU limits how many sweeps run at once. A sweep mostly waits, but it judges a program by its silence, and an overloaded machine
// silences every program. ".ci/full weekly/overload" tests that case.
const sweepsPerCPU = 4

// maxSweeps keeps the sweeps within the connections that their PostgreSQL allows.
const maxSweeps = 16

// postgres serves each test that neither changes a server nor counts its sessions or databases.
var postgres servertest.SharedPostgres

func TestMain(m *testing.M) {
	os.Exit(commandtest.Main(m, min(sweepsPerCPU*runtime.GOMAXPROCS(0), maxSweeps), postgres.Stop))
}

// wholeSweepsAtOnce limits the whole sweeps of one test, because each keeps a processor busy.
const wholeSweepsAtOnce = 2

// lanes returns a t.Run that starts its subtest in the background, as soon as fewer than n run. Such subtests must not call t.Parallel.
// They all share the test's slot of -parallel, so those that wait for a lane keep no other test from running. The test has to call wait.
func lanes(t *testing.T, n int) (run func(name string, test func(*testing.T)), wait func()) {
	var running sync.WaitGroup
	taken := make(chan struct{}, n)
	return func(name string, test func(*testing.T)) {
		taken <- struct{}{}
		running.Go(func() {
			defer func() { <-taken }()
			t.Run(name, test)
		})
	}, running.Wait
}

// sharedFile returns a path at which the runs of a sweep can leave something for the test, and the flag that lets them.
func sharedFile(t *testing.T) (path, flag string) {
	dir := t.TempDir()
	return filepath.Join(dir, "shared"), "--may-write=" + dir
}
