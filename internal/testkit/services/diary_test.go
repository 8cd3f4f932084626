package services

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// A diary has the virtual times of a sweep.
type diary struct {
	mu        sync.Mutex
	starts    []time.Time // of its runs, also of those that it abandons
	plain     []plainRun  // the runs without faults that count, in the order of their starts
	firstCell time.Time   // when the first cell began that was not abandoned
	firstNews time.Time   // about a cell
	firstBug  time.Time
	cells     []string
	found     []int // for each bug, the number of cells that had ended
}

type plainRun struct {
	*recording.Recording
	began  time.Time
	length time.Duration
}

func (d *diary) follow(o *sweep.Options) {
	start, began := o.Start, map[string]time.Time{}
	o.Start = func(l stage.Launch) (play.Broker, error) {
		d.mu.Lock()
		d.starts, began[l.Run] = append(d.starts, time.Now()), time.Now()
		d.mu.Unlock()
		return start(l)
	}
	o.Recorded = func(r *recording.Recording) {
		d.mu.Lock()
		defer d.mu.Unlock()
		if at := began[r.Name]; r.Cell.API == "" {
			d.plain = append(d.plain, plainRun{r, at, time.Duration(r.Seconds * float64(time.Second)).Round(time.Microsecond)})
			slices.SortStableFunc(d.plain, func(a, b plainRun) int { return a.began.Compare(b.began) })
		} else if d.firstCell.IsZero() || at.Before(d.firstCell) {
			d.firstCell = at
		}
	}
	o.Progress = func(p sweep.Progress) {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.firstNews.IsZero() && (p.Planned > 0 || p.Found != nil) {
			d.firstNews = time.Now()
		}
		switch {
		case p.Found != nil:
			d.firstBug = cmp.Or(d.firstBug, time.Now())
			d.found = append(d.found, len(d.cells))
		case p.Cell != nil:
			d.cells = append(d.cells, p.Cell.Name())
		}
	}
}

func (d *diary) untilFirstCell() time.Duration { return d.firstCell.Sub(d.starts[0]) }

// firstEnd returns when the first run without faults has ended.
func (d *diary) firstEnd() time.Time { return d.plain[0].began.Add(d.plain[0].length) }

// runsBeforeCells counts the runs that have begun before the first cell and before the sweep has announced the cells.
func (d *diary) runsBeforeCells() int {
	return slices.IndexFunc(d.starts, func(at time.Time) bool { return !at.Before(d.firstCell) || !at.Before(d.firstNews) })
}

func (d *diary) String() string {
	return fmt.Sprintf("%d runs begin in the %v before the first cell", d.runsBeforeCells(), d.untilFirstCell())
}
