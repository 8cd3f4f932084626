package services

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// TestPanic relies on synctest, which fails if a process of the model is left behind.
func TestPanic(t *testing.T) {
	for name, run := range map[string]int64{"in the first run": 1, "in a cell": 12} {
		t.Run(name, func(t *testing.T) {
			d := plain(design{Key: true})
			var runs atomic.Int64
			o := sweep.Options{Program: d.program(t), Parallel: 4}
			o.Start = func(l stage.Launch) (play.Broker, error) { return newWorld(d, l) }
			o.Recorded = func(*recording.Recording) {
				if runs.Add(1) == run {
					panic("on purpose")
				}
			}
			synctest.Test(t, func(t *testing.T) {
				r, err := sweep.Run(context.Background(), o)
				simtest.Pause(time.Minute) // for the timers of the proxies
				if err == nil || r.Passed() || !strings.Contains(r.Error, "your program is not at fault: panic: on purpose") {
					t.Errorf("got %v, and in the report %q", err, r.Error)
				}
			})
		})
	}
}
