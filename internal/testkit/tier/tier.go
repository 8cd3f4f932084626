// Package tier decides which tests run. FENCEPOST_TESTS chooses one of four tiers, and each includes those before it.
package tier

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
)

// Variable names the tier in the environment.
const Variable = "FENCEPOST_TESTS"

// A Tier is a set of tests.
type Tier int

const (
	// Default needs only Go. Its seeds are fixed, and no assertion depends on speed.
	Default Tier = iota
	// EndToEnd adds real sweeps, databases, other clients, the browser and the manual's commands. .ci/run sets it.
	EndToEnd
	// Full adds longer variants, and has random seeds. The gates of .ci/full set it.
	Full
	// Weekly adds the variants that would make a gate too slow. ".ci/full weekly" sets it.
	Weekly
)

var names = []string{"default", "e2e", "full", "weekly"}

func (t Tier) String() string { return names[t] }

// Runs reports whether the tests of a tier run.
func Runs(t Tier) bool { return t <= Chosen() }

// Chosen returns the last tier that runs. Call it from a test: go test's cache does not see a variable that only TestMain reads.
func Chosen() Tier {
	name := os.Getenv(Variable)
	if name == "" {
		return Default
	}
	chosen := slices.Index(names, name)
	if chosen < 0 {
		panic(fmt.Sprintf("invalid %s=%q: want one of %q", Variable, name, names))
	}
	return Tier(chosen)
}

// TB has the methods of testing.TB that end a test.
type TB interface {
	Helper()
	Skip(args ...any)
	Fatal(args ...any)
}

// Need skips a test unless its tier runs.
func Need(t TB, tier Tier) {
	t.Helper()
	if !Runs(tier) {
		t.Skip(fmt.Sprintf("runs with %s=%s", Variable, tier))
	}
}

// Require ends a test whose tool is not installed. The default tier skips the test, and the others fail it.
// install is the command that installs the tool.
func Require(t TB, tool string, installed bool, install string) {
	t.Helper()
	if installed {
		return
	}
	why := tool + " is not installed: run " + install
	if Runs(EndToEnd) {
		t.Fatal(why)
	}
	t.Skip(why)
}

// RequireProgram is Require for a program in the PATH.
func RequireProgram(t TB, program, debianPackage string) {
	t.Helper()
	_, err := exec.LookPath(program)
	Require(t, program, err == nil, "apt-get install "+debianPackage)
}
