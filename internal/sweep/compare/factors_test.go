package compare

import "testing"

func TestFactors(t *testing.T) {
	prices := []float64{437, 1251, 9913}
	for _, c := range []struct {
		name       string
		from, to   []float64
		one, whole bool
	}{
		{"a rounded tax", prices, []float64{520, 1489, 11796}, true, false},
		{"a quantity for each price", prices, []float64{874, 3753, 9913}, false, true},
		{"a running total", prices, []float64{437, 1688, 11601}, false, false},
		{"small divisors, which may be chance", []float64{1, 2, 3}, []float64{7, 4, 9}, false, false},
		{"no amounts", []float64{0, 0, 0}, []float64{0, 0, 0}, false, false},
	} {
		if one, whole := haveOneFactor(c.from, c.to), haveWholeFactors(c.from, c.to); one != c.one || whole != c.whole {
			t.Errorf("%s: one factor is %v, and whole factors is %v", c.name, one, whole)
		}
	}
}

func TestHasGrown(t *testing.T) {
	for _, c := range []struct {
		role      Role
		got, want string
		hasGrown  bool
	}{{Tally, "3", "1", true}, {Tally, "0", "1", false}, {Tally, "5000", "1", false}, {Counted, "3", "1", false}} {
		if got := WrongField("attempts", c.role, c.got, c.want).HasGrown(); got != c.hasGrown {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
