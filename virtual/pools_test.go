package virtual

import (
	"runtime"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestNoForcedGC(t *testing.T) {
	collections := func(options ...kafkatest.SweepOption) uint32 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		Sweep(t, threeOrders(sendOnce), append(options, kafkatest.SweepOnly("disconnect"), kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))...)
		runtime.ReadMemStats(&after)
		return after.NumForcedGC - before.NumForcedGC
	}
	if usual, without := collections(), collections(NoForcedGC()); usual == 0 || without != 0 {
		t.Errorf("got %d collections by default, and %d with the option", usual, without)
	}
}

func TestSlowCollectionsNameTheOption(t *testing.T) {
	p := pools{spent: slowGC - 1}
	if advice := p.advice(); advice != "" {
		t.Errorf("got %q below the limit", advice)
	}
	p.empty()
	if advice := p.advice(); !strings.Contains(advice, "virtual.NoForcedGC()") {
		t.Errorf("got %q above the limit", advice)
	}
}
