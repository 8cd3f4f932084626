// These tests run the command fencepost as a process: as a broker, and around a program.
package command_test

import (
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// parallelTests does not depend on the number of CPUs, because most tests wait for a client.
const parallelTests = 8

func TestMain(m *testing.M) {
	if steps := os.Getenv(stepsVariable); steps != "" {
		os.Exit(runAsSuite(steps))
	}
	os.Exit(commandtest.Main(m, parallelTests))
}
