package virtual

import (
	"context"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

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
	if err == nil || !strings.Contains(err.Error(), "retries for ever without a pause") {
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
	for advice, c := range map[string]struct{ wait, release func() }{
		"a wait for a mutex":          {mu.Lock, mu.Unlock},
		"from outside the function":   {func() { <-outside }, func() { close(outside) }},
		"the network needs real time": {func() { l.Accept() }, func() { l.Close() }},
	} {
		t.Run(advice, func(t *testing.T) {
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
			bubble, got := <-number, ""
			for end := time.Now().Add(time.Minute); !strings.Contains(got, advice) && time.Now().Before(end); runtime.Gosched() {
				got = goroutinesOf(bubble).whyTimeStops() // the worker may not have begun to wait
			}
			if !strings.Contains(got, advice) || !strings.Contains(got, "started by virtual.startWorker (stuck_test.go:") || strings.Count(got, "\n") != 2 {
				t.Errorf("want one goroutine with its advice, got:\n%s", got)
			}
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
