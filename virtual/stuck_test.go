package virtual

import (
	"context"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestRetryWithoutPause(t *testing.T) {
	var stop atomic.Bool
	defer stop.Store(true)
	spin := func(context.Context, *kafkatest.Broker) error {
		for !stop.Load() {
		}
		return nil
	}
	_, err := run{produce: spin, limit: time.Hour, realLimit: time.Millisecond}.play(t)
	if err == nil || !strings.Contains(err.Error(), adviceOnSpin) {
		t.Errorf("got %v, want an error that names the retries", err)
	}
}

func startWorker(work func()) { go work() }

func TestWhyTimeStops(t *testing.T) {
	var mu sync.Mutex
	mu.Lock()
	outside := make(chan struct{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		state         string // of the waiting goroutine
		wait, release func()
	}{
		"a wait for a mutex":          {"sync.Mutex.Lock", mu.Lock, mu.Unlock},
		"from outside the function":   {"chan receive", func() { <-outside }, func() { close(outside) }},
		"the network needs real time": {"IO wait", func() { l.Accept() }, func() { l.Close() }},
	} {
		t.Run(name, func(t *testing.T) {
			var bubbles sync.WaitGroup
			defer bubbles.Wait()
			defer c.release()
			number := make(chan string, 1)
			bubbles.Go(func() {
				synctest.Test(t, func(*testing.T) {
					startWorker(c.wait)
					number <- ownBubble()
					<-time.After(time.Second)
				})
			})
			bubble := <-number
			var all, active goroutines
			isWaiting := func() bool { return len(active) == 1 && active[0].state == c.state }
			for end := time.Now().Add(time.Minute); !isWaiting() && time.Now().Before(end); runtime.Gosched() {
				all = goroutinesOf(bubble) // the worker may not have begun to wait
				active = slices.DeleteFunc(slices.Clone(all), func(g goroutine) bool { return g.isDurable })
			}
			got := all.whyTimeStops()
			if !isWaiting() || !strings.Contains(got, "virtual.startWorker") || !strings.Contains(got, "stuck_test.go:") {
				t.Fatalf("want one goroutine in the state %s, got:\n%s", c.state, got)
			}
			savedtext.Check(t, "", strings.Replace(got, active[0].String(), "THE GOROUTINE", 1))
		})
	}
}

// A channel of one bubble would crash the next.
func TestChannelsInPool(t *testing.T) {
	pool := sync.Pool{New: func() any { return make(chan error, 1) }}
	Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		result := pool.Get().(chan error)
		defer pool.Put(result)
		result <- threeOrders(sendOnce)(ctx, b)
		return <-result
	}, kafkatest.SweepOnly("disconnect"), kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}
