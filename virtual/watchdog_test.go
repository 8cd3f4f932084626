package virtual

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestWatchdog(t *testing.T) {
	for name, c := range map[string]struct {
		takes         time.Duration
		hitAt         func(second int64) int64 // the virtual time of the last hit
		ends          bool
		waits         time.Duration
		blamesRetries bool
	}{
		"slow retries":              {time.Minute, func(second int64) int64 { return second }, true, time.Minute, false},
		"no fault":                  {time.Minute, func(int64) int64 { return 0 }, false, realLimit, false},
		"retries without a backoff": {time.Minute, func(int64) int64 { return 1 }, false, 2 * realLimit, false},
		"endless retries":           {time.Hour, func(second int64) int64 { return second }, false, 5 * time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // its time plays the real time
				w, faults, ended := &watchdog{period: realLimit}, new(fault.Injector), make(chan any, 1)
				w.faults.Store(faults)
				began := time.Now()
				go func() {
					for second := int64(1); time.Since(began) < c.takes; second++ {
						faults.LastHit.Store(c.hitAt(second))
						select {
						case <-time.After(time.Second):
						case <-t.Context().Done():
							return
						}
					}
					ended <- nil
				}()
				if _, ends := w.await(ended); ends != c.ends || time.Since(began) != c.waits {
					t.Errorf("got %t after %s, want %t after %s", ends, time.Since(began), c.ends, c.waits)
				}
				if err := w.failure(nil); !c.ends && strings.Contains(err.Error(), "kafkatest.SweepSkip") != c.blamesRetries {
					t.Errorf("got %v", err)
				}
			})
		})
	}
}

// The watchdog sees the retries of a real client in both kinds of outage and after lost responses, and none when the fault is over.
func TestWatchdogSeesRetries(t *testing.T) {
	for _, rule := range []string{"error NOT_LEADER_OR_FOLLOWER before produce for=3s", "outage 3s after produce", "disconnect after produce for=3s"} {
		t.Run(rule, func(t *testing.T) {
			w := &watchdog{period: realLimit}
			var extended []bool
			send := func(ctx context.Context, client *kgo.Client, order string) error {
				if extended != nil {
					return nil
				}
				sent := make(chan error, 1)
				go func() { sent <- sendOnce(ctx, client, order) }()
				for _, pause := range []time.Duration{time.Second, time.Second, time.Minute, time.Minute} {
					<-time.After(pause)
					extended = append(extended, w.extend())
				}
				return <-sent
			}
			const backoff = 10 * time.Millisecond
			r := run{
				produce: threeOrders(send, kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff })),
				options: []kafkatest.Option{kafkatest.Topic("orders", 1), kafkatest.Fault(rule)}, limit: time.Hour, watchdog: w,
			}
			synctest.Test(t, func(t *testing.T) {
				if played, err := r.record(); err != nil || played.err != nil {
					t.Errorf("got %+v and %v", played, err)
				}
				<-time.After(virtualTiming.grace)
			})
			if want := []bool{true, true, true, false}; !slices.Equal(extended, want) {
				t.Errorf("got %v, want %v", extended, want)
			}
		})
	}
}
