package tier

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
	const why = "kcat is not installed: run integration/install"
	for _, c := range []struct {
		name      string
		tier      string
		installed bool
		want      fakeT
	}{
		{"an installed client is used", "", true, fakeT{}},
		{"an installed client is used in CI", "e2e", true, fakeT{}},
		{"without the client the test is skipped", "", false, fakeT{skip: why}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(Variable, c.tier)
			var got fakeT
			Require(&got, "kcat", c.installed, "integration/install")
			if got != c.want {
				t.Errorf("got %+v", got)
			}
		})
	}
	t.Run("without the client the test fails in CI", func(t *testing.T) {
		t.Setenv(Variable, "e2e")
		var got fakeT
		Require(&got, "kcat", false, "integration/install")
		if got.fatal != why {
			t.Errorf("got %+v", got)
		}
	})
}

func TestNeed(t *testing.T) {
	for value, last := range map[string]Tier{"": Default, "default": Default, "e2e": EndToEnd, "full": Full, "weekly": Weekly} {
		t.Setenv(Variable, value)
		for _, tier := range []Tier{Default, EndToEnd, Full, Weekly} {
			var got fakeT
			Need(&got, tier)
			if (got.skip != "") != (tier > last) {
				t.Errorf("with %q, a test of tier %s gets %+v", value, tier, got)
			}
		}
	}
	t.Run("a misspelled tier", func(t *testing.T) {
		t.Setenv(Variable, "true")
		defer func() {
			if recover() == nil {
				t.Error("it counts as a tier")
			}
		}()
		Runs(Default)
	})
}
