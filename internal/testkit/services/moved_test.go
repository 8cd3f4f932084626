package services

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
)

func TestMoved(t *testing.T) {
	const late, some = "records that arrive after a fault is over", "good records are moved in "
	for _, c := range []struct {
		name, cell string
		design     design
		forbid     []string
		passes     bool
		says, not  string
	}{
		{"it never connects again", "STORE/before/cut/1", design{OnFailure: movesFailure, StaysBroken: true}, nil, true, late, some},
		{"it never produces again", "fatal", design{Sink: toTopic, OnFailure: movesFailure, StaysBroken: true}, nil, true, late, some},
		{"it moves one record", "STORE/before/cut/1", design{OnFailure: movesFailure}, nil, true, "moved", late},
		{"it moves one record after a Produce", "fatal", design{Sink: toTopic, OnFailure: movesFailure}, nil, true, "moved", late},
		{"that is forbidden", "STORE/before/cut/1", design{OnFailure: movesFailure}, []string{"moved"}, false, some + "STORE/before/cut/1", late},
		{"it moves only a bad record", "garbage", design{OnBad: movesBad}, []string{"moved"}, true, "exactly once", some},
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
