package services

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
)

// lateMoves is in the report of a program that keeps making dead letters.
const lateMoves = "after the fault was over"

func TestMoved(t *testing.T) {
	const late, forbidden = lateMoves, "this fails because of --forbid moved"
	for _, c := range []struct {
		name, cell string
		design     design
		forbid     []string
		passes     bool
		says, not  string
	}{
		{"it never connects again", "STORE/before/cut/1", design{OnFailure: movesFailure, StaysBroken: true}, nil, false, late, forbidden},
		{"only a balance shows it", "STORE/before/cut/1", design{Sink: toBalance, Key: true, OnFailure: movesFailure, StaysBroken: true}, nil, false, late, forbidden},
		{"it never produces again", "fatal", design{Sink: toTopic, OnFailure: movesFailure, StaysBroken: true}, nil, false, late, forbidden},
		{"it moves one record", "STORE/before/cut/1", design{OnFailure: movesFailure}, nil, true, "moved", late},
		{"it moves one record after a Produce", "fatal", design{Sink: toTopic, OnFailure: movesFailure}, nil, true, "moved", late},
		{"that is forbidden", "STORE/before/cut/1", design{OnFailure: movesFailure}, []string{"moved"}, false, forbidden, late},
		{"it moves only a bad record", "garbage", design{OnBad: movesBad}, []string{"moved"}, true, "exactly once", forbidden},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) { o.Only, o.Forbid = []string{c.cell}, c.forbid })
			if text := r.String(); r.Passed() != c.passes || !strings.Contains(text, c.says) || strings.Contains(text, c.not) {
				t.Errorf("want passes=%v, %q, and not %q:\n%s", c.passes, c.says, c.not, text)
			}
		})
	}
}

func TestForbidMovedInApplication(t *testing.T) {
	const name = "STORE/before/cut/POST-orders.1"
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
			isNamed := strings.Contains(r.String(), "this fails because of --forbid moved")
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
		if hasNote := strings.Contains(r.String(), "(to fail for this: --forbid sigterm)"); hasNote == graceful || !r.Passed() {
			t.Errorf("it finishes its work at SIGTERM: %t\n%s", graceful, r)
		}
	}
}
