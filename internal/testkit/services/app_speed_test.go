package services

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A diary has the virtual times of a sweep.
type diary struct {
	mu        sync.Mutex
	starts    []time.Time // of its runs
	firstCell time.Time
	before    int // the runs before that
	cells     []string
	found     []int // for each bug, the number of cells that had ended
}

func (d *diary) follow(o *sweep.Options) {
	start := o.Start
	o.Start = func(l stage.Launch) (play.Broker, error) {
		d.mu.Lock()
		d.starts = append(d.starts, time.Now())
		d.mu.Unlock()
		return start(l)
	}
	o.Progress = func(p sweep.Progress) {
		d.mu.Lock()
		defer d.mu.Unlock()
		switch {
		case p.Found != nil:
			d.found = append(d.found, len(d.cells))
		case p.Cell != nil:
			d.cells = append(d.cells, p.Cell.Name())
		case p.Planned > 0:
			d.firstCell, d.before = time.Now(), len(d.starts)
		}
	}
}

func sweepWithDiary(t *testing.T, design appDesign, change func(*sweep.Options)) (*swept, *diary) {
	design.Orders, design.Idempotent, design.OnFailure = 3, true, retries
	o, d := design.options(t), &diary{}
	change(&o)
	d.follow(&o)
	return sweepModel(t, &design, o), d
}

func TestRunsWithoutFaultsOverlap(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	list := func(d appDesign, parallel int) (runs int, took time.Duration) {
		s, diary := sweepWithDiary(t, d, func(o *sweep.Options) { o.Parallel, o.Only = parallel, []string{"fatal"} })
		if !s.Passed() {
			t.Fatal(s)
		}
		return diary.before, diary.firstCell.Sub(diary.starts[0])
	}
	quick := appDesign{Flow: onlySends}
	runs, took := list(quick, 2)
	serialRuns, serial := list(quick, 1)
	if runs != serialRuns || took > serial*4/5 {
		t.Errorf("%d runs take %v, and %d take %v one after the other", runs, took, serialRuns, serial)
	}
	late := appDesign{Flow: onlySends, Books: booksRows, Commits: afterRecord, WorkTime: 2 * time.Second}
	runs, _ = list(late, 2)
	serialRuns, _ = list(late, 1)
	if runs != serialRuns+2 {
		t.Errorf("with late work there are %d runs, and %d one after the other; want two that are abandoned", runs, serialRuns)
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
		for i := d.before + 1; i < len(d.starts); i++ {
			overlap = overlap || d.starts[i].Sub(d.starts[i-1]) < start
		}
		if !s.Passed() || overlap == isCrowded {
			t.Errorf("crowded: %v; starts overlap: %v\n%s", isCrowded, overlap, s)
		}
	}
}
