package fault

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func wantFired(t *testing.T, in *Injector, rule string, want int) {
	t.Helper()
	if got, err := in.Fired(rule); got != want || err != nil {
		t.Errorf("%q has fired %d times (%v), want %d", rule, got, err, want)
	}
}

func TestObserveBesideFaults(t *testing.T) {
	const before, after = "observe before produce", "observe after produce"
	for fault, handled := range map[string]int{
		"disconnect before produce every=2":      5,
		"error 6 before produce times=3":         7,
		"disconnect after produce times=all":     10,
		"delay 1ns before produce nth=2 times=2": 10,
	} {
		for name, rules := range map[string][]string{"first": {before, after, fault}, "last": {fault, before, after}} {
			t.Run(fault+"/observers "+name, func(t *testing.T) {
				in, want := newInjector(t, newBroker(), rules...), firings(newInjector(t, newBroker(), fault), 10)
				if got := firings(in, 10); got != want {
					t.Errorf("the fault has hit %s, and without observers %s", got, want)
				}
				wantFired(t, in, before, 10)
				wantFired(t, in, after, handled)
				wantFired(t, in, "", strings.Count(want, "x"))
			})
		}
	}
}

func TestObserveKeepsChances(t *testing.T) {
	const rule = "disconnect before produce times=all chance=30%"
	if got, want := firingsWithSeed(t, 1, "observe before produce", rule), firingsWithSeed(t, 1, rule); got != want {
		t.Errorf("the fault has hit\n%s\nand without the observer\n%s", got, want)
	}
}

func TestObserveConditions(t *testing.T) {
	const twice, none = "observe before produce topic=orders", "observe before produce topic=order"
	in := newInjector(t, newBroker(), twice, twice, none, "observe after produce topic=audit offset=0 name=first")
	in.Handle(t.Context(), produce(batchOf("orders", 0), batchOf("orders", 1), batchOf("audit", 0)))
	in.Handle(t.Context(), produce(batchOf("audit", 0)))
	wantFired(t, in, twice, 1)
	wantFired(t, in, none, 0)
	wantFired(t, in, "first", 1)
	if unfired := in.Unfired(); len(unfired) > 0 {
		t.Errorf("an observer has to fire: %v", unfired)
	}
	if s, _ := in.Lookup(none); s.Report() != "" || s.Closest != "topic=orders" {
		t.Errorf("without a match, the report is %q and the closest condition %q", s.Report(), s.Closest)
	}
	if in.LastHit.Load() != 0 {
		t.Error("an observer counts as a hit")
	}
	in.Reset()
	wantFired(t, in, "first", 0)
}

func TestObserveWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newInjector(t, newBroker(), "observe before produce name=writes")
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := in.WaitFired(ended, "writes", 1); !errors.Is(err, ErrNotFired) || !strings.Contains(err.Error(), "saw no produce request") {
			t.Errorf("without a request: %v", err)
		}
		waited := make(chan error)
		go func() { waited <- in.WaitFired(t.Context(), "writes", 3) }()
		synctest.Wait()
		firings(in, 3)
		if err := <-waited; err != nil {
			t.Error(err)
		}
		if err := in.WaitFired(ended, "", 1); !errors.Is(err, ErrNotFired) {
			t.Errorf("the wait for any fault returns %v", err)
		}
	})
}

func TestObservePipelined(t *testing.T) {
	in := newInjector(t, newBroker(), "observe before produce name=before", "observe after produce name=after")
	if !in.MayPipeline(int16(kmsg.Produce), 1, "kgo") {
		t.Error("an observer stops the pipelining")
	}
	for range 3 {
		req := produce(batchOf("orders", 0))
		req.Mode = wire.Pipelined
		in.Handle(t.Context(), req)
	}
	wantFired(t, in, "before", 3)
	wantFired(t, in, "after", 3)
}
