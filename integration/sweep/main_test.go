// These tests run real sweeps, most of them of the wrong and right programs in ../service.
package sweep_test

import (
	"os"
	"runtime"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// sweepsPerCPU limits how many sweeps run at once. A sweep mostly waits, but it judges a program by its silence, and an overloaded machine
// silences every program. ".ci/full overload" tests that case.
const sweepsPerCPU = 4

// maxSweeps keeps the sweeps within the connections that their PostgreSQL allows.
const maxSweeps = 16

// postgres serves each test that neither changes a server nor counts its sessions or databases.
var postgres servertest.SharedPostgres

func TestMain(m *testing.M) {
	os.Exit(commandtest.Main(m, min(sweepsPerCPU*runtime.GOMAXPROCS(0), maxSweeps), postgres.Stop))
}
