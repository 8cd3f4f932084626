package clients

import (
	"fmt"
	"testing"
)

// A fakeT records how Require ended a test.
type fakeT struct{ skip, fatal string }

func (s *fakeT) Helper()           {}
func (s *fakeT) Skip(args ...any)  { s.skip = fmt.Sprint(args...) }
func (s *fakeT) Fatal(args ...any) { s.fatal = fmt.Sprint(args...) }

func TestRequire(t *testing.T) {
	if testing.Short() {
		t.Skip("Require always skips with -short")
	}
	const why = "kcat is not installed: run integration/install"
	for _, c := range []struct {
		name      string
		ci        string
		installed bool
		want      fakeT
	}{
		{"an installed client is used", "", true, fakeT{}},
		{"an installed client is used in CI", "true", true, fakeT{}},
		{"without the client the test is skipped", "", false, fakeT{skip: why}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("CI", c.ci)
			var got fakeT
			Require(&got, "kcat", c.installed, "integration/install")
			if got != c.want {
				t.Errorf("got %+v", got)
			}
		})
	}
	t.Run("without the client the test fails in CI", func(t *testing.T) {
		t.Setenv("CI", "true")
		var got fakeT
		Require(&got, "kcat", false, "integration/install")
		if got.fatal != why {
			t.Errorf("got %+v", got)
		}
	})
}
