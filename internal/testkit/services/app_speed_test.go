package services

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func sweepWithDiary(t *testing.T, design appDesign, change func(*sweep.Options)) (*swept, *diary) {
	design.Orders, design.Idempotent, design.OnFailure = cmp.Or(design.Orders, 3), true, retries
	o, d := design.options(t), &diary{}
	change(&o)
	d.follow(&o)
	return sweepModel(t, &design, o), d
}

func TestRunsWithoutFaultsOverlap(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	list := func(d appDesign, parallel int) *diary {
		s, diary := sweepWithDiary(t, d, func(o *sweep.Options) { o.Parallel, o.Only = parallel, []string{"fatal"} })
		if !s.Passed() {
			t.Fatal(s)
		}
		return diary
	}
	quick := appDesign{Flow: onlySends}
	beside, serial := list(quick, 2), list(quick, 1)
	if first := beside.plain[0]; beside.runsBeforeCells() != serial.runsBeforeCells() || beside.untilFirstCell() > first.length || serial.untilFirstCell() <= first.length {
		t.Errorf("the first run takes %v; %s; one after the other, %s", first.length, beside, serial)
	}
	late := appDesign{Flow: onlySends, Books: booksRows, Commits: afterRecord, WorkTime: 2 * time.Second}
	if beside, serial = list(late, 2), list(late, 1); beside.runsBeforeCells() != serial.runsBeforeCells()+2 {
		t.Errorf("with late work, %s; one after the other, %s; want two that are abandoned", beside, serial)
	}
}

// The runs that are compared wait for the whole silence only until they know the work of a request.
func TestTimeForEachRequest(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	hold := pace.DefaultTimers.Hold
	for name, c := range map[string]struct {
		design appDesign
		wait   time.Duration
		slow   []int // the requests that get it; nil for all
	}{
		"equal requests":             {slow: []int{0, 11}},
		"the user asks for the wait": {wait: hold},
		"pauses in the work":         {design: appDesign{WorkTime: 300 * time.Millisecond}},
		// The first run has gone on by then, and has seen that work during the next request.
		"later work for some requests": {design: appDesign{RemindsOf: []int{5, 9}, RemindAfter: 350 * time.Millisecond}, slow: []int{0, 3, 4, 5, 6, 7, 8, 9, 10, 11}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := c.design
			d.Flow, d.Books, d.Commits, d.Orders = onlySends, booksRows, afterRecord, 12
			s, diary := sweepWithDiary(t, d, func(o *sweep.Options) { o.Wait, o.Only = c.wait, []string{"fatal"} })
			usual := diary.plain[1].Recording
			var slow []int
			for i, x := range usual.Requests.Exchanges {
				if x.Ended-x.Began >= hold.Seconds() {
					slow = append(slow, i)
				}
				reminds := slices.ContainsFunc(recording.ActsOf(usual, i), func(a trace.Act) bool { return strings.Contains(a.Text, "remind") })
				if reminds != slices.Contains(d.RemindsOf, i+1) {
					t.Errorf("request %d has the reminder: %v", i, reminds)
				}
			}
			if !s.Passed() || c.slow == nil && len(slow) != d.Orders || c.slow != nil && !slices.Equal(slow, c.slow) {
				t.Errorf("the requests %v are slow, want %v\n%s", slow, c.slow, s)
			}
		})
	}
}

func TestFirstBugFirst(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, c := range map[string]struct {
		design appDesign
		first  string
	}{
		"two writes":                    {appDesign{Flow: commitThenSend}, "produce/before/kill"},
		"a response before its Produce": {appDesign{Flow: queueInMemory}, "/before/kill"},
		"a commit before its write":     {appDesign{Split: true, Flow: viaOutbox, PollEvery: time.Second / 10, Books: booksRows, Commits: beforeWork}, "worker:STORE/before/kill"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, d := sweepWithDiary(t, c.design, func(o *sweep.Options) { o.Parallel = 1 })
			if !strings.Contains(d.cells[0], c.first) || len(d.found) == 0 || d.found[0] != 1 || len(d.found) > len(s.Findings) {
				t.Errorf("the cells are %q, and bugs are printed after %v of them:\n%s", d.cells, d.found, s)
			}
		})
	}
}

func TestCrowdedMachine(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const start = 2 * time.Second
	for _, isCrowded := range []bool{false, true} {
		s, d := sweepWithDiary(t, appDesign{Flow: onlySends, Start: start}, func(o *sweep.Options) {
			o.Parallel, o.IsCrowded = 0, func() bool { return isCrowded }
		})
		overlap := false
		for i := d.runsBeforeCells() + 1; i < len(d.starts); i++ {
			overlap = overlap || d.starts[i].Sub(d.starts[i-1]) < start
		}
		if !s.Passed() || overlap == isCrowded {
			t.Errorf("crowded: %v; starts overlap: %v\n%s", isCrowded, overlap, s)
		}
	}
}
