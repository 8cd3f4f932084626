package services

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A plantedBug is a change to a right design, with the mistakes that a report names for it.
type plantedBug struct {
	name     string
	plant    func(*design)
	mistakes []cause.Mistake
}

var plantedBugs = []plantedBug{
	{"no key", func(d *design) { d.Key = false }, []cause.Mistake{cause.RepeatsWork, cause.RetriesWork}},
	{"a start at the end", func(d *design) { d.Latest = true }, []cause.Mistake{cause.BeginsLate}},
	{"an early commit", func(d *design) { d.Commits = beforeWork }, []cause.Mistake{cause.CommitsEarly}},
	{"a skipped failure", func(d *design) { d.OnFailure = skipsFailure }, []cause.Mistake{cause.CommitsPastFailure}},
	{"a dropped batch", func(d *design) { d.OnBad = dropsBatch }, []cause.Mistake{cause.DropsBatch}},
}

func withBugs(bugs ...plantedBug) *design {
	d := design{Sink: toTable, Key: true}
	for _, bug := range bugs {
		bug.plant(&d)
	}
	return plain(d)
}

// TestRepeatAfterFix sweeps a service with two bugs, and fixes one. The command of that finding must then pass, although the other bug is still there.
func TestRepeatAfterFix(t *testing.T) {
	tier.Need(t, tier.Full)
	for i, first := range plantedBugs {
		for _, second := range plantedBugs[i+1:] {
			t.Run(first.name+" and "+second.name, func(t *testing.T) {
				t.Parallel()
				r := sweepDesign(t, withBugs(first, second), nil)
				for j := range r.Findings {
					f, left := &r.Findings[j], first
					if slices.Contains(first.mistakes, f.Mistake) {
						left = second
					} else if !slices.Contains(second.mistakes, f.Mistake) {
						t.Errorf("bug %d has the mistake %q:\n%s", f.Number, f.Mistake, r)
						continue
					}
					repeat := r.RepeatOf(f)
					again := sweepDesign(t, withBugs(left), func(o *sweep.Options) { o.Only, o.Forbid = repeat.Only, repeat.Forbid })
					if !again.Passed() {
						t.Errorf("%s is fixed, and %q does not pass. It had the cells %q", f.Mistake, repeat.Only, f.Cells)
					}
				}
			})
		}
	}
}
