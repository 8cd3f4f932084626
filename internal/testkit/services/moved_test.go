package services

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

func TestMoved(t *testing.T) {
	for _, c := range []struct {
		name, cell string
		design     design
		forbid     []string
		passes     bool
		want       cell.Outcome // Undecided if it still moves records after the fault
	}{
		{"it never connects again", "STORE/before/cut/1", design{OnFailure: movesFailure, StaysBroken: true}, nil, false, cell.Undecided},
		{"only a balance shows it", "STORE/before/cut/1", design{Sink: toBalance, Key: true, OnFailure: movesFailure, StaysBroken: true}, nil, false, cell.Undecided},
		{"it never produces again", "fatal", design{Sink: toTopic, OnFailure: movesFailure, StaysBroken: true}, nil, false, cell.Undecided},
		{"it moves one record", "STORE/before/cut/1", design{OnFailure: movesFailure}, nil, true, cell.Moved},
		{"it moves one record after a Produce", "fatal", design{Sink: toTopic, OnFailure: movesFailure}, nil, true, cell.Moved},
		{"that is forbidden", "STORE/before/cut/1", design{OnFailure: movesFailure}, []string{"moved"}, false, cell.Moved},
		{"it moves only a bad record", "garbage", design{OnBad: movesBad}, []string{"moved"}, true, cell.ExactlyOnce},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) { o.Only, o.Forbid = []string{c.cell}, c.forbid })
			isLate, isForbidden := c.want == cell.Undecided, c.forbid != nil && !c.passes
			if r.Passed() != c.passes || r.Cells[0].Outcome != c.want || r.movesLate() != isLate || r.isForbiddenBy("moved") != isForbidden {
				t.Errorf("want passes=%v, %s, late=%v and forbidden=%v:\n%s", c.passes, c.want, isLate, isForbidden, r)
			}
		})
	}
}

func TestForbidMovedInApplication(t *testing.T) {
	const name = "STORE/before/cut/POST-orders.post-book-bookings"
	for _, c := range []struct {
		name      string
		onFailure onFailure
		forbid    string
		want      cell.Outcome
		passes    bool
	}{
		{"it moves an event", movesFailure, "moved", cell.Moved, false},
		{"another note is forbidden", movesFailure, "blocked", cell.Moved, true},
		{"it retries", retries, "moved", cell.ExactlyOnce, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := &appDesign{Flow: onlySends, Books: booksRows, Idempotent: true, Commits: afterRecord, OnFailure: c.onFailure, Orders: 2}
			o := d.options(t, name)
			o.Forbid = []string{c.forbid}
			r := sweepModel(t, d, o)
			isNamed := r.isForbiddenBy("moved") && strings.Contains(r.String(), "--forbid moved")
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks == c.passes || r.Passed() != c.passes || isNamed == c.passes {
				t.Errorf("want %s, and passes=%v:\n%s", c.want, c.passes, r)
			}
		})
	}
}

func TestSigtermNote(t *testing.T) {
	for _, graceful := range []bool{false, true} {
		d := design{Sink: toTopic, Commits: timerDone, CommitEvery: 5 * time.Second, AtLeastOnce: true, Graceful: graceful}
		r := sweepDesign(t, plain(d), only("sigterm"))
		if offersFlag := strings.Contains(r.String(), "--forbid "+note.Sigterm); offersFlag == graceful || !r.Passed() {
			t.Errorf("it finishes its work at SIGTERM: %t\n%s", graceful, r)
		}
	}
}
