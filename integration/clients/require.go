package clients

import (
	"os"
	"testing"
)

// TB has the methods of testing.TB that Require calls.
type TB interface {
	Helper()
	Skip(args ...any)
	Fatal(args ...any)
}

// Require skips a test if a client is not installed. With CI=true the test fails instead.
// install is the command that installs the client. With -short the test is always skipped.
func Require(t TB, name string, installed bool, install string) {
	t.Helper()
	if testing.Short() {
		t.Skip("outside clients take seconds")
		return
	}
	if installed {
		return
	}
	why := name + " is not installed: run " + install
	if os.Getenv("CI") == "true" {
		t.Fatal(why)
	}
	t.Skip(why)
}
