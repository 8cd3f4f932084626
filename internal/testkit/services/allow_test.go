package services

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A seedSweeper sweeps the program of a seed.
type seedSweeper func(t *testing.T, seed uint64, change func(*sweep.Options)) *swept

func servicesOf(designOf func(uint64) *design) seedSweeper {
	return func(t *testing.T, seed uint64, change func(*sweep.Options)) *swept {
		return sweepDesign(t, designOf(seed), change)
	}
}

func sweepAppSeed(t *testing.T, seed uint64, change func(*sweep.Options)) *swept {
	d := appDesignOf(seed)
	o := d.options(t)
	change(&o)
	return sweepModel(t, d, o)
}

// TestAllowKeepsLossOfFurtherRun allows a cell whose loss only a further run shows.
func TestAllowKeepsLossOfFurtherRun(t *testing.T) {
	const name = "STORE/before/503/1"
	for why, d := range map[string]*design{"a later record overwrites it": readModelOf(6100009), "the program only logs it": designOf(2000037)} {
		t.Run(why, func(t *testing.T) {
			want := sweepDesign(t, d, only(name)).Cells[0]
			s := sweepDesign(t, d, func(o *sweep.Options) { o.Only, o.Allow = []string{name}, []ended.Selector{{Pattern: name}} })
			if !want.Breaks || !s.Passed() || s.Cells[0].Outcome != want.Outcome {
				t.Errorf("want an allowed cell that is %s:\n%s", want.Outcome, s)
			}
		})
	}
}

// TestAllowHidesNothing allows the broken cells of failing programs. It leaves the kills out, because to allow one also covers other cells.
func TestAllowHidesNothing(t *testing.T) {
	tier.Need(t, tier.Full)
	for name, sweepSeed := range map[string]seedSweeper{
		"services": servicesOf(designOf), "handlers": servicesOf(handlersOf), "read models": servicesOf(readModelOf), "layouts": servicesOf(layoutOf),
		"applications": sweepAppSeed,
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Each(t, simtest.LongSeeds(1, tier.Weekly, simtest.Range{First: 300000, Count: 20}), func(t *testing.T, n uint64) bool {
				seed, broken := failingSeed(t, sweepSeed, n)
				// Some results vary. So a problem is hidden only if each sweep without the allowance has it, and none with it.
				const tries = 8
				for try := 0; try < tries && len(broken) > 0; try++ {
					broken = stillBroken(t, sweepSeed, seed, hiddenByAllowance(t, sweepSeed, seed, broken))
				}
				for _, c := range broken {
					t.Errorf("design %d: %s is %s only if it is not allowed", seed, c.Name(), c.Outcome)
				}
				return !t.Failed()
			})
		})
	}
}

// failingSeed returns the nth program that has broken cells apart from kills, and those cells.
func failingSeed(t *testing.T, sweepSeed seedSweeper, n uint64) (seed uint64, broken []result.CellResult) {
	const span = 40 // the seeds among which to look; the odd ones have a flaw
	for seed = span*n + 1; seed < span*(n+1); seed += 2 {
		s := sweepSeed(t, seed, func(*sweep.Options) {})
		broken = lists.Filter(s.Cells, func(c result.CellResult) bool { return c.Breaks && c.Fault != cell.Kill })
		if len(broken) > 0 {
			return seed, broken
		}
	}
	t.Fatalf("no design from %d on fails", span*n)
	return 0, nil
}

// hiddenByAllowance sweeps with some broken cells allowed, and returns those that then lack their problem.
func hiddenByAllowance(t *testing.T, sweepSeed seedSweeper, seed uint64, broken []result.CellResult) (hidden []result.CellResult) {
	s := sweepSeed(t, seed, func(o *sweep.Options) {
		for _, c := range broken {
			o.Allow = append(o.Allow, ended.Selector{Pattern: c.Name()})
		}
	})
	for _, want := range broken {
		var got result.CellResult
		if i := slices.IndexFunc(s.Cells, func(c result.CellResult) bool { return c.Name() == want.Name() }); i >= 0 {
			got = s.Cells[i]
		}
		if got.Breaks {
			t.Errorf("design %d: %s is allowed, and breaks", seed, want.Name())
		}
		if !slices.ContainsFunc(got.Problems, func(p result.Problem) bool { return p.IsWrong && p.Outcome == want.Outcome }) {
			hidden = append(hidden, want)
		}
	}
	t.Logf("design %d: %d of %d allowed cells lack their problem", seed, len(hidden), len(broken))
	return hidden
}

// stillBroken returns those of some cells that break in the same way in another sweep without allowances.
func stillBroken(t *testing.T, sweepSeed seedSweeper, seed uint64, cells []result.CellResult) []result.CellResult {
	if len(cells) == 0 {
		return nil
	}
	s := sweepSeed(t, seed, func(*sweep.Options) {})
	return lists.Filter(cells, func(want result.CellResult) bool {
		return slices.ContainsFunc(s.Cells, func(c result.CellResult) bool {
			return c.Name() == want.Name() && c.Breaks && c.Outcome == want.Outcome
		})
	})
}
