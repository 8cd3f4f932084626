package commandtest

import (
	"os"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// SetUpMachine does what the manual asks of a user whose machine cannot confine a program, so that the default tier needs only Go.
// The other tiers test confinement, and fail without it.
func SetUpMachine() error {
	if tier.Runs(tier.EndToEnd) || confine.Check() == nil {
		return nil
	}
	return os.Setenv(confine.Variable, "false")
}
