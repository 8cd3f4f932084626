package play

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

func TestCountdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCountdown(time.Second)
		<-time.After(time.Minute) // the machine stalls
		c.tick()
		woken := time.Now()
		for !c.isOver() {
			<-time.After(pace.Tick)
			c.tick()
		}
		if got, want := time.Since(woken), time.Second-2*pace.SlowTick+pace.Tick; got != want {
			t.Errorf("%s were left after the stall, want %s", got, want)
		}
	})
}
