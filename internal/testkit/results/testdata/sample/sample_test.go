package sample

import "testing"

func TestPasses(t *testing.T) {}

func TestFails(t *testing.T) { t.Error("got 1, want 2") }

func TestSkips(t *testing.T) {
	t.Run("case", func(t *testing.T) { t.Skip("needs a server") })
}
