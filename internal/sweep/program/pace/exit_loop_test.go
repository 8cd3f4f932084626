package pace

import (
	"testing"
	"time"
)

func TestExitLoops(t *testing.T) {
	loop := func(exits int, seconds time.Duration) ExitLoop {
		return ExitLoop{Exits: exits, SinceFirst: seconds * time.Second}
	}
	recovered := ExitLoop{Exits: 50, SinceFirst: 20 * time.Second, SinceLast: 5 * time.Second}
	for name, c := range map[string]struct {
		loops   []ExitLoop
		timeout time.Duration
		want    bool
	}{
		"both keep exiting":           {[]ExitLoop{loop(50, 20), loop(9, 20)}, 0, true},
		"often, but not for long":     {[]ExitLoop{loop(90, 19), loop(90, 19)}, 0, false},
		"a few slow starts":           {[]ExitLoop{loop(8, 80), loop(8, 80)}, 0, false},
		"one stays up now":            {[]ExitLoop{loop(50, 20), recovered}, 0, false},
		"they may wait for a third":   {[]ExitLoop{loop(50, 89), loop(50, 89), {}}, 0, false},
		"the third does not help":     {[]ExitLoop{loop(50, 90), loop(50, 90), {}}, 0, true},
		"one waits for another":       {[]ExitLoop{loop(50, 100), {}}, 0, false},
		"the user allows more time":   {[]ExitLoop{loop(50, 100), loop(50, 100)}, 2 * time.Minute, false},
		"the user's time has run out": {[]ExitLoop{loop(50, 5), loop(50, 5)}, 5 * time.Second, true},
	} {
		if got := IsHopeless(c.loops, c.timeout, DefaultTimers); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
