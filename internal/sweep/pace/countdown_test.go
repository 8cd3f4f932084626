package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestCountdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewCountdown(time.Second)
		<-time.After(time.Minute) // the machine stalls
		c.Tick()
		woken := time.Now()
		for !c.IsOver() {
			<-time.After(Tick)
			c.Tick()
		}
		if got, want := time.Since(woken), time.Second-2*SlowTick+Tick; got != want {
			t.Errorf("%s were left after the stall, want %s", got, want)
		}
	})
}
